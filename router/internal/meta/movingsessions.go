package meta

import "github.com/wamp-operator/wamp-operator/router/wamp"

// MovingSessions is an optional interface of ConnectedSessions that finds sessions whose clients are moving to another
// router.
type MovingSessions interface {
	// IsMoving reports whether a session is still open at some router, but may be missing from the session list because its
	// client is moving to another router.
	IsMoving(realm string, session wamp.ID) bool
}
