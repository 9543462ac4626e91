package outgoing

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is the part of a served realm that its HTTP services use.
type Realm struct {
	Node   *cluster.Node
	Dealer *dealer.Dealer
	Access *atomic.Pointer[auth.Realm]
}

// ServicesConfig configures Services.
type ServicesConfig struct {
	Client *Client
	// Realm looks up a realm by name. It is called only for realms in the Plan that is being applied.
	Realm    func(name string) Realm
	Sessions session.Config
	// Memory is the budget for requests and responses.
	Memory *budget.Budget
	// MessageSize is the largest payload, in bytes, of a call's result or error.
	MessageSize int64
	Logger      *slog.Logger
}

// Services manages the built-in callees that this router registers for procedures with an HTTP service. The dealer treats
// them like other callees, so timeouts, cancellation, concurrency and metrics apply. Services is safe for concurrent use.
type Services struct {
	cfg    ServicesConfig
	ctx    context.Context // canceled by Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu       sync.Mutex
	declared map[registry.ProcedureKey]*callee
	running  map[wamp.ID]*dealer.Client // keyed by session ID; includes unregistered callees with open calls
	stopped  bool
}

// NewServices returns a Services without callees. Apply adds them.
func NewServices(cfg ServicesConfig) *Services {
	s := &Services{cfg: cfg, declared: map[registry.ProcedureKey]*callee{}, running: map[wamp.ID]*dealer.Client{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Apply adds, updates and removes callees to match p. The realms of p must already be served. Open calls keep their previous
// settings.
func (s *Services) Apply(p *Plan) {
	s.replace(p.services)
	for _, c := range s.Callees() {
		c.ApplyDeclared()
	}
}

func (s *Services) replace(specs map[registry.ProcedureKey]*serviceSpec) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return
	}
	for key, c := range s.declared {
		if spec := specs[key]; spec == nil || spec.invoke != c.spec.Load().invoke {
			c.unregister()
			delete(s.declared, key)
		}
	}
	for key, spec := range specs {
		if c := s.declared[key]; c != nil {
			c.spec.Store(spec)
			continue
		}
		c := newCallee(s.ctx, &s.cfg, key, spec)
		s.declared[key], s.running[c.session] = c, c.dealer
		s.wg.Go(func() {
			c.run()
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.running, c.session)
		})
	}
}

// Callees returns the dealer's state of each callee, by session id.
func (s *Services) Callees() map[wamp.ID]*dealer.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.running)
}

// Callee returns the dealer's state of the callee with a session id, or nil.
func (s *Services) Callee(session wamp.ID) *dealer.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running[session]
}

// Requests maps each procedure to its numbers of HTTP requests, including retries, by result.
func (s *Services) Requests() map[registry.ProcedureKey]map[string]uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make(map[registry.ProcedureKey]map[string]uint64, len(s.declared))
	for key, c := range s.declared {
		all[key] = c.requests.byResult()
	}
	return all
}

// Drain unregisters the callees, and waits until their calls are answered or ctx ends.
func (s *Services) Drain(ctx context.Context) {
	s.stop()
	await(ctx, func() bool { return len(s.Callees()) == 0 })
}

// Close aborts the open calls. Their callers see a lost callee.
func (s *Services) Close() {
	s.stop()
	s.cancel()
	s.wg.Wait()
}

func (s *Services) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	for _, c := range s.declared {
		c.unregister()
	}
}
