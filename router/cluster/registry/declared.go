package registry

import (
	"math"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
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
	// Pool has the settings for overload and for broken workers.
	Pool callsettings.Pool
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
	// ForCalls is what the resources declare for calls under this name. Unlike the other fields, it keeps apart what
	// each entry of a service overrides. If it is the zero value, the other fields apply.
	ForCalls callsettings.Declaration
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

// CallLimits are the declared settings of calls, by URI. A call may have no callee yet, so they
// cannot be kept with the registered procedures.
type CallLimits struct {
	Timeouts map[string]*RealmTimeouts

	settingsByRealm map[string]*callsettings.Realm
}

// NewCallLimits returns the limits in a set of declarations.
func NewCallLimits(declared map[ProcedureKey]*Declaration) *CallLimits {
	byRealm := map[string][]callsettings.Declaration{}
	for key, d := range declared {
		if !key.IsService() {
			byRealm[key.Realm] = append(byRealm[key.Realm], d.forCalls(key))
		}
	}
	realms := make(map[string]*callsettings.Realm, len(byRealm))
	for realm, declarations := range byRealm {
		realms[realm] = callsettings.NewRealm(declarations)
	}
	return &CallLimits{Timeouts: newTimeouts(declared), settingsByRealm: realms}
}

// forCalls returns the declaration as an input of the lookup of a call's settings.
func (d *Declaration) forCalls(key ProcedureKey) callsettings.Declaration {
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

// Settings returns the settings of calls in a realm, or nil if nothing is declared there. h may be nil.
func (h *CallLimits) Settings(name string) *callsettings.Realm {
	if h == nil {
		return nil
	}
	return h.settingsByRealm[name]
}

// Hold returns how long a call of the URI may wait for a callee.
func (h *CallLimits) Hold(realm, uri string) time.Duration {
	return h.Settings(realm).Lookup(uri, nil).Hold
}

// declareResends marks a list that is not published yet if some of its calls are idempotent. All calls of an exact
// procedure have the same settings, so the list keeps these and the calls need no lookup.
func (t *Table) declareResends(key ProcedureKey, v *CalleeList) {
	realm := t.CallLimits.Load().Settings(key.Realm)
	name := key.name()
	if key.IsService() || !realm.MayResend(name) {
		return
	}
	v.Flags |= Idempotent
	v.Settings = new(realm.Lookup(key.URI, &name))
	v.MaxAttempts = uint8(min(v.Settings.MaxAttempts, math.MaxUint8))
}

// RealmTimeouts are the timeouts of the declarations of one realm, with 0 for those that have none. A realm without
// any declared timeout has no RealmTimeouts, so that its calls need no lookup.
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
