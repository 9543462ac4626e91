package outgoing

import (
	"cmp"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
)

const (
	// queuesMemoryDivisor limits the queues of all webhooks together to an eighth of the router's memory budget.
	queuesMemoryDivisor = 8
	// defaultQueuesMemory is how many bytes the queues of all webhooks may use if the router has no memory limit.
	defaultQueuesMemory = 128 << 20
)

// Webhooks sends events to the webhooks of all realms. It is safe for concurrent use.
type Webhooks struct {
	client *Client
	memory *budget.Budget
	log    *slog.Logger
	peers  Peers

	lastRequest  atomic.Uint64 // the number of the last request to another router
	openRequests sync.Map      // maps the number of an unanswered request to its chan receivedAnswer

	mu  sync.Mutex
	all map[webhookKey]*webhook
	// byRealm maps a realm's name to its webhooks. The functions returned by Exporter keep these slices, so Apply replaces
	// them instead of modifying them.
	byRealm  map[string][]*webhook
	draining bool
	closed   bool
}

// NewWebhooks returns a Webhooks without any webhook. Queued events are charged to the given memory budget.
func NewWebhooks(client *Client, memory *budget.Budget, peers Peers, log *slog.Logger) *Webhooks {
	return &Webhooks{client: client, memory: memory, peers: peers, log: log, all: map[webhookKey]*webhook{}}
}

// Apply adds, updates and removes webhooks to match p. A webhook that keeps its name keeps its queue. Each webhook gets an
// equal share of the memory, so that one unavailable receiver cannot make the others lose events.
func (ws *Webhooks) Apply(p *Plan) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if ws.closed {
		return
	}
	for key, w := range ws.all {
		if p.webhooks[key] == nil {
			w.close()
			delete(ws.all, key)
		}
	}
	ws.byRealm = map[string][]*webhook{}
	for key, spec := range p.webhooks {
		w := ws.all[key]
		if w == nil {
			w = newWebhook(ws.client, budget.New(0, ws.memory), ws.log.With("realm", key.realm, "webhook", key.name))
			ws.all[key] = w
		}
		w.memory.SetLimit(cmp.Or(ws.memory.Limit()/queuesMemoryDivisor, defaultQueuesMemory) / int64(len(p.webhooks)))
		w.update(spec)
		ws.byRealm[key.realm] = append(ws.byRealm[key.realm], w)
	}
}

// Exporter returns the function that queues an event for the present webhooks of a realm, or nil if the
// realm has none. That function never blocks.
func (ws *Webhooks) Exporter(realm string) func(*events.Event) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ofRealm := ws.byRealm[realm]
	if ofRealm == nil {
		return nil
	}
	return func(e *events.Event) {
		for _, w := range ofRealm {
			w.offer(e)
		}
	}
}

// Close aborts the requests and drops the queues.
func (ws *Webhooks) Close() {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.closed = true
	for _, w := range ws.all {
		w.close()
	}
	clear(ws.all)
	clear(ws.byRealm)
}

// WebhookStats holds the counters of one webhook at this router.
type WebhookStats struct {
	Realm, Name string
	// Queued is the number of events that wait or are being sent.
	Queued int64
	// Events maps each outcome, such as "delivered", to its number of events. Requests maps each result, such as "2xx", to
	// its number of HTTP requests.
	Events, Requests map[string]uint64
}

// Stats returns the counters of each webhook, for metrics.
func (ws *Webhooks) Stats() (all []WebhookStats) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for key, w := range ws.all {
		all = append(all, WebhookStats{
			Realm: key.realm, Name: key.name, Queued: w.queued.Load(), Requests: w.requests.byResult(),
			Events: map[string]uint64{
				"delivered": w.delivered.Load(), "rejected": w.rejected.Load(), "expired": w.expired.Load(), "overflow": w.overflowed.Load(),
			},
		})
	}
	return all
}
