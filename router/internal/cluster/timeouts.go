package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// HasTimeouts reports whether any call timeout is declared in the realm. If not, Timeout need not be called.
func (r *Realm) HasTimeouts() bool {
	all := r.node.table.CallLimits.Load()
	return all != nil && all.Timeouts[r.name] != nil
}

// Timeout returns the declared timeout of a call of the URI that is made now. 0 means none.
func (r *Realm) Timeout(uri string) time.Duration {
	if !r.node.calls.DeclaredSettings(r.name).Matches(uri) {
		return 0 // fast path that skips the lookup of the registration
	}
	return r.node.calls.Settings(r.name, uri, r.procedureForCall(uri)).Timeout
}

// DeclaredTimeout returns the declared timeout of a registered procedure, or 0 if there is none. For a pattern, it returns
// the timeout for calls that match no more specific entry of a WampService.
func (r *Realm) DeclaredTimeout(registration wamp.ID) time.Duration {
	p, ok := r.node.table.Procedures.Get(registration)
	if !ok {
		return 0
	}
	return r.node.calls.Settings(r.name, p.Key.URI, p).Timeout
}

// FinishWithin returns a procedure's failover.finishWithin: how long its active callee may take to finish its calls in a
// handover. It returns 0 for a procedure without failover.
func (r *Realm) FinishWithin(match wamp.Match, uri string) time.Duration {
	declared := r.node.table.Declaration(registry.ProcedureKey{Realm: r.name, Match: match, URI: uri})
	if declared == nil || declared.Failover == nil {
		return 0
	}
	return declared.Failover.FinishWithin
}

// DuringHandover returns the policy for a call that is still open when its callee hands over to a standby. The parameter
// called is the call's URI. The parameters match and registered are the match policy and URI of the registration that
// received the call.
func (r *Realm) DuringHandover(called string, match wamp.Match, registered string) callsettings.HandoverPolicy {
	return r.node.calls.DeclaredSettings(r.name).DuringHandover(called, callsettings.Name{Match: match, URI: registered})
}

// Pool returns the declared overload settings of a procedure, such as spec.queue. It never returns nil.
func (r *Realm) Pool(match wamp.Match, uri string) *callsettings.Pool {
	declared := r.node.table.Declaration(registry.ProcedureKey{Realm: r.name, Match: match, URI: uri})
	if declared == nil {
		return callsettings.DefaultPool
	}
	return &declared.Pool
}

// Serving returns the registration id of the procedure that gets a call of the URI now, or 0.
func (r *Realm) Serving(uri string) wamp.ID {
	p := r.procedureForCall(uri)
	if p != nil {
		return p.ID
	}
	return 0
}

// ServingKey returns the key of the procedure that gets a call of the URI now. It reports false if there is none.
func (r *Realm) ServingKey(uri string) (registry.ProcedureKey, bool) {
	p := r.procedureForCall(uri)
	if p == nil {
		return registry.ProcedureKey{}, false
	}
	return p.Key, true
}

// procedureForCall returns the procedure that gets a call of the URI now, or nil.
func (r *Realm) procedureForCall(uri string) *registry.Procedure {
	return r.node.calls.ProcedureFor(r.name, uri)
}
