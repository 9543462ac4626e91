package httpapi

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/base/loglimit"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is a realm that HTTP clients can use.
type Realm struct {
	Name   string
	Dealer *dealer.Dealer
	Broker *broker.Broker
	Access *atomic.Pointer[auth.Realm]

	procedures  atomic.Pointer[[]Procedure]
	open        atomic.Int64
	admitted    admitted
	misplaced   loglimit.Once
	uploads     uploads
	uploadsOnce sync.Once
}

// Open returns the number of calls without an answer.
func (r *Realm) Open() int { return int(r.open.Load()) }

// Config configures a Server.
type Config struct {
	// Realm returns a realm, or nil when HTTP clients cannot use it.
	Realm func(name string) *Realm
	// Admit authenticates a request and opens its session with [session.Session.Admitted].
	Admit func(ctx context.Context, s *session.Session, in *Realm, c *Credentials) *session.Refusal
	// Sessions is the configuration of all sessions.
	Sessions session.Config
	// Rate is how many requests a second a principal may send, and Burst how many at once. Rate 0 is no
	// limit.
	Rate, Burst int
	// RateExempt reports whether Rate does not apply to an admitted request. Nil is false.
	RateExempt func(*session.Session) bool
	// Close removes the subscriptions of a session from the cluster.
	Close func(session wamp.ID)
	// Memory is the budget for bodies, results and events. Backlog is how many bytes of unread events make
	// publishers wait, and MaxBacklog how many end a stream.
	Memory              *budget.Budget
	Backlog, MaxBacklog int
	// MaxBody is the size of the largest body that the transport accepts.
	MaxBody int
	// Stopping reports whether clients are to send their next request elsewhere.
	Stopping func() bool
	// Minority reports whether the router lacks the majority that its partition policy requires. Nil is false.
	Minority func() bool
	// Mixed reports whether the cluster has older routers, which refuse an event id with a position. Nil is false.
	Mixed func() bool
}

// Server serves the HTTP requests of all realms.
type Server struct {
	cfg       Config
	rateLimit *rateLimit
	uploads   uploads
	unread    unread
	open      atomic.Int64
	// leave is closed when event streams end, since their clients connect again, and stop when all open
	// requests must end.
	leave, stop         chan struct{}
	leaveOnce, stopOnce sync.Once
	// refusing ends when no further streamed call may begin.
	refusing      context.Context
	beginRefusing context.CancelFunc

	results, failures atomic.Uint64
}

// New returns a Server.
func New(cfg Config) *Server {
	refusing, beginRefusing := context.WithCancel(context.Background())
	return &Server{
		refusing: refusing, beginRefusing: beginRefusing,
		cfg: cfg, rateLimit: newRateLimit(cfg.Rate, cfg.Burst, cfg.RateExempt), leave: make(chan struct{}), stop: make(chan struct{}),
		uploads: newUploads(cfg.Memory.Limit()), unread: unread{memory: cfg.Memory, large: map[*account]struct{}{}},
	}
}

// Answered returns how many calls ended in a result and in an error.
func (s *Server) Answered() (results, failures uint64) { return s.results.Load(), s.failures.Load() }

const (
	drainCheck = 5 * time.Millisecond
	// stopWait is how long Drain waits until the remaining requests are answered with an error.
	stopWait = time.Second
)

// Drain ends event streams and waits until no request is open. When ctx ends, the remaining ones are answered
// with an error. It can be called again for later requests.
func (s *Server) Drain(ctx context.Context) {
	s.RefuseStreamedCalls()
	s.leaveOnce.Do(func() { close(s.leave) })
	if s.awaitNone(ctx) {
		return
	}
	s.stopOnce.Do(func() { close(s.stop) })
	last, cancel := context.WithTimeout(context.Background(), stopWait)
	defer cancel()
	s.awaitNone(last)
}

func (s *Server) awaitNone(ctx context.Context) bool {
	look := time.NewTicker(drainCheck)
	defer look.Stop()
	for s.open.Load() > 0 {
		select {
		case <-look.C:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// operations are what the second part of a path selects.
var operations = map[string]*operation{
	"call":    {methods: "POST, PUT, OPTIONS", action: auth.Call, field: "procedure", run: (*request).call},
	"publish": {methods: "POST, PUT, OPTIONS", action: auth.Publish, field: "topic", run: (*request).publish},
	"events":  {methods: "GET, OPTIONS", action: auth.Subscribe, stream: true, run: (*request).events},

	"openapi.json": {methods: "GET, OPTIONS", run: (*request).openAPI},
}

// operation is what a request can ask for.
type operation struct {
	methods string
	action  auth.Action
	// field is the field of the body that has the URI when the path does not. It is empty for operations
	// without a body.
	field  string
	stream bool // the session gets events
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
		s.open.Add(1)
		defer s.open.Add(-1)
		if err != nil {
			q.operation = nil
		}
		q.serve()
	}
}
