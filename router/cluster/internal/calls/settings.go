package calls

import (
	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// Declared returns the lookup for the settings of calls in a realm, which may be nil.
func (x *Router) Declared(realm string) *callsettings.Realm {
	return x.table.CallLimits.Load().Settings(realm)
}

// Settings returns the settings of a call of the URI that p gets. p is nil for a call without a callee.
func (x *Router) Settings(realm, uri string, p *registry.Procedure) callsettings.Settings {
	if p == nil {
		return x.Declared(realm).Lookup(uri, nil)
	}
	return x.Declared(realm).Lookup(uri, &callsettings.Name{Match: p.Key.Match, URI: p.Key.URI})
}

// describeForCallees lets the caller's dealer react to the flags of a list. It returns what the call must wait for
// before it can be sent.
func (x *Router) describeForCallees(r *routing, p *registry.Procedure, v *registry.CalleeList) Waiter {
	flags := v.Flags
	if flags&registry.Idempotent == 0 {
		return r.describeFor(flags, callsettings.None)
	}
	settings := v.Settings
	if r.pattern {
		settings = x.patternSettings(r, p, v)
		if !settings.Idempotent {
			flags &^= registry.Idempotent
		}
	}
	if settings.MaxAttempts == 1 {
		r.flags |= LastAttempt // so the callee's router keeps the call when the callee goes silent
	}
	return r.describeFor(flags, settings)
}

// sentOnce are the settings of a call that is not idempotent, although other calls of its pattern are.
var sentOnce = &callsettings.Settings{MaxAttempts: 1}

// patternSettings returns the settings of a call of a pattern that has idempotent calls. Only a URI for which a service
// overrides something needs a value of its own.
func (x *Router) patternSettings(r *routing, p *registry.Procedure, v *registry.CalleeList) *callsettings.Settings {
	settings := x.Settings(r.realm, r.uri, p)
	switch {
	case !settings.Idempotent:
		return sentOnce
	case settings == *v.Settings:
		return v.Settings
	}
	return new(settings)
}

// describeForUnknownCallee prepares a call that goes to the owner because this router knows no callee. The owner may
// know one that asks for the identity of callers, which only this router can add; the dealer of any other callee
// removes it. The owner looks only for a registration of exactly the URI, so the call has the settings of that one.
// It returns what the call must wait for before it can be sent.
func (x *Router) describeForUnknownCallee(r *routing) Waiter {
	flags := registry.DiscloseCaller
	settings := x.Declared(r.realm).Lookup(r.uri, &callsettings.Name{Match: registry.Exact, URI: r.uri})
	if settings.Idempotent {
		flags |= registry.Idempotent
	}
	return r.describeFor(flags, &settings)
}
