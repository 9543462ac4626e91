// Package realms manages the realms of a router and the sessions that have joined them. The handler of a session
// (handler.go) passes its messages to the dealer and broker of its realm.
package realms

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/httpapi"
	"github.com/wamp-operator/wamp-operator/router/internal/meta"
	"github.com/wamp-operator/wamp-operator/router/internal/outgoing"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm holds the dealer, broker and access rules of one realm at this router. When its WampRealm is deleted, it stays in
// the Set with a nil Access until Set.Forget, so that a recreated realm keeps its subscriptions.
type Realm struct {
	// sessions lists the realm's sessions at this router. Set.mu guards it.
	sessions sessionList

	// namespace is that of the WampRealm. It never changes; see Set.CloseReassigned.
	namespace string

	Name    string
	Cluster *cluster.Realm
	Dealer  *dealer.Dealer
	Broker  *broker.Broker
	meta    *meta.Meta
	HTTP    httpapi.Realm
	// Access holds the realm's rules for log-in and permissions, or nil while the realm is not served. Sessions read it for
	// each request, so new permissions apply from the next request on.
	Access atomic.Pointer[auth.Realm]
	// history holds the current rules of the event history. Only the goroutine that applies configuration changes uses it.
	history []broker.HistoryRule
	// invalidationTopics is the set of topics whose events invalidate the cached answers of the authorizers in this realm. Only the
	// goroutine that applies documents uses it.
	invalidationTopics map[string]bool
	accessRechecks     accessRechecker
	moves              moveTracker
	secrets            auth.SecretWatch
}

// Config holds the settings and dependencies of a Set.
type Config struct {
	Replica string
	Limits  Limits
	Log     *session.ClientLog
	// DrainTimeout is the router's configured drainTimeout.
	DrainTimeout time.Duration
	// Changed notifies the state stream that a procedure has changed. The zero key means that the router's own state has
	// changed.
	Changed func(view.ProcedureKey)
	// Calls records failed and slow calls. Jobs is called when a job requests or releases a lease, or reports on its work.
	// Each may be nil.
	Calls *calllog.Log
	Jobs  func(meta.JobEvent)

	// The following fields depend on the Set, so they are assigned after New, but before Serve is called.

	Node *cluster.Node
	// NoteHandlers receive the notes of other routers (Node.SendNote), by their kind.
	NoteHandlers map[wire.NoteKind]func(from *registry.Member, content string)
	// LivePeers returns the other routers of the cluster.
	LivePeers func() []*registry.Member
	Services  *outgoing.Services
	Tracer    *tracing.Tracer // nil if tracing is off
	// Exporter returns the function that passes the events of a realm to its webhooks, or nil.
	Exporter func(realm string) func(*events.Event)
}

// Set holds the realms and the sessions of a router.
type Set struct {
	Config
	Authorizers *access.Authorizers
	// RefusesNewSessions is set shortly after the drain began. New sessions are refused from then on.
	RefusesNewSessions atomic.Bool

	ctx            context.Context
	byName         sync.Map        // maps a realm's name to its *Realm
	unused         map[string]bool // the realms that the last Forget found unused
	calleeLiveness calleeLiveness
	exitReasons    calleeExitReasons
	logouts        logouts
	announcements  openAnnouncements
	// authenticatorCalls counts the open calls of authenticators.
	authenticatorCalls atomic.Int64
	// services indexes the WampServices that the router serves.
	services atomic.Pointer[services.Index]

	mu                 sync.Mutex
	handlers           map[wamp.ID]*handler
	perPrincipal       map[principalKey]int // the number of each principal's sessions at this router, except anonymous ones
	sessionCaps        map[string]int       // maps a realm's name to its limit of sessions; see applyCaps
	closedSessionCalls callCounts           // the calls of sessions that have ended
	// closingConnections is the number of sessions that have ended while their connections are still open.
	closingConnections atomic.Int64
	// refusedSessions counts the sessions that were refused by sessionsPerPrincipal or realmLimits.
	refusedSessions uint64

	// forgetMu is held while a realm is removed from byName and its refusals are added to removedRealmRefusals, so that
	// LimitRefusals counts them exactly once.
	forgetMu             sync.Mutex
	removedRealmRefusals LimitRefusals

	largeServices atomic.Pointer[map[string]bool] // the services whose procedures report spec.traffic statistics only once they are called
	// overloadSettings maps a realm's name to its procedures' overload settings, such as spec.queue, as of the last call of Declare.
	overloadSettings map[string]realmOverloadSettings
	// elections maps a realm's name to the elections of its procedures, as of the last call of Declare.
	elections map[string]realmElections
}

// principalKey identifies a principal of a realm.
type principalKey struct{ realm, authID string }

// New returns an empty Set, whose background work ends with ctx.
func New(ctx context.Context, cfg Config) *Set {
	r := &Set{Config: cfg, ctx: ctx, handlers: map[wamp.ID]*handler{}, perPrincipal: map[principalKey]int{}}
	r.Authorizers = access.NewAuthorizers(procedureCaller{r}, func() int { return r.Node.Size() }, cfg.Log.Logger)
	r.logouts.init()
	r.calleeLiveness.monitor = liveness.NewMonitor()
	return r
}

// All yields the served realms, and the deleted realms that Forget has not dropped yet.
func (st *Set) All(yield func(*Realm) bool) {
	st.byName.Range(func(_, v any) bool { return yield(v.(*Realm)) })
}

// Get returns the named realm, or nil. It also returns a deleted realm that Forget has not dropped yet.
func (st *Set) Get(name string) *Realm {
	if found, ok := st.byName.Load(name); ok {
		return found.(*Realm)
	}
	return nil
}

// Access returns the log-in and permission rules of a realm, or nil if the realm is not served. For the empty name, it
// returns the rules for clients that let an authenticator choose their realm.
func (st *Set) Access(name string) *auth.Realm {
	if name != "" {
		if found := st.Get(name); found != nil {
			return found.Access.Load()
		}
		return nil
	}
	var all []*auth.Realm
	for _, name := range st.Names() {
		if rules := st.Get(name).Access.Load(); rules != nil {
			all = append(all, rules)
		}
	}
	return auth.WithoutRealm(all)
}

// Session implements meta.ConnectedSessions.
func (st *Set) Session(id wamp.ID) (*session.Session, *dealer.Client, *broker.Client, bool) {
	st.mu.Lock()
	defer st.mu.Unlock()
	if h := st.handlers[id]; h != nil {
		return h.session, h.dealer, h.broker, true
	}
	return nil, nil, nil, false
}

// JoinedAt returns when a session of this router joined, in seconds since 1970. It returns 0 for other sessions.
func (st *Set) JoinedAt(id wamp.ID) int64 {
	st.mu.Lock()
	defer st.mu.Unlock()
	if h := st.handlers[id]; h != nil {
		return int64(h.joinedAt)
	}
	return 0
}

// Names returns the names of the served realms, sorted.
func (st *Set) Names() []string {
	var names []string
	for found := range st.All {
		if found.Access.Load() != nil {
			names = append(names, found.Name)
		}
	}
	slices.Sort(names)
	return names
}

// all returns the handlers of all current sessions.
func (st *Set) all() []*handler {
	st.mu.Lock()
	defer st.mu.Unlock()
	peers := make([]*handler, 0, len(st.handlers))
	for _, h := range st.handlers {
		peers = append(peers, h)
	}
	return peers
}

// allIn returns the handlers of a realm's current sessions.
func (st *Set) allIn(in *Realm) []*handler {
	st.mu.Lock()
	defer st.mu.Unlock()
	return in.sessions.handlers()
}

// HTTP returns a realm that HTTP clients can use, or nil.
func (st *Set) HTTP(name string) *httpapi.Realm {
	if found := st.Get(name); found != nil && found.Access.Load().HTTP() {
		return &found.HTTP
	}
	return nil
}
