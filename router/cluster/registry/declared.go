package registry

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/pattern"
)

// Declaration is what a WampProcedure declares about a procedure.
type Declaration struct {
	Invoke   Policy
	Override bool // apply Invoke to every REGISTER, instead of refusing those that ask for another policy
	// LocalRotation gives each replica a rotation of its own.
	LocalRotation bool
	// Selection and Key determine which callee gets a call if Invoke leaves the choice open.
	Selection Selection
	Key       KeySource
	// Idempotent allows a call that was lost with its callee to be sent to the next one.
	Idempotent bool
	// Hold is how long a call waits while the procedure has no callee.
	Hold time.Duration
	// Timeout is the longest time that a call may take. 0 means no limit. The caller's dealer reads
	// it with Realm.Timeout.
	Timeout time.Duration
	// Concurrency is the declared limit of calls that a callee has at once. 0 means none.
	Concurrency int
	// Outliers ejects callees that fail. nil means that none is ejected.
	Outliers *OutlierDetection
	// KeyWaits makes a call wait for the callee of its key when that one is at its concurrency.
	KeyWaits bool
	// Failover is nil if the procedure declares none.
	Failover *Failover
	// Traffic divides the calls among groups of instances, and drains instances.
	Traffic *Traffic
	// Service is the id of the WampService that the procedure belongs to, or "". If the policy has one active callee,
	// the service has a declaration too, under its ServiceKey.
	Service string
	// Covers is set for a pattern of a service. It is the declaration of the procedures that the pattern selects,
	// unless they have their own.
	Covers *Declaration
	// Refined reports, for a procedure of a service, that a WampProcedure names it.
	Refined bool
}

// Failover is spec.failover of a WampProcedure, which describes the fields. Those that are absent are 0.
type Failover struct {
	UnreachableAfter, UnresponsiveAfter time.Duration
	MaxAttempts                         int
	ReturnWithin                        time.Duration
	Prefer                              []string
	FailbackAfter, FinishWithin         time.Duration
	Exclusive                           bool
	LeaseDuration                       time.Duration
}

// CallLimits are the declared limits of calls, by URI. A call may have no callee yet, so they
// cannot be kept with the registered procedures.
type CallLimits struct {
	holds    map[string]*realmHolds
	Timeouts map[string]*RealmTimeouts
}

type realmHolds struct {
	exact    map[string]time.Duration
	refined  map[string]bool // exact URIs of services, whose hold may be shorter than that of their pattern
	patterns pattern.Index[time.Duration]
}

// NewCallLimits returns the limits in a set of declarations.
func NewCallLimits(declared map[ProcedureKey]*Declaration) *CallLimits {
	all := CallLimits{holds: map[string]*realmHolds{}, Timeouts: newTimeouts(declared)}
	for k, d := range declared {
		if d.Hold <= 0 && d.Service == "" {
			continue
		}
		r := all.holds[k.Realm]
		if r == nil {
			r = &realmHolds{exact: map[string]time.Duration{}, refined: map[string]bool{}}
			all.holds[k.Realm] = r
		}
		if k.Match == Exact {
			r.exact[k.URI] = d.Hold
			r.refined[k.URI] = d.Service != ""
		} else {
			r.patterns.Add(k.Match, k.URI, d.Hold)
		}
	}
	return &all
}

// Hold returns how long a call of the URI may wait for a callee: the longest hold among the
// declarations that match.
func (h *CallLimits) Hold(realm, uri string) time.Duration {
	if h == nil {
		return 0
	}
	r := h.holds[realm]
	if r == nil {
		return 0
	}
	hold := r.exact[uri]
	if r.refined[uri] {
		return hold
	}
	r.patterns.Each(uri, func(d time.Duration) { hold = max(hold, d) })
	return hold
}

// RealmTimeouts are the declared timeouts of one realm. Declarations without a timeout are included
// with 0, since a more specific one of them overrides a pattern. A realm without any declared
// timeout has no RealmTimeouts, so that its calls need no lookup.
type RealmTimeouts struct {
	Declared map[ProcedureKey]time.Duration
	Patterns pattern.Index[time.Duration]
}

func newTimeouts(declared map[ProcedureKey]*Declaration) map[string]*RealmTimeouts {
	all := map[string]*RealmTimeouts{}
	for k, d := range declared {
		if d.Timeout > 0 && all[k.Realm] == nil {
			all[k.Realm] = &RealmTimeouts{Declared: map[ProcedureKey]time.Duration{}}
		}
	}
	for k, d := range declared {
		r := all[k.Realm]
		if r == nil {
			continue
		}
		r.Declared[k] = d.Timeout
		if k.Match != Exact {
			r.Patterns.Add(k.Match, k.URI, d.Timeout)
		}
	}
	return all
}
