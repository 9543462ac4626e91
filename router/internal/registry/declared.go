package registry

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Declaration holds the settings that a WampProcedure or WampService declares for a procedure.
type Declaration struct {
	Invoke   Policy
	Override bool // apply Invoke to every REGISTER, instead of refusing those that ask for another policy
	// LocalRotation is true if each replica runs its own round-robin rotation.
	LocalRotation bool
	// Selection and Key determine which callee gets a call if Invoke is roundrobin or random.
	Selection Selection
	Key       KeySource
	// Idempotent allows a call that was lost with its callee to be sent to the next one.
	Idempotent bool
	// Hold is how long a call waits while the procedure has no callee.
	Hold time.Duration
	// Timeout is the longest time that a call may take. 0 means no limit. The caller's dealer reads
	// it with Realm.Timeout.
	Timeout time.Duration
	// Concurrency is the declared limit of open calls per callee. 0 means no limit.
	Concurrency int
	// Outliers configures the ejection of failing callees. If it is nil, no callee is ejected.
	Outliers *OutlierDetection
	// Pool holds the settings for handling overload and failing workers.
	Pool callsettings.Pool
	// KeyWaits applies if calls are routed by a key, such as an argument. If it is true, a call waits for its key's callee
	// while that callee is at its concurrency limit, instead of going to another callee.
	KeyWaits bool
	// Failover holds spec.failover, or is nil if that is not set.
	Failover *Failover
	// Traffic divides the calls among groups of instances, and drains instances.
	Traffic *Traffic
	// Service is the id of the WampService that the procedure belongs to, or "". The settings of the service itself are
	// stored under the key that ServiceKey returns.
	Service string
	// Covers is set only for a URI pattern in a WampService. It holds the settings for the matching procedures that are not
	// configured individually.
	Covers *Declaration
	// Refined is true if the procedure belongs to a service and also has its own WampProcedure.
	Refined bool
	// ForCalls holds the per-call settings, such as the timeout, in layers: a WampService's defaults, and the overrides for
	// the URIs that it lists. They are merged for each called URI. If ForCalls is the zero value, fields such as Timeout and
	// Hold apply instead.
	ForCalls callsettings.Declaration
}

// Failover holds spec.failover of a WampProcedure; the API type documents the fields. Unset fields are 0.
type Failover struct {
	UnreachableAfter, UnresponsiveAfter time.Duration
	MaxAttempts                         int
	ReturnWithin                        time.Duration
	Prefer                              []string
	FailbackAfter, FinishWithin         time.Duration
	Exclusive                           bool
	LeaseDuration                       time.Duration
	// ExclusiveUnlessPooled takes the place of Exclusive if roundrobin or random is declared, but the callees still have the
	// policy single, first or last. With enforcement Require, they keep the policy that they registered with.
	ExclusiveUnlessPooled bool
}

// CallLimits are the declared settings of calls, by URI. A call may have no callee yet, so they
// cannot be kept with the registered procedures.
type CallLimits struct {
	Timeouts map[string]*RealmTimeouts

	settingsByRealm map[string]*callsettings.Realm
}

// NewCallLimits indexes the per-call settings in declared by realm and URI.
func NewCallLimits(declared map[ProcedureKey]*Declaration) *CallLimits {
	byRealm := map[string][]callsettings.Declaration{}
	for key, d := range declared {
		if !key.IsService() {
			byRealm[key.Realm] = append(byRealm[key.Realm], d.toCallSettings(key))
		}
	}
	realms := make(map[string]*callsettings.Realm, len(byRealm))
	for realm, declarations := range byRealm {
		realms[realm] = callsettings.NewRealm(declarations)
	}
	return &CallLimits{Timeouts: newTimeouts(declared), settingsByRealm: realms}
}

// toCallSettings converts d, the declaration of key, to the form that package callsettings uses.
func (d *Declaration) toCallSettings(key ProcedureKey) callsettings.Declaration {
	if d.ForCalls != (callsettings.Declaration{}) {
		return d.ForCalls
	}
	out := callsettings.Declaration{Name: key.name(), Service: d.Service, Base: d.settings()}
	if d.Service != "" {
		out.Procedure = callsettings.OverridesOf(d.settings())
	}
	if d.Covers != nil {
		out.Position = 1
		out.Entry = callsettings.OverridesOf(d.Covers.settings())
	}
	return out
}

func (d *Declaration) settings() callsettings.Settings {
	s := callsettings.Settings{Idempotent: d.Idempotent, Hold: d.Hold, Timeout: d.Timeout}
	if d.Failover != nil {
		s.MaxAttempts = d.Failover.MaxAttempts
	}
	return s
}

func (k ProcedureKey) name() callsettings.Name { return callsettings.Name{Match: k.Match, URI: k.URI} }

// Settings returns the settings of calls in a realm, or nil if nothing is declared there. l may be nil.
func (l *CallLimits) Settings(name string) *callsettings.Realm {
	if l == nil {
		return nil
	}
	return l.settingsByRealm[name]
}

// Hold returns how long a call of the URI may wait for a callee.
func (l *CallLimits) Hold(realm, uri string) time.Duration {
	return l.Settings(realm).Lookup(uri, nil).Hold
}

// applyRetrySettings sets the flag Idempotent and the retry settings on the new callee list v, if any calls of key are declared
// idempotent. All calls of an exact procedure have the same settings, so storing them in the list saves a lookup per call.
func (t *Table) applyRetrySettings(key ProcedureKey, v *CalleeList) {
	realm := t.CallLimits.Load().Settings(key.Realm)
	name := key.name()
	if key.IsService() || !realm.MayResend(name) {
		return
	}
	v.Flags |= Idempotent
	v.Settings = new(realm.Lookup(key.URI, &name))
}

// RealmTimeouts indexes the declared timeouts of one realm. A declaration without a timeout maps to 0. A realm without any
// declared timeout has no RealmTimeouts, so that its calls need no lookup.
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
		if k.Match != wamp.Exact {
			r.Patterns.Add(k.Match, k.URI, d.Timeout)
		}
	}
	return all
}
