package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/redact"
)

// Service is a program's part in a WampService: its procedures, background jobs and subscriptions, and the calls that it
// makes. A program that only calls or subscribes is a Service without procedures. For two WampServices, use two.
//
// Declare everything before [Service.Run]. A Service waits for the routers, spreads over them, reconnects, and stops
// without failing a call. It logs with log/slog.
type Service struct {
	client *Client
	// invalid is the error of the configuration, which Run returns.
	invalid error
	ready   chan struct{}
	// anchors are the procedures in the order of their declaration.
	anchors anchors
	// served is set when the jobs have returned for good.
	served atomic.Bool
	// unregistered is set when the service begins to unregister.
	unregistered atomic.Bool
	// earlyCalls counts the open calls that began before answered was set, and lateCalls the others.
	earlyCalls, lateCalls atomic.Int64
	// runningHandlers counts the running handlers of procedures, including those of local calls and of lost sessions.
	runningHandlers atomic.Int64
	// readings has the *Subscription of each loop over Events as a key.
	readings sync.Map

	mu sync.Mutex
	// started is set by Run. Declarations do not change from then on.
	started       bool
	procedures    []declaration
	subscriptions []declaration
	// subscribed has the latest subscription of each declaration.
	subscribed []*atomic.Pointer[Subscription]
	jobs       []*job
	hooks      hooks
	// handlers are those of the procedures that are no pattern, by URI.
	handlers   map[string]Handler
	signatures []Signature
	// answered is set when the handlers of procedures have finished.
	answered bool
	// closing is set when the handlers have finished. No call begins from then on.
	closing bool
	// calls has the early calls, for which a stop waits without a limit.
	calls sync.WaitGroup
}

// NewService returns a service with the configuration of [ConfigFromEnv], Spread, and a MaxBackoff of 1 s. The functions
// can change the configuration. It does not connect; an error in the configuration is returned by Run.
func NewService(configure ...func(*Config)) *Service {
	cfg, err := ConfigFromEnv()
	cfg.Spread = true
	cfg.MaxBackoff = time.Second
	for _, change := range configure {
		change(&cfg)
	}
	logsRetries := cfg.OnError == nil
	if logsRetries {
		cfg.OnError = func(err error) { slog.Warn("WAMP client is retrying", "error", err) }
	}
	if err == nil && cfg.Login == nil {
		warnOfUnusedAuthID()
	}
	err = cmp.Or(err, checkAddresses(cfg.Addresses), cfg.prepare())
	c := newClient(cfg)
	c.watchesIdle = true
	c.logsRetries = logsRetries
	return &Service{
		client:   c,
		invalid:  err,
		ready:    make(chan struct{}),
		handlers: map[string]Handler{},
	}
}

// checkAddresses returns an error for addresses that no further attempt could connect to.
func checkAddresses(addresses []string) error {
	if len(addresses) == 0 {
		return errNoAddress
	}
	schemes := []string{"ws", "wss", "tcp", "tcps", "rs", "rss", "unix", "ws+unix"}
	for _, address := range addresses {
		u, err := url.Parse(address)
		if err != nil || !slices.Contains(schemes, u.Scheme) || u.Host+u.Path == "" {
			return fmt.Errorf("the address %q (WAMP_ADDRESS) is not a URL with the scheme ws, wss, tcp, tcps, unix or ws+unix", redact.Address(address))
		}
	}
	return nil
}

// Instance returns the name of this process among the instances of its WampService.
func (s *Service) Instance() string { return s.client.cfg.Instance }

// Realm returns the name of the service's realm.
func (s *Service) Realm() string { return s.client.cfg.Realm }

// Client returns the client of the service. Its requests wait until Run has connected. Run closes it.
func (s *Service) Client() *Client { return s.client }

// Ready returns a channel that is closed when Run has registered and subscribed to everything for the first time.
func (s *Service) Ready() <-chan struct{} { return s.ready }

// Call is [Client.Call] with [CallOptions].Retry: it repeats a call that was not executed. A service that stops waits for it.
// In a handler, pass the handler's context: a call to the service's own procedure then stays in this instance while it stops.
func (s *Service) Call(ctx context.Context, procedure string, args ...any) (_ *Result, err error) {
	what, err := sortedForCall(args)
	if err != nil {
		return nil, err
	}
	if what.call == nil {
		what.call = &CallOptions{}
	}
	what.call.Retry = true
	if s.client.cfg.Tracer != nil {
		end := s.client.startSending(ctx, Operation{URI: procedure}, &what)
		defer func() { end(err) }()
	}
	early, ok := s.beginCall()
	if ok {
		defer s.endCall(early)
	}
	handler, outer := s.localHandler(ctx, procedure, &what)
	if handler != nil {
		return callLocally(ctx, handler, outer, procedure, &what)
	}
	if !ok {
		return nil, fmt.Errorf("%w: %w", ErrNotExecuted, ErrClosed)
	}
	if !early && s.handlers[procedure] != nil { // it is unregistered, so repeats could use up the time of the event handlers
		return nil, fmt.Errorf("%w: %w", ErrNotExecuted, ErrClosed)
	}
	result, err := s.client.callWithOptions(ctx, procedure, what)
	if err != nil && !s.hasStarted() {
		return nil, fmt.Errorf("%w; Service.Run has not been called", err)
	}
	return result, err
}

func (s *Service) hasStarted() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.started
}

// beginCall counts an open call, unless the service is closing. early is the argument for endCall.
func (s *Service) beginCall() (early, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return false, false
	}
	if s.answered {
		s.lateCalls.Add(1)
		return false, true
	}
	s.calls.Add(1)
	s.earlyCalls.Add(1)
	return true, true
}

func (s *Service) endCall(early bool) {
	if !early {
		s.lateCalls.Add(-1)
		return
	}
	s.earlyCalls.Add(-1)
	s.calls.Done()
}

// Publish is [Client.Publish].
func (s *Service) Publish(ctx context.Context, topic string, args ...any) error {
	return s.client.Publish(ctx, topic, args...)
}

// Main runs the service until SIGTERM or Ctrl-C. A second signal ends the process at once. If Run fails, Main logs the error
// and exits with the status 1.
func (s *Service) Main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	err := s.Run(ctx)
	stop()
	if err != nil {
		slog.Error("WAMP service failed", "error", err)
		os.Exit(1)
	}
}

// Run connects, registers all procedures, and then runs the jobs whenever this instance is active. When ctx ends, it lets the
// jobs finish, releases the lease, serves on until a standby has taken over, unregisters, waits for running handlers and
// open calls, and returns nil. It waits at most 5 s in all for event handlers, for handlers whose session is lost, and for
// calls that begin meanwhile. Such calls then end with [ErrClosed]. A stop that lasts 5 s logs what it waits for.
//
// A registration or subscription that the router refuses or revokes is logged and requested again. Run returns an error only
// for an invalid configuration, URI or option, and if the client is closed. A service runs only once.
func (s *Service) Run(ctx context.Context) error {
	s.mu.Lock()
	again := s.started
	s.started = true
	s.mu.Unlock()
	if again {
		return errors.New("the service has been run before")
	}
	defer s.client.Close()
	if s.invalid != nil {
		return s.invalid
	}
	if len(s.jobs) > 0 && len(s.procedures) == 0 {
		return errors.New("a job needs a procedure, which names the WampService whose lease it takes")
	}
	s.client.running.Go(s.client.connectAndRun)
	var explaining sync.WaitGroup
	defer explaining.Wait()
	stopped := make(chan struct{})
	defer close(stopped)
	explaining.Go(func() { s.explainSlowStop(ctx, stopped) })
	err := s.serve(ctx)
	s.served.Store(true)
	s.finish(context.WithoutCancel(ctx))
	return err
}

// serve returns when ctx has ended or the service has failed, and the lease is released.
func (s *Service) serve(parent context.Context) error {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	ctx, fail := context.WithCancelCause(parent)
	defer fail(nil)

	if _, err := s.client.joined(ctx); err != nil {
		fail(err)
	}
	s.bindAll(ctx, fail, &watchers)
	if len(s.jobs) > 0 {
		once := func(on *session) error { return s.anchors.leaseOnce(ctx, on, s.runJobs) }
		_ = s.client.repeatLease(ctx, nil, once, s.untilNextJob) // it fails only if the client is closed
	}
	select {
	case <-ctx.Done():
	case <-s.client.ctx.Done():
		fail(ErrClosed)
	}
	if parent.Err() != nil {
		return nil
	}
	return context.Cause(ctx)
}

// finish hands over, unregisters, and waits for the handlers and then for the service's own calls.
func (s *Service) finish(ctx context.Context) {
	s.client.handOver(ctx)
	s.unregistered.Store(true)
	if err := s.client.stopServing(ctx); err != nil && !errors.Is(err, ErrClosed) {
		s.client.report(err)
	}
	s.mu.Lock()
	s.answered = true
	s.mu.Unlock()
	left := s.finishEvents(eventPatience)
	s.mu.Lock()
	s.closing = true
	s.mu.Unlock()
	s.calls.Wait()
	left = waitWhile(left, func() bool { return s.lateCalls.Load() > 0 })
	left = s.finishEvents(left) // those that have arrived during the calls
	if s.lateCalls.Load() > 0 {
		s.client.abandonRequests()
	}
	s.client.Close()
	s.finishEvents(left) // those that have crossed GOODBYE
	if n := s.runningHandlers.Load(); n > 0 {
		slog.Warn("WAMP service has stopped before its handlers returned", "handlers", n)
	}
	for _, latest := range s.subscribed {
		if sub := latest.Load(); sub != nil {
			sub.logUnhandled()
		}
	}
}

// eventPatience is how long a stop waits for event handlers in all. One may be sending to a channel that nobody reads any more.
const eventPatience = 5 * time.Second

// finishEvents waits until the events that have arrived are handled and the remaining handlers of procedures have returned.
// It returns what is left of limit.
func (s *Service) finishEvents(limit time.Duration) time.Duration {
	return waitWhile(limit, func() bool { return s.endBusySubscriptions() || s.runningHandlers.Load() > 0 })
}

// waitWhile waits until busy reports false or limit has passed, and returns what is left of limit.
func waitWhile(limit time.Duration, busy func() bool) time.Duration {
	deadline := time.Now().Add(limit)
	for busy() && time.Now().Before(deadline) {
		time.Sleep(pausePoll)
	}
	return time.Until(deadline)
}

// endBusySubscriptions ends the subscriptions whose handlers are running, and reports whether there are any. The others
// stay, since a handler or an open call may depend on their events. For that reason all stay while an early call is open.
func (s *Service) endBusySubscriptions() (busy bool) {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	for _, latest := range s.subscribed {
		if sub := latest.Load(); sub != nil && sub.isRunning() {
			busy = true
			if s.earlyCalls.Load() == 0 {
				_ = sub.Unsubscribe(ended) // the router's answer does not matter
			}
		}
	}
	return busy
}
