// Package clienttest tests the handlers and jobs of a Service in the process, without a router or a network:
//
//	c := clienttest.New(t, service)
//	c.StandIn("com.example.rate", func(context.Context, *client.Invocation) (any, error) { return 3, nil })
//	result, err := c.Call("com.example.price", "lamp")
//
// Values are encoded and decoded as they are with a real router. The package does not simulate permissions, retained events,
// or the filtering of subscribers by session, authid or role. The caller of a handler that fails gets the cause, which a real
// caller does not.
package clienttest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/internal/inside"
)

const (
	// waitTimeout limits each wait for the service under test, so that a test fails instead of hanging.
	waitTimeout  = time.Minute
	pollInterval = time.Millisecond
)

// Client simulates the callers, publishers, callees and routers around one Service under test.
type Client struct {
	t       testing.TB
	router  *router
	service inside.Service
	// driver is a second Service that acts for the test: it sends the test's calls and events, registers the fake callees,
	// and records the events of the service under test.
	driver          *client.Service
	driverInternals inside.Service

	mu        sync.Mutex
	published []*client.Event

	// stateMu is held during a load or a save. hasTakenOver is true once the first load is no longer due.
	stateMu      sync.Mutex
	hasTakenOver bool
}

// New runs service until the test ends. Declare all its procedures, jobs and subscriptions first. Its addresses and log-in
// are not used, and its jobs run only after [Client.StartJobs]. The test's calls and events see the effect of each earlier
// [client.Service.Register] and [client.Service.AddSubscription], and of each removal, without a wait for Ready.
func New(t testing.TB, service *client.Service) *Client {
	t.Helper()
	c := &Client{t: t, router: newRouter(), driver: client.NewService()}
	t.Cleanup(c.router.wait)
	c.driver.Subscribe("", c.record, client.SubscribeOptions{Match: client.MatchPrefix, NoResume: true})
	c.driverInternals = c.run(c.driver, true)
	c.service = c.run(service, false)
	t.Cleanup(c.saveAtEnd)
	// Interrupt open calls before the service stops, or it would wait forever for a call that streams results without end.
	t.Cleanup(c.router.interruptCalls)
	return c
}

func (c *Client) run(service *client.Service, isTest bool) inside.Service {
	c.t.Helper()
	attached, err := inside.Attach(service, c.router.dialer(isTest))
	c.must(err)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		err = service.Run(ctx)
	}()
	c.t.Cleanup(func() {
		stop()
		<-ended
	})
	select {
	case <-service.Ready():
	case <-ended:
		c.t.Fatalf("the service has failed: %v", err)
	case <-time.After(waitTimeout):
		c.t.Fatalf("the service is not ready after %v", waitTimeout)
	}
	return attached
}

func (c *Client) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// SetCaller sets the identity that the service sees as the sender of the test's subsequent calls and events. By default no
// identity is disclosed.
func (c *Client) SetCaller(who client.Identity) {
	c.router.mu.Lock()
	defer c.router.mu.Unlock()
	c.router.caller = who
}

// SetServiceAttributes sets the attributes of the service's own log-in. A following event reaches the service only if options
// such as eligible_tenant and exclude_tenant admit them. By default those options are ignored.
func (c *Client) SetServiceAttributes(attributes map[string]string) {
	c.router.mu.Lock()
	defer c.router.mu.Unlock()
	c.router.serviceAttributes = map[string]string{}
	maps.Copy(c.router.serviceAttributes, attributes)
}

// SetTerm sets the failover term that subsequent invocations and leases carry: see [client.Lease]. The default is 1.
func (c *Client) SetTerm(term uint64) {
	c.router.mu.Lock()
	defer c.router.mu.Unlock()
	c.router.term = term
}

// SetRealistic turns on two more behaviors of real routers for subsequent calls. Calls beyond their procedure's Concurrency
// are queued. And if a handler returns the router's refusal of a nested call, its caller gets wamp.error.runtime_error.
func (c *Client) SetRealistic(realistic bool) {
	c.router.mu.Lock()
	defer c.router.mu.Unlock()
	c.router.realistic = realistic
}

// StandIn registers handler as a fake callee for a procedure that the service calls. It replaces any earlier stand-in for
// uri. Without a stand-in, such a call fails at once with wamp.error.no_such_procedure.
func (c *Client) StandIn(uri string, handler client.Handler, options ...client.RegisterOptions) {
	c.t.Helper()
	var all []client.Options
	for _, o := range options {
		all = append(all, o.Options())
	}
	_, err := c.driver.Client().Register(c.t.Context(), uri, handler, all...)
	c.must(err)
}

// Call calls a procedure, with the arguments of [client.Client.Call].
func (c *Client) Call(procedure string, args ...any) (*client.Result, error) {
	return c.CallContext(c.t.Context(), procedure, args...)
}

// CallContext is Call with a context, whose end cancels the call.
func (c *Client) CallContext(ctx context.Context, procedure string, args ...any) (*client.Result, error) {
	if err := c.loadOnce(); err != nil {
		return nil, err
	}
	c.service.AwaitChanges(ctx)
	return c.driver.Client().Call(ctx, procedure, args...)
}

// Publish publishes an event, and waits until the service's handlers and loops over Events have processed it.
func (c *Client) Publish(topic string, args ...any) {
	c.t.Helper()
	c.must(c.loadOnce())
	c.service.AwaitChanges(c.t.Context())
	c.must(c.driver.Publish(c.t.Context(), topic, append(slices.Clip(args), client.Options{"acknowledge": true})...))
	c.awaitIdle(c.service)
}

// Published returns the events that the service has published, the oldest first. Their details are the options of PUBLISH.
func (c *Client) Published() []*client.Event {
	c.t.Helper()
	// This round trip ensures that the router has received the service's events.
	c.service.Idle(c.t.Context())
	c.awaitIdle(c.driverInternals)
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.published)
}

func (c *Client) record(e *client.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.published = append(c.published, e)
}

// AwaitReading waits until a job reads topic with Service.Events, and has processed all events since its starting position.
// In tests, every topic has a complete history. A starting position that did not come from this Client causes a gap.
func (c *Client) AwaitReading(topic string) {
	c.t.Helper()
	c.await("no job reads "+topic, func() bool { return c.service.IsReadingTopic(topic) })
	c.awaitIdle(c.service)
}

func (c *Client) awaitIdle(service inside.Service) {
	c.t.Helper()
	c.await("an event is still being handled", func() bool { return service.Idle(c.t.Context()) })
}

func (c *Client) await(failure string, done func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(waitTimeout); !done(); time.Sleep(pollInterval) {
		if time.Now().After(deadline) {
			c.t.Fatalf("%s after %v", failure, waitTimeout)
		}
	}
}

// Jobs controls the jobs that [Client.StartJobs] has started, which share one lease.
type Jobs struct {
	finish, lose context.CancelFunc
	returned     chan struct{}
	err          error
	// reported is true once Finish or Lose has been called, so that the test's cleanup does not report err again.
	reported bool
}

// StartJobs runs each job of the service once, with a lease that lasts until Finish, Lose or the end of the test. If the
// test calls neither Finish nor Lose, a job's error fails the test.
func (c *Client) StartJobs() *Jobs {
	c.t.Helper()
	c.must(c.loadOnce())
	term := c.router.currentTerm()
	valid, lose := context.WithCancel(context.Background())
	wanted, finish := context.WithCancel(valid)
	jobs := &Jobs{finish: finish, lose: lose, returned: make(chan struct{})}
	go func() {
		defer close(jobs.returned)
		jobs.err = c.service.RunJobs(wanted, valid, term)
	}()
	c.t.Cleanup(func() {
		reported := jobs.reported
		if err := jobs.Lose(); err != nil && !reported {
			c.t.Errorf("a job has failed: %v", err)
		}
	})
	return jobs
}

// Finish asks the jobs to return, as a planned handover does. It waits for them, and returns their errors.
func (j *Jobs) Finish() error {
	defer j.lose()
	j.finish()
	j.reported = true
	select {
	case <-j.returned:
		return j.err
	case <-time.After(waitTimeout):
		return errors.New("a job has not returned although its context has ended")
	}
}

// Lose is like Finish, but simulates the loss of the lease: the lease's context ends too.
func (j *Jobs) Lose() error {
	j.lose()
	return j.Finish()
}
