package router

import (
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/httpapi"
	"github.com/wamp-operator/wamp-operator/router/meta"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// realm is one realm on this replica. When its WampRealm is removed, it remains without access, so
// that a realm that is declared again continues with its subscriptions.
type realm struct {
	name   string
	handle *cluster.Realm
	dealer *dealer.Dealer
	broker *broker.Broker
	meta   *meta.Meta
	http   httpapi.Realm
	// access is nil while the realm is not served. All its sessions read it, so that new
	// permissions apply from the next request on.
	access atomic.Pointer[auth.Realm]
	// history is the rules in use. It belongs to the goroutine that applies documents.
	history []broker.HistoryRule
	// clearTopics are those of the authorizers that are registered here. It belongs to that goroutine too.
	clearTopics map[string]bool
	reviews     reviews
}

// realms are the realms and the sessions of a replica.
type realms struct {
	node   *cluster.Node
	limits limits
	log    *slog.Logger
	tracer *tracing.Tracer // nil without traces
	byName sync.Map        // string: *realm
	// exporter returns the function that passes the events of a realm to its webhooks, or nil.
	exporter func(realm string) func(*cluster.Event)

	mu           sync.Mutex
	handlers     map[wamp.ID]*handler
	perPrincipal map[principalKey]int // number of sessions on this replica; anonymous ones do not count
	past         counts               // of sessions that ended
	// closing is the number of sessions that have ended while their connections are still open.
	closing atomic.Int64
	// refusedSessions counts the sessions that were refused by sessionsPerPrincipal.
	refusedSessions uint64
}

// principalKey identifies a principal of a realm.
type principalKey struct{ realm, authID string }

func (r *realms) init(node *cluster.Node, l limits, log *slog.Logger) {
	r.node, r.limits, r.log, r.handlers, r.perPrincipal = node, l, log, map[wamp.ID]*handler{}, map[principalKey]int{}
}

func (r *realms) get(name string) *realm {
	if found, ok := r.byName.Load(name); ok {
		return found.(*realm)
	}
	return nil
}

// access returns the rules of a realm, or nil when it is not served. The empty name is for clients
// that leave the realm to an authenticator.
func (r *realms) access(name string) *auth.Realm {
	if name != "" {
		if found := r.get(name); found != nil {
			return found.access.Load()
		}
		return nil
	}
	var all []*auth.Realm
	for _, name := range r.names() {
		if rules := r.get(name).access.Load(); rules != nil {
			all = append(all, rules)
		}
	}
	return auth.WithoutRealm(all)
}

// Session implements meta.Peers.
func (r *realms) Session(id wamp.ID) (*session.Session, *dealer.Client, *broker.Client, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.handlers[id]; h != nil {
		return h.session, h.dealer, h.broker, true
	}
	return nil, nil, nil, false
}

// serve sets the rules, the history, the declared procedures and their concurrency limits of the
// realms. Limits are by registration id. Realms that are not in access are no longer served.
func (r *realms) serve(access map[string]*auth.Realm, history map[string][]broker.HistoryRule, concurrency map[string]map[wamp.ID]int, declared map[string][]dealer.Declared) {
	for name, rules := range access {
		found := r.get(name)
		if found == nil {
			handle := r.node.Realm(name)
			found = &realm{name: name, handle: handle}
			found.broker = broker.New(broker.Config{Name: name, Realm: handle, Access: &found.access, Limits: r.limits.broker, Logger: r.log})
			crossbar := func() bool { return found.access.Load().Crossbar() }
			found.meta = meta.New(meta.Config{Realm: handle, Broker: found.broker, Sessions: r, Crossbar: crossbar, Replicas: r.node.Members})
			found.dealer = dealer.New(name, handle, found.meta, r.limits.dealer)
			found.dealer.SetTracer(r.tracer)
			found.http = httpapi.Realm{Name: name, Dealer: found.dealer, Broker: found.broker, Access: &found.access}
			found.broker.OnEviction(found.http.Evict)
			found.broker.SetExport(r.exporter(name))
			found.access.Store(rules)
			found.remember(history[name])
			found.dealer.SetConcurrency(concurrency[name])
			found.dealer.SetDeclared(declared[name])
			found.dealer.SetHasTimeouts(handle.HasTimeouts())
			r.byName.Store(name, found)
			handle.RequestKeptEvents()
		}
		found.remember(history[name])
		found.broker.SetExport(r.exporter(name))
		last := found.access.Swap(rules)
		if last == nil { // the realm was removed and is declared again
			found.handle.RequestKeptEvents()
		}
		changed := last != rules
		r.killUnadmitted(found, rules)
		found.dealer.SetHasTimeouts(found.handle.HasTimeouts())
		limited := found.dealer.SetConcurrency(concurrency[name])
		if found.dealer.SetDeclared(declared[name]) || limited {
			r.applyDeclared(found)
		}
		if changed {
			r.recheck(found, rules)
			found.http.Recheck()
		}
	}
	for _, found := range r.byName.Range {
		if found := found.(*realm); access[found.name] == nil && found.access.Load() != nil {
			r.remove(found)
		}
	}
}

// remember sets the history rules when they have changed.
func (r *realm) remember(rules []broker.HistoryRule) {
	if !slices.Equal(r.history, rules) {
		r.history = rules
		r.broker.SetHistory(rules)
	}
}

// applyDeclared applies what is declared to the callees of a realm.
func (r *realms) applyDeclared(in *realm) {
	for _, h := range r.all() {
		if h.realm == in {
			h.dealer.ApplyDeclared()
		}
	}
}

// killUnadmitted ends the sessions that the new rules would not admit.
func (r *realms) killUnadmitted(from *realm, rules *auth.Realm) {
	for _, h := range r.all() {
		if h.realm == from && !rules.StillAdmits(h.session.Identity) {
			h.session.Kill(wamp.CloseKilled, "the realm no longer admits "+h.session.Identity.AuthID+" with this authentication method or role")
		}
	}
}

// remove stops serving a realm and ends its sessions.
func (r *realms) remove(gone *realm) {
	r.mu.Lock()
	gone.access.Store(nil) // with mu held: no session joins from here on
	r.mu.Unlock()
	gone.http.Recheck()
	gone.history = nil
	gone.broker.Forget()
	for _, h := range r.all() {
		if h.realm == gone {
			h.session.Goodbye(wamp.CloseRealm)
		}
	}
}

// names returns the names of the served realms, sorted.
func (r *realms) names() []string {
	var names []string
	for _, found := range r.byName.Range {
		if found := found.(*realm); found.access.Load() != nil {
			names = append(names, found.name)
		}
	}
	slices.Sort(names)
	return names
}

// all returns the current sessions.
func (r *realms) all() []*handler {
	r.mu.Lock()
	defer r.mu.Unlock()
	peers := make([]*handler, 0, len(r.handlers))
	for _, h := range r.handlers {
		peers = append(peers, h)
	}
	return peers
}

// refused returns how many sessions were refused because their principal had too many.
func (r *realms) refused() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.refusedSessions
}

func (r *realms) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.handlers)
}

// recheck revokes the subscriptions and registrations that the new rules of a realm no longer
// allow, and hides callers from callees that may no longer know them. Clients that announced
// revocation are notified. Sessions that are about to end keep theirs until then.
func (r *realms) recheck(in *realm, rules *auth.Realm) {
	stay := map[wamp.ID]*handler{}
	for _, h := range r.all() {
		if h.realm == in && rules.StillAdmits(h.session.Identity) {
			stay[h.session.ID] = h
			h.broker.Recheck()
		}
	}
	if len(stay) == 0 {
		return
	}
	for procedure := range in.handle.Procedures {
		for _, callee := range procedure.Callees {
			h := stay[callee.Session]
			if h == nil {
				continue
			}
			h.dealer.Recheck(procedure.Registration, procedure.Match, procedure.URI)
		}
	}
}
