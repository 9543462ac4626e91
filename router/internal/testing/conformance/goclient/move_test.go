package goclient_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const quote = "com.example.quote"

// recorder records numbers in the order of their arrival.
type recorder struct {
	mu      sync.Mutex
	numbers []int
}

func (r *recorder) add(m *client.Message) {
	var n int
	_ = m.Decode(&n) // A decoding error records 0, which the test's comparison detects.
	r.mu.Lock()
	defer r.mu.Unlock()
	r.numbers = append(r.numbers, n)
}

func (r *recorder) all() []int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.numbers)
}

// serveQuotes registers a procedure whose calls take 5 s.
func serveQuotes(t *testing.T, c *routertest.Cluster, router int) {
	register(t, dial(t, virtual(c, router)), quote, func(context.Context, *client.Invocation) (any, error) {
		time.Sleep(5 * time.Second)
		return nil, nil
	})
}

// callWhileStopping makes a call every 200 ms, for longer than the drainTimeout of router 0, which stops meanwhile. None of the
// calls may fail. It returns how long the router took to stop.
func callWhileStopping(t *testing.T, c *routertest.Cluster, caller *client.Client) (took time.Duration) {
	var open sync.WaitGroup
	for i := range 125 {
		if i == 10 {
			began := time.Now()
			stopped := c.Drain(0)
			open.Go(func() {
				<-stopped
				took = time.Since(began)
			})
		}
		open.Add(1)
		caller.Go(t.Context(), func(_ *client.Result, err error) {
			defer open.Done()
			if err != nil {
				t.Errorf("call %d: unexpected error: %v", i, err)
			}
		}, quote)
		time.Sleep(200 * time.Millisecond)
	}
	open.Wait()
	return took
}

func TestBusyCallerLeavesAStoppingRouter(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		serveQuotes(t, c, 2)
		if took := callWhileStopping(t, c, dial(t, virtual(c, 0, 1))); took > 8*time.Second {
			t.Errorf("the router stopped after %v, long after the last call that it had begun", took)
		}
	})
}

// A move keeps the order of a client's calls and events. They alternate every millisecond, and the link from the old router is
// slow during the move.
func TestMoveKeepsTheOrder(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for seed, policy := range []string{"single", "roundrobin"} {
		routertest.Run(t, routertest.Config{Replicas: 4, Seed: uint64(seed)}, func(t *testing.T, c *routertest.Cluster) {
			serveQuotes(t, c, 2)
			receiver := c.Join(2)
			const messages = 1200
			arrived := make(chan *wamptest.Message, messages)
			note := func(m *wamptest.Message) { arrived <- m }
			_, registerErr := receiver.Register("com.example.note", map[string]any{"invoke": policy}, note)
			_, subscribeErr := receiver.Subscribe("com.example.noted", note)
			if err := errors.Join(registerErr, subscribeErr); err != nil {
				t.Fatal(err)
			}
			caller := dial(t, virtual(c, 0, 1))
			var own recorder
			if _, err := caller.Subscribe(t.Context(), "com.example.noted", func(e *client.Event) { own.add(&e.Message) }); err != nil {
				t.Fatal(err)
			}
			ignore := func(*client.Result, error) {}
			caller.Go(t.Context(), ignore, quote)
			first := caller.Session().ID
			stopped := c.Drain(0)
			time.Sleep(time.Second)
			time.AfterFunc(150*time.Millisecond, func() { c.Net.Cut(c.IP(0), c.IP(2)) })
			time.AfterFunc(350*time.Millisecond, c.Net.Heal)
			for n := 0; n < messages; n += 2 {
				caller.Go(t.Context(), ignore, "com.example.note", n)
				if err := caller.Publish(t.Context(), "com.example.noted", n+1, client.Options{"acknowledge": false}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Millisecond)
			}
			if caller.Session().ID == first {
				t.Fatal("the caller has not moved")
			}
			last := map[wamp.MessageType]int64{wamp.Invocation: -2, wamp.Event: -1}
			for range messages {
				m := receive(t, arrived)
				args := m.Args
				if last[m.Type] += 2; args[0] != last[m.Type] {
					t.Fatalf("policy %s: got %v with the arguments %v, want number %d", policy, m.Type, args, last[m.Type])
				}
			}
			if got := own.all(); len(got) > 0 {
				t.Errorf("the publisher got its own events %v", got)
			}
			<-stopped
		})
	}
}

func TestMoveEndsTheSessionForOthers(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		serveQuotes(t, c, 2)
		observer := dial(t, virtual(c, 2))
		states := make(chan string, 10)
		note := func(e *client.Event) { states <- e.Args()[0].(string) }
		if _, err := observer.Subscribe(t.Context(), "com.example.state", note); err != nil {
			t.Fatal(err)
		}
		sessions := make(chan client.Session, 10)
		cfg := virtual(c, 0, 1)
		cfg.OnConnect = func(_ context.Context, s *client.Setup) { sessions <- s.Session }
		device := dial(t, cfg)
		var news recorder
		if _, err := device.Subscribe(t.Context(), "com.example.news", func(e *client.Event) { news.add(&e.Message) }); err != nil {
			t.Fatal(err)
		}
		old := receive(t, sessions)
		if _, err := device.Call(t.Context(), "wamp.session.add_testament", "com.example.state", []any{"offline"}, map[string]any{}); err != nil {
			t.Fatal(err)
		}
		answered := make(chan error, 1)
		device.Go(t.Context(), func(_ *client.Result, err error) { answered <- err }, quote)
		stopped := c.Drain(0)

		receive(t, sessions)
		if err := errors.Join(device.Publish(t.Context(), "com.example.state", "online"), observer.Publish(t.Context(), "com.example.news", 1)); err != nil {
			t.Fatal(err)
		}
		expectEvents(t, states, "offline", "online")
		if _, err := observer.Call(t.Context(), "wamp.session.get", old.ID); err == nil || len(answered) > 0 {
			t.Errorf("the old session is listed, or its call has ended early: %v", err)
		}
		if err := receive(t, answered); err != nil {
			t.Error(err)
		}
		<-stopped
		if got := news.all(); len(states) > 0 || !slices.Equal(got, []int{1}) {
			t.Errorf("got %d further states and the news %v, want 0 and [1]", len(states), got)
		}
	})
}

func TestMovingInstanceKeepsItsPlace(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		serveQuotes(t, c, 2)
		events := make(chan string, 10)
		var active *client.Service
		for _, name := range []string{"two", "one"} {
			active = client.NewService(func(cfg *client.Config) {
				*cfg = virtual(c, 2)
				if name == "one" {
					*cfg = virtual(c, 0, 1)
				}
				cfg.Instance = name
			})
			active.Procedure("com.billing.name", func(context.Context, *client.Invocation) (any, error) { return name, nil })
			active.Job(reportingJob(name, events))
			startService(t, active)
		}
		observer := dial(t, virtual(c, 2))
		expectEvents(t, events, "two begins")
		if _, err := observer.Call(t.Context(), "wamp.registration.switchover", "com.billing.name"); err != nil {
			t.Fatal(err)
		}
		expectEvents(t, events, "two ends", "one begins")

		var probes sync.WaitGroup
		probes.Go(func() {
			for range 100 {
				result, err := observer.Call(t.Context(), "com.billing.name", client.CallOptions{Timeout: time.Second})
				if err != nil || result.Args()[0] != "one" {
					t.Errorf("a call has failed or gone to the standby: %v", err)
					return
				}
				time.Sleep(100 * time.Millisecond)
			}
		})
		callWhileStopping(t, c, active.Client())
		probes.Wait()
		expectEvents(t, events, "one ends", "one begins")
		var state struct{ Instance, Cause string }
		result, err := observer.Call(t.Context(), "wamp.registration.get_active", "com.billing.name")
		if err != nil || result.Decode(&state) != nil || state.Instance != "one" || state.Cause != "Returned" {
			t.Errorf("get_active returned %+v, %v, want instance one with cause Returned", state, err)
		}
	})
}

func TestCallerWithoutAnotherRouterIsServedOn(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		callee := dial(t, virtual(c, 1))
		register(t, callee, "com.example.echo", echo)
		register(t, callee, "com.example.watch", func(ctx context.Context, call *client.Invocation) (any, error) {
			err := call.Progress(ctx, 1)
			<-ctx.Done()
			return nil, err
		})
		cfg := virtual(c, 0)
		cfg.OnError = func(error) {}
		caller := dial(t, cfg)
		var stream sync.WaitGroup
		defer stream.Wait()
		stream.Go(func() { _, _ = caller.Call(t.Context(), "com.example.watch", client.Progress(func(*client.Result) {})) })
		time.Sleep(5 * time.Second)
		stopped := c.Drain(0)
		for range 15 {
			if _, err := caller.Call(t.Context(), "com.example.echo", client.CallOptions{Timeout: time.Second}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		<-stopped
	})
}

const realmWithAnn = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  roles: [{name: user, permissions: [{uri: com., match: prefix, allow: [call, register]}]}]
  anonymous: {role: user}
  principals: [{authid: ann, role: user, ticket: {secretRef: {name: tickets, key: ann}}}]
---
apiVersion: v1
kind: Secret
metadata: {name: tickets}
stringData: {ann: secret}
`

var oneSessionEach = routertest.Config{Replicas: 3, Documents: realmWithAnn, Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
	c.Limits.SessionsPerPrincipal = new(int32(1))
}}

func TestSuccessorIsNotCounted(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, oneSessionEach, func(t *testing.T, c *routertest.Cluster) {
		serveQuotes(t, c, 2)
		cfg := virtual(c, 0, 1)
		cfg.Login = client.Ticket("ann", "secret")
		callWhileStopping(t, c, dial(t, cfg))
	})
}

func TestOnlyOneSuccessorOfAStoppingRouterIsNotCounted(t *testing.T) {
	routertest.Run(t, oneSessionEach, func(t *testing.T, c *routertest.Cluster) {
		serveQuotes(t, c, 2)
		cfg := virtual(c, 0)
		cfg.Login = client.Ticket("ann", "secret")
		cfg.OnError = func(error) {}
		old := dial(t, cfg)
		old.Go(t.Context(), func(*client.Result, error) {}, quote)
		expect := func(what string, router int, predecessor uint64, want string) {
			t.Helper()
			time.Sleep(500 * time.Millisecond)
			login := wamptest.WithTicket("ann", "secret")
			login.Extra = map[string]any{"succeeds": predecessor}
			if _, err := wamptest.LogIn(t, c.Dial(router, wamp.JSON), routertest.Realm, login); wamptest.URI(err) != want {
				t.Errorf("%s: the login returned error %v, want %q", what, err, want)
			}
		}
		id := old.Session().ID
		expect("a router that does not stop", 1, id, wamp.ErrNotAuthorized)
		stopped := c.Drain(0)
		expect("another session", 1, id+1, wamp.ErrNotAuthorized)
		expect("the successor", 1, id, "")
		expect("a second one at the same router", 1, id, wamp.ErrNotAuthorized)
		expect("a second one at another router", 2, id, wamp.ErrNotAuthorized)
		<-stopped
	})
}

func TestURLAsksForNoGoodbye(t *testing.T) {
	for query, wantsGoodbye := range map[string]bool{"": true, "?goodbye=true": true, "?goodbye=false": false, "?instance=a&goodbye=false": false} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			conn := c.DialFrom(c.ClientHost("10.9.0.1"), "ws://"+c.Address(0)+"/ws"+query, wamp.JSON)
			details := wamp.MustDict(wamp.JSON, map[string]any{"agent": "own/1.0", "roles": map[string]any{"caller": map[string]any{}}})
			if err := conn.Send(&wamp.Message{Type: wamp.Hello, URI: routertest.Realm, Dict: details}); err != nil {
				t.Fatal(err)
			}
			wamptest.Read(t, conn)
			stopped := c.Drain(0)
			frame, err := conn.ReadMessage()
			end, closed := errors.AsType[*transport.CloseError](err)
			if wantsGoodbye && err != nil || !wantsGoodbye && (!closed || end.Code != transport.CloseGoingAway) {
				t.Errorf("with the query %q, the client read %s, %v, want GOODBYE (%t) or else a going-away close", query, frame, err, wantsGoodbye)
			}
			<-stopped
		})
	}
}
