package calls

import (
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// DeclaredSettings returns the declared per-call settings of realm, or nil if it has none.
func (rt *Router) DeclaredSettings(realm string) *callsettings.Realm {
	return rt.table.CallLimits.Load().Settings(realm)
}

// Settings returns the settings for a call of uri that is routed to p. p is nil for a call without a callee.
func (rt *Router) Settings(realm, uri string, p *registry.Procedure) callsettings.Settings {
	if p == nil {
		return rt.DeclaredSettings(realm).Lookup(uri, nil)
	}
	return rt.DeclaredSettings(realm).Lookup(uri, &callsettings.Name{Match: p.Key.Match, URI: p.Key.URI})
}

// prepareForCallees lets the caller's dealer prepare r for the registration flags of v, for example by disclosing the
// caller. It returns a Waiter if the call cannot be sent yet.
func (rt *Router) prepareForCallees(r *routing, p *registry.Procedure, v *registry.CalleeList) Waiter {
	flags := v.Flags
	if flags&registry.Idempotent == 0 {
		return r.prepareForFlags(flags, callsettings.None)
	}
	settings := v.Settings
	if r.pattern {
		settings = rt.patternSettings(r, p, v)
		if !settings.Idempotent {
			flags &^= registry.Idempotent
		}
	}
	if settings.MaxAttempts == 1 {
		// No retry will follow, so the callee's router must keep the call even if the callee stops responding.
		r.flags |= LastAttempt
	}
	return r.prepareForFlags(flags, settings)
}

// noRetrySettings are the settings for a call that must not be retried, although other URIs that match the same pattern
// registration are idempotent.
var noRetrySettings = &callsettings.Settings{MaxAttempts: 1}

// patternSettings returns the settings for a call of the pattern p, some of whose calls are idempotent. It allocates only if
// a service overrides settings for the called URI.
func (rt *Router) patternSettings(r *routing, p *registry.Procedure, v *registry.CalleeList) *callsettings.Settings {
	settings := rt.Settings(r.realm, r.uri, p)
	switch {
	case !settings.Idempotent:
		return noRetrySettings
	case settings == *v.Settings:
		return v.Settings
	}
	return new(settings)
}

// prepareForUnknownCallee prepares a call for which this router knows no callee, before the call is sent to the router
// responsible for the procedure. It adds the caller's identity, because the eventual callee may ask for it and no other
// router can add it. The callee's dealer removes the identity if it was not asked for. The call gets the settings for an
// exact match, because the receiving router looks only for an exact registration. The result is a Waiter if the call cannot
// be sent yet.
func (rt *Router) prepareForUnknownCallee(r *routing) Waiter {
	flags := registry.DiscloseCaller
	settings := rt.DeclaredSettings(r.realm).Lookup(r.uri, &callsettings.Name{Match: wamp.Exact, URI: r.uri})
	if settings.Idempotent {
		flags |= registry.Idempotent
	}
	return r.prepareForFlags(flags, &settings)
}
