package control

import "github.com/wamp-operator/wamp-operator/internal/netio/liveness"

// Suspectable is a callee that can be marked unreachable, or disconnected, if it does not answer a ping.
type Suspectable interface {
	// SetLivenessDoubt sets the consequence if the callee leaves its current ping unanswered. It does not block.
	SetLivenessDoubt(liveness.SuspicionLevel)
}
