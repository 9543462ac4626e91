package contract

import "github.com/wamp-operator/wamp-operator/router/internal/base/liveness"

// Doubtable is a Pingable whose silence after a ping can be acted on.
type Doubtable interface {
	// SetLivenessDoubt does not block.
	SetLivenessDoubt(liveness.Doubt)
}
