package httpapi

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is a realm that HTTP clients can use.
type Realm struct {
	Name   string
	Dealer *dealer.Dealer
	Broker *broker.Broker
	Access *atomic.Pointer[auth.Realm]

	procedures     atomic.Pointer[[]Procedure]
	openCalls      atomic.Int64
	admitted       activeRequests
	optionWarnings loglimit.Once
	uploads        uploadBudgets
	uploadsOnce    sync.Once
}

// Open returns the number of the realm's HTTP calls that are still in progress.
func (r *Realm) Open() int { return int(r.openCalls.Load()) }

// Config configures a Server.
type Config struct {
	// Realm returns a realm, or nil when HTTP clients cannot use it.
	Realm func(name string) *Realm
	// Admit authenticates a request and opens its session with [session.Session.Admitted].
	Admit func(ctx context.Context, s *session.Session, in *Realm, c *Credentials) *session.Refusal
	// Sessions configures the session that is created for each request.
	Sessions session.Config
	// Rate is how many requests a second a principal may send, and Burst how many at once. Rate 0 is no
	// limit.
	Rate, Burst int
	// RateExempt reports whether an authenticated request is exempt from Rate. If it is nil, no request is.
	RateExempt func(*session.Session) bool
	// Close removes the subscriptions of a session from the cluster.
	Close func(session wamp.ID)
	// Memory is the memory budget for request bodies, results and events. If a client has more than Backlog bytes of unread
	// events, publishers wait. Beyond MaxBacklog bytes, its stream is ended.
	Memory              *budget.Budget
	Backlog, MaxBacklog int
	// MaxBody is the size of the largest body that the transport accepts.
	MaxBody int
	// Stopping reports whether the router is stopping, so that clients should send their next request to another router.
	Stopping func() bool
	// Minority reports whether the router lacks the majority that its partition policy requires. A nil function means false.
	Minority func() bool
}

// Server serves the HTTP requests of all realms.
type Server struct {
	cfg            Config
	rateLimit      *rateLimit
	uploads        uploadBudgets
	responseBudget responseBudget
	openRequests   atomic.Int64
	// endStreams is closed at the start of Drain, to end the event streams, whose clients reconnect. stop is closed when the
	// drain times out, to end all open requests.
	endStreams, stop         chan struct{}
	endStreamsOnce, stopOnce sync.Once
	// streamedCallsCtx is canceled when the server begins to refuse new streamed calls.
	streamedCallsCtx  context.Context
	stopStreamedCalls context.CancelFunc

	results, failures atomic.Uint64

	openAPIPermit chan struct{} // holds a value while an OpenAPI document is built
}

// New returns a Server.
func New(cfg Config) *Server {
	refusing, beginRefusing := context.WithCancel(context.Background())
	return &Server{
		streamedCallsCtx: refusing, stopStreamedCalls: beginRefusing,
		cfg: cfg, rateLimit: newRateLimit(cfg.Rate, cfg.Burst, cfg.RateExempt), endStreams: make(chan struct{}), stop: make(chan struct{}),
		openAPIPermit: make(chan struct{}, 1),
		uploads:       newUploadBudgets(cfg.Memory.Limit()), responseBudget: responseBudget{memory: cfg.Memory, large: map[*responseReservation]struct{}{}},
	}
}

// Answered returns how many calls ended in a result and in an error.
func (s *Server) Answered() (results, failures uint64) { return s.results.Load(), s.failures.Load() }

const (
	drainPollInterval = 5 * time.Millisecond
	// stopWait is how long a Drain that has timed out waits for the remaining requests to write their error responses.
	stopWait = time.Second
)

// Drain ends event streams and waits until no request is open. When ctx ends, the remaining ones are answered
// with an error. It can be called again for later requests.
func (s *Server) Drain(ctx context.Context) {
	s.RefuseStreamedCalls()
	s.endStreamsOnce.Do(func() { close(s.endStreams) })
	if s.awaitIdle(ctx) {
		return
	}
	s.stopOnce.Do(func() { close(s.stop) })
	last, cancel := context.WithTimeout(context.Background(), stopWait)
	defer cancel()
	s.awaitIdle(last)
}

func (s *Server) awaitIdle(ctx context.Context) bool {
	ticker := time.NewTicker(drainPollInterval)
	defer ticker.Stop()
	for s.openRequests.Load() > 0 {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// operations maps the second segment of a request's path to its operation.
var operations = map[string]*operation{
	"call":    {methods: "POST, PUT, OPTIONS", action: auth.Call, field: "procedure", run: (*request).call},
	"publish": {methods: "POST, PUT, OPTIONS", action: auth.Publish, field: "topic", run: (*request).publish},
	"events":  {methods: "GET, OPTIONS", action: auth.Subscribe, stream: true, run: (*request).events},

	"openapi.json": {methods: "GET, OPTIONS", run: (*request).openAPI},
}

// operation describes one endpoint of the HTTP API, such as call or publish.
type operation struct {
	methods string
	action  auth.Action
	// field is the name of the body's field that holds the URI if the path does not. It is empty for operations without a
	// body.
	field  string
	stream bool // true if the response is a stream of events
	run    func(*request, *input)
}

// Handler returns the handler of an escaped path: /REALM/OPERATION or /REALM/OPERATION/URI. It returns nil
// when no HTTP client can use the realm.
func (s *Server) Handler(path string) transport.RequestHandler {
	first, rest, ok := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if !ok {
		return nil
	}
	name, err := url.PathUnescape(first)
	if err != nil {
		return nil
	}
	realm := s.cfg.Realm(name)
	if realm == nil {
		return nil
	}
	verb, escaped, _ := strings.Cut(rest, "/")
	uri, err := url.PathUnescape(escaped)
	return func(w http.ResponseWriter, r *transport.Request) {
		q := &request{server: s, realm: realm, w: w, r: r, uri: uri, operation: operations[verb], output: output{w: w, r: r}}
		s.openRequests.Add(1)
		defer s.openRequests.Add(-1)
		if err != nil {
			q.operation = nil
		}
		q.serve()
	}
}
