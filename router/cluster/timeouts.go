package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func (r *Realm) timeouts() *registry.RealmTimeouts {
	all := r.node.table.CallLimits.Load()
	if all != nil {
		return all.Timeouts[r.name]
	}
	return nil
}

// HasTimeouts reports whether a timeout is declared in the realm. If not, calls need not ask for one.
func (r *Realm) HasTimeouts() bool { return r.timeouts() != nil }

// Timeout returns the declared timeout of the procedure that gets a call of the URI now: the one
// with exactly that URI, else the best matching pattern. If no procedure is registered, the most
// specific declaration applies. 0 means none.
func (r *Realm) Timeout(uri string) time.Duration {
	t := r.timeouts()
	if t == nil {
		return 0
	}
	exact, isExact := t.Declared[registry.ProcedureKey{Realm: r.name, Match: registry.Exact, URI: uri}]
	best, isPattern := t.Patterns.Best(uri)
	if !isExact && !isPattern {
		return 0
	}
	p := r.serving(uri)
	if p != nil {
		return t.Declared[r.node.table.DeclaredAs(p.Key)]
	}
	if isExact {
		return exact
	}
	return best
}

// DeclaredTimeout returns the declared timeout of a registered procedure. 0 means none.
func (r *Realm) DeclaredTimeout(registration wamp.ID) time.Duration {
	p, ok := r.node.table.Procedures.Get(registration)
	if ok {
		d := r.node.table.Declaration(p.Key)
		if d != nil {
			return d.Timeout
		}
	}
	return 0
}

// Serving returns the registration id of the procedure that gets a call of the URI now, or 0.
func (r *Realm) Serving(uri string) wamp.ID {
	p := r.serving(uri)
	if p != nil {
		return p.ID
	}
	return 0
}

// serving returns the procedure that gets a call of the URI now, or nil.
func (r *Realm) serving(uri string) *registry.Procedure { return r.node.calls.Serving(r.name, uri) }
