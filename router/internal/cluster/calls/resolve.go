package calls

import (
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ProcedureFor returns the procedure that gets a call of the URI now, or nil.
func (rt *Router) ProcedureFor(realm, uri string) *registry.Procedure {
	call := routing{realm: realm, uri: uri}
	call.procedure = rt.table.LikelyID(call.calledKey())
	return rt.resolve(&call)
}

// resolve returns the procedure for a call: the one with exactly its URI, else the best matching
// pattern. It returns nil if this router knows neither.
func (rt *Router) resolve(r *routing) *registry.Procedure {
	p, ok := rt.table.Procedures.Get(r.procedure)
	other := ok && !r.matchesProcedure(p)
	if other || r.pattern && (!ok || !p.Callees().Served()) { // the call's cached procedure id is stale: look up its URI again
		r.procedure = rt.table.IDOf(r.calledKey())
		r.pattern = false
		p, ok = rt.table.Procedures.Get(r.procedure)
		ok = ok && r.matchesProcedure(p)
	}
	if ok && p.Callees().Served() {
		return p
	}
	if r.uri == "" {
		return nil
	}
	p = rt.table.MatchPattern(r.realm, r.uri)
	if p != nil && p.Callees().Served() {
		r.procedure = p.ID
		r.pattern = true
		return p
	}
	return nil
}

// calledKey returns the key of an exact registration of the called URI.
func (r *routing) calledKey() registry.ProcedureKey {
	return registry.ProcedureKey{Realm: r.realm, Match: wamp.Exact, URI: r.uri}
}

// matchesProcedure reports whether p, which was found under the id r.procedure, really matches the call's realm and URI.
func (r *routing) matchesProcedure(p *registry.Procedure) bool {
	switch {
	case p.Key.Realm != r.realm:
		return false
	case r.pattern:
		return p.Key.Match != wamp.Exact && pattern.Matches(p.Key.Match, p.Key.URI, r.uri)
	}
	return p.Key.Match == wamp.Exact && p.Key.URI == r.uri
}
