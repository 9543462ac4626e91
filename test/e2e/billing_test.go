package e2e

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

const (
	// billingPrefix covers the procedures of the WampService billing.
	billingPrefix = load.Realm + ".billing."
	chargeURI     = billingPrefix + "charge"
	// chargePause is a caller's pause between an answer and its next call.
	chargePause = 10 * time.Millisecond
)

// billing runs instances and callers of the WampService billing, with the Go client and its default settings.
type billing struct {
	// end stops the callers after their open calls, and closes all clients.
	end func()
	// procedure is the URI that is served and called, and callee and caller configure the clients. Another procedure or
	// realm has to be set before the first client starts.
	procedure      string
	callee, caller client.Config

	stop    chan struct{}
	callers sync.WaitGroup
	clients []*client.Client

	mu sync.Mutex
	// first and last are when each instance began its first and its latest call.
	first, last map[string]time.Time
	calls       int
	failures    []error
}

func newBilling(t *testing.T) *billing {
	b := &billing{
		procedure: chargeURI,
		callee:    client.Config{Realm: load.Realm},
		caller:    client.Config{Realm: load.Realm},
		stop:      make(chan struct{}),
		first:     map[string]time.Time{},
		last:      map[string]time.Time{},
	}
	b.end = sync.OnceFunc(func() {
		close(b.stop)
		b.callers.Wait()
		for _, c := range b.clients {
			c.Close()
		}
	})
	t.Cleanup(b.end)
	return b
}

func (b *billing) dial(t *testing.T, ctx context.Context, config client.Config, url, instance string) *client.Client {
	t.Helper()
	config.Addresses = []string{url}
	config.Instance = instance
	c, err := client.Dial(ctx, config)
	must.Succeed(t, err)
	b.clients = append(b.clients, c)
	return c
}

// serve starts an instance that connects to url.
func (b *billing) serve(t *testing.T, ctx context.Context, url, instance string) {
	t.Helper()
	charge := func(context.Context, *client.Invocation) (any, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.last[instance] = time.Now()
		if b.first[instance].IsZero() {
			b.first[instance] = b.last[instance]
		}
		return instance, nil
	}
	_, err := b.dial(t, ctx, b.callee, url, instance).Register(ctx, b.procedure, charge, client.Options{"invoke": "first"})
	must.Succeed(t, err)
}

// call starts a caller that connects to url, and gives each call the time timeout.
func (b *billing) call(t *testing.T, ctx context.Context, url string, timeout time.Duration) {
	t.Helper()
	caller := b.dial(t, ctx, b.caller, url, "")
	b.callers.Go(func() {
		for {
			select {
			case <-b.stop:
				return
			case <-time.After(chargePause):
			}
			bounded, cancel := context.WithTimeout(ctx, timeout)
			_, err := caller.Call(bounded, b.procedure)
			cancel()
			b.mu.Lock()
			b.calls++
			if err != nil {
				b.failures = append(b.failures, fmt.Errorf("at %s: %w", time.Now().Format("15:04:05.000"), err))
			}
			b.mu.Unlock()
		}
	})
}

// hasRun returns a check for eventually, which holds once the instance has got a call.
func (b *billing) hasRun(instance string) func() (bool, string) {
	return func() (bool, string) {
		b.mu.Lock()
		defer b.mu.Unlock()
		return !b.first[instance].IsZero(), fmt.Sprintf("%d calls, of which %d failed", b.calls, len(b.failures))
	}
}

// billingTraffic runs two instances and two callers of billing through the Service. end stops them, and records the number
// of failed calls as the given figure.
func (s *testCluster) billingTraffic(t *testing.T, ctx context.Context) (end func(figure string)) {
	t.Helper()
	url := "ws://" + s.service(t, ctx) + "/ws"
	b := newBilling(t)
	b.serve(t, ctx, url, "billing-a")
	b.serve(t, ctx, url, "billing-b")
	b.call(t, ctx, url, 30*time.Second)
	b.call(t, ctx, url, 30*time.Second)
	return func(figure string) {
		t.Helper()
		s.endBilling(t, b, figure)
	}
}

// endBilling stops the clients of b, and records the number of failed calls as the given figure.
func (s *testCluster) endBilling(t *testing.T, b *billing, figure string) {
	t.Helper()
	b.end()
	s.Say("%d calls of %s, of which %d failed", b.calls, b.procedure, len(b.failures))
	for _, err := range b.failures {
		t.Logf("%s failed %v", b.procedure, err)
	}
	s.record(t, figure, float64(len(b.failures)))
	if b.calls < trafficLeast/2 {
		t.Errorf("there were only %d calls of %s, want %d or more", b.calls, b.procedure, trafficLeast/2)
	}
}

// oneInstanceStaysActive cuts off the node of the active instance's router. Clients still reach that router, so its caller
// would go on getting answers if both sides served.
func oneInstanceStaysActive(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("The node of the active instance's router is cut off")
	there, here := s.spread(t, ctx, 1)
	routers := s.routersByPodIP(t, ctx, load.Realm)
	b := newBilling(t)
	b.serve(t, ctx, routers.URL(there[0]), "cut-off")
	b.call(t, ctx, routers.URL(there[0]), time.Second)
	s.eventually(t, ctx, time.Minute, "a call at the active instance", b.hasRun("cut-off"))
	b.serve(t, ctx, routers.URL(here[0]), "standby")
	b.call(t, ctx, routers.URL(here[1]), time.Second)

	repair := s.cutPodNetwork(t, ctx, secondNode, 8080)
	s.eventually(t, ctx, time.Minute, "a call at the standby", b.hasRun("standby"))
	sleep(ctx, 2*time.Second)
	b.end()
	if overlap := b.last["cut-off"].Sub(b.first["standby"]); overlap > 0 {
		t.Errorf("the instance that was cut off began a call %s after the standby's first", overlap)
	} else {
		s.Good("the standby began %s after the last call of the instance that was cut off", -overlap.Round(time.Millisecond))
	}
	repair()
	s.awaitHealthy(t, ctx, 3, time.Minute)
}
