package registry

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SubscriptionInfo describes a topic or pattern that has subscribers in the cluster.
type SubscriptionInfo struct {
	Topic    string
	Match    Match
	ID       wamp.ID
	Created  time.Time // of the oldest subscription in it
	Sessions []wamp.ID // in the order in which they subscribed
}

// SessionInfo describes a session. Every replica has one for each session of the cluster.
type SessionInfo struct {
	Realm    string
	Session  wamp.ID
	Replica  string
	AuthID   string
	AuthRole string
	// Details is the CBOR dictionary that wamp.session.get and on_join report. It is a string so
	// that it can share the memory of the message that it came in.
	Details string

	// Member is the replica that the session is connected to.
	Member *Member
}

// ProcedureKey identifies a procedure in the cluster.
type ProcedureKey struct {
	Realm string
	Match Match
	URI   string
}

// CalleeInfo describes one callee of a procedure.
type CalleeInfo struct {
	Stamp   uint64
	Replica string
	Session wamp.ID
	// EjectedUntil is when the callee gets calls again, if they avoid it because it failed.
	EjectedUntil time.Time
	// EjectionIgnored reports that calls do not avoid an ejected callee, because too many are ejected.
	EjectionIgnored bool
	// Unreachable reports that its host is silent.
	Unreachable bool
	// Left reports that the registration has ended, and the callee is finishing its calls or is Away: its
	// place is kept for its Instance.
	Left, Away bool
	Instance   string
}

// ProcedureInfo describes a procedure for administration.
type ProcedureInfo struct {
	ProcedureKey
	// Registration is the id that this replica uses, and PublicID the one that clients see.
	Registration wamp.ID
	PublicID     wamp.ID
	Invoke       Policy
	Created      time.Time    // of the oldest registration
	Callees      []CalleeInfo // by stamp
	// Active is the stamp of the callee that calls of single, first and last go to or wait for. Term is that
	// of its activation.
	Active, Term uint64
}
