// Package realms has the realms of a replica and the sessions that joined them. The handler of a session
// (handler.go) passes its messages to the dealer and broker of its realm.
package realms

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/services"
	"github.com/wamp-operator/wamp-operator/router/admin"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/httpapi"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/access"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/clientlog"
	"github.com/wamp-operator/wamp-operator/router/meta"
	"github.com/wamp-operator/wamp-operator/router/outgoing"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is one realm on this replica. When its WampRealm is removed, it remains without access until
// Set.Forget, so that a realm that is declared again continues with its subscriptions.
type Realm struct {
	// sessions is the number of its sessions on this replica. Set.mu guards it.
	sessions int

	Name    string
	Cluster *cluster.Realm
	Dealer  *dealer.Dealer
	Broker  *broker.Broker
	meta    *meta.Meta
	HTTP    httpapi.Realm
	// Access is nil while the realm is not served. All its sessions read it, so that new
	// permissions apply from the next request on.
	Access atomic.Pointer[auth.Realm]
	// history is the rules in use. It belongs to the goroutine that applies documents.
	history []broker.HistoryRule
	// clearTopics are those of the authorizers that are registered here. It belongs to that goroutine too.
	clearTopics map[string]bool
	reviews     reviews
	moves       moves
}

// Config is what the realms of a replica use.
type Config struct {
	Replica string
	Limits  Limits
	Log     *clientlog.Log
	// DrainTimeout is that of the router's configuration.
	DrainTimeout time.Duration
	// Changed notifies the state stream. The zero key stands for the replica.
	Changed func(admin.ProcedureKey)
	// Calls is the list of failed and slow calls. Jobs gets the calls about leases, and Notes the notes of other routers.
	// Each may be nil.
	Calls *calllog.Log
	Jobs  func(contract.JobEvent)
	Notes func(from *registry.Member, content string)

	// The following need the Set themselves. They are assigned before Serve is called.

	Node *cluster.Node
	// LivePeers returns the other routers of the cluster.
	LivePeers func() []*registry.Member
	Services  *outgoing.Services
	Tracer    *tracing.Tracer // nil without traces
	// Exporter returns the function that passes the events of a realm to its webhooks, or nil.
	Exporter func(realm string) func(*cluster.Event)
}

// Set has the realms and the sessions of a replica.
type Set struct {
	Config
	Authorizers *access.Authorizers
	// Refusing is set shortly after the drain began. New sessions are refused from then on.
	Refusing atomic.Bool

	ctx     context.Context
	byName  sync.Map        // string: *Realm
	unused  map[string]bool // the realms that the last Forget found unused
	silent  silentCallees
	endings endings
	logouts logouts
	// services is the index of the documents that are served.
	services atomic.Pointer[services.Index]

	mu           sync.Mutex
	handlers     map[wamp.ID]*handler
	perPrincipal map[principalKey]int // number of sessions on this replica; anonymous ones do not count
	sessionCaps  map[string]int       // by realm; see applyCaps
	past         counts               // of sessions that ended
	// closing is the number of sessions that have ended while their connections are still open.
	closing atomic.Int64
	// refusedSessions counts the sessions that were refused by sessionsPerPrincipal or realmLimits.
	refusedSessions uint64

	// forgetting is held while a realm moves from byName to forgottenRefusals, so that it always counts once.
	forgetting        sync.Mutex
	forgottenRefusals LimitRefusals

	largeServices atomic.Pointer[map[string]bool] // see IsLargeService
	// pools is what the last call of Declare has declared, by realm.
	pools map[string]realmPools
}

// principalKey identifies a principal of a realm.
type principalKey struct{ realm, authID string }

// New returns an empty Set, whose background work ends with ctx.
func New(ctx context.Context, cfg Config) *Set {
	r := &Set{Config: cfg, ctx: ctx, handlers: map[wamp.ID]*handler{}, perPrincipal: map[principalKey]int{}}
	r.Authorizers = access.NewAuthorizers(r, cfg.Log.Logger)
	r.logouts.init()
	r.silent.monitor = liveness.NewMonitor()
	return r
}

// All yields the realms that are or were served.
func (r *Set) All(yield func(*Realm) bool) {
	r.byName.Range(func(_, v any) bool { return yield(v.(*Realm)) })
}

// Get returns a realm that is or was served, or nil.
func (r *Set) Get(name string) *Realm {
	if found, ok := r.byName.Load(name); ok {
		return found.(*Realm)
	}
	return nil
}

// Access returns the rules of a realm, or nil when it is not served. The empty name is for clients
// that leave the realm to an authenticator.
func (r *Set) Access(name string) *auth.Realm {
	if name != "" {
		if found := r.Get(name); found != nil {
			return found.Access.Load()
		}
		return nil
	}
	var all []*auth.Realm
	for _, name := range r.Names() {
		if rules := r.Get(name).Access.Load(); rules != nil {
			all = append(all, rules)
		}
	}
	return auth.WithoutRealm(all)
}

// Session implements meta.Peers.
func (r *Set) Session(id wamp.ID) (*session.Session, *dealer.Client, *broker.Client, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.handlers[id]; h != nil {
		return h.session, h.dealer, h.broker, true
	}
	return nil, nil, nil, false
}

// Joined returns when a session of this router joined, in seconds since 1970. It returns 0 for other sessions.
func (r *Set) Joined(id wamp.ID) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.handlers[id]; h != nil {
		return int64(h.joined)
	}
	return 0
}

// Names returns the names of the served realms, sorted.
func (r *Set) Names() []string {
	var names []string
	for found := range r.All {
		if found.Access.Load() != nil {
			names = append(names, found.Name)
		}
	}
	slices.Sort(names)
	return names
}

// all returns the current sessions.
func (r *Set) all() []*handler {
	r.mu.Lock()
	defer r.mu.Unlock()
	peers := make([]*handler, 0, len(r.handlers))
	for _, h := range r.handlers {
		peers = append(peers, h)
	}
	return peers
}

// HTTP returns a realm that HTTP clients can use, or nil.
func (r *Set) HTTP(name string) *httpapi.Realm {
	if found := r.Get(name); found != nil && found.Access.Load().HTTP() {
		return &found.HTTP
	}
	return nil
}
