package registry

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SubscriptionInfo describes a topic or pattern that has subscribers in the cluster.
type SubscriptionInfo struct {
	Topic    string
	Match    wamp.Match
	ID       wamp.ID
	Created  time.Time // when the oldest current subscriber subscribed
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
	Match wamp.Match
	URI   string
}

// Compare orders keys by realm, URI and match.
func (k ProcedureKey) Compare(other ProcedureKey) int {
	return cmp.Or(cmp.Compare(k.Realm, other.Realm), cmp.Compare(k.URI, other.URI), cmp.Compare(k.Match, other.Match))
}

// CalleeInfo describes one callee of a procedure.
type CalleeInfo struct {
	Stamp   uint64
	Replica string
	Session wamp.ID
	// Member is the process of the router Replica.
	Member *Member
	// EjectedUntil is when the callee's ejection ends. It is zero unless calls avoid the callee because it has failed.
	EjectedUntil time.Time
	// EjectionIgnored is true if the callee was ejected for failing calls but still gets calls, because too many callees are
	// ejected.
	EjectionIgnored bool
	// Unreachable is true if the callee's host has stopped responding.
	Unreachable bool
	// Left is true if the registration has ended, and the callee is finishing its calls or reconnecting. Away is true in the
	// second case, in which its position in the list is reserved for the instance named Instance.
	Left, Away bool
	Instance   string
}

// ProcedureInfo describes a procedure and its callees, for the meta API and status reports.
type ProcedureInfo struct {
	ProcedureKey
	// Registration is this replica's local id of the procedure, and PublicID is the id that clients see.
	Registration wamp.ID
	PublicID     wamp.ID
	Invoke       Policy
	Created      time.Time    // when the oldest listed callee registered
	Callees      []CalleeInfo // in the order of registration
	// Active is the Stamp of the callee that calls go to or wait for under the policy single, first or last. Term is the
	// term in which that callee was elected, or 0.
	Active, Term uint64
}
