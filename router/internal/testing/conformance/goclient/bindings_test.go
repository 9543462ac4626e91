package goclient_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// networkDelay is the network delay in the tests of this file. It lets a context end before an answer arrives.
const networkDelay = 2 * time.Millisecond

var sharedProcedure = client.Options{"invoke": "roundrobin"}

// binding is a registration or subscription that a program has asked for.
type binding struct {
	name      int
	uri       string
	procedure bool
	events    atomic.Int32
	// end unregisters or unsubscribes. It is nil while the binding is not established.
	end func(context.Context) error
}

// bindingFixture simulates a program that registers and subscribes while it runs. The observer's router never stops.
type bindingFixture struct {
	*routertest.Cluster
	t        *testing.T
	client   *client.Client
	observer *client.Client
	all      []*binding
}

var heldURIs = []string{"com.example.a", "com.example.b"}

func withBindingFixture(t *testing.T, seed uint64, test func(*bindingFixture)) {
	routertest.Run(t, routertest.Config{Replicas: 3, Seed: seed}, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(networkDelay, 0)
		cfg := virtual(c, 0, 1)
		cfg.MaxBackoff = 100 * time.Millisecond
		h := &bindingFixture{Cluster: c, t: t, client: dial(t, cfg), observer: dial(t, virtual(c, 2))}
		register(t, h.observer, "com.example.slow", takes(time.Second))
		test(h)
	})
}

func (h *bindingFixture) add(procedure bool, uri string) *binding {
	one := &binding{name: len(h.all), uri: uri, procedure: procedure}
	h.all = append(h.all, one)
	return one
}

// begin registers or subscribes with a context that ends after limit.
func (h *bindingFixture) begin(one *binding, limit time.Duration) {
	ctx, cancel := context.WithTimeout(h.t.Context(), limit)
	defer cancel()
	var err error
	if one.procedure {
		var r *client.Registration
		answer := func(context.Context, *client.Invocation) (any, error) { return one.name, nil }
		r, err = h.client.Register(ctx, one.uri, answer, sharedProcedure)
		one.end = r.Unregister
	} else {
		var sub *client.Subscription
		sub, err = h.client.Subscribe(ctx, one.uri, func(*client.Event) { one.events.Add(1) })
		one.end = sub.Unsubscribe
	}
	if err != nil {
		one.end = nil
	}
	if err != nil && limit == patience {
		h.t.Errorf("establishing binding %d: %v", one.name, err)
	}
}

// end unregisters or unsubscribes with a context that ends after limit.
func (h *bindingFixture) end(one *binding, limit time.Duration) {
	if one.end == nil {
		return
	}
	ctx, cancel := context.WithTimeout(h.t.Context(), limit)
	defer cancel()
	if err := one.end(ctx); err != nil && limit == patience {
		h.t.Errorf("ending binding %d: %v", one.name, err)
	}
	one.end = nil
}

// router returns the index of the router to which the client is connected.
func (h *bindingFixture) router() int {
	if strings.Contains(h.client.Session().Address, h.Address(0)) {
		return 0
	}
	return 1
}

// check verifies that the program's registrations and subscriptions work, and that the routers list no others.
func (h *bindingFixture) check() {
	h.t.Helper()
	time.Sleep(time.Second)
	if _, err := h.client.Call(within(h.t), "wamp.session.count"); err != nil {
		h.t.Fatalf("the client cannot call: %v", err)
	}
	for _, uri := range heldURIs {
		publish(h.t, h.observer, uri, 1)
		time.Sleep(20 * networkDelay)
		var newest *binding
		subscribed := false
		for _, one := range h.all {
			held := one.uri == uri && one.end != nil
			want := int32(0)
			if held && one.procedure {
				newest = one
			} else if held {
				subscribed = true
				want = 1
			}
			if got := one.events.Swap(0); got != want {
				h.t.Fatalf("subscription %d got %d events of %s, want %d", one.name, got, uri, want)
			}
		}
		h.expectListed("subscription", uri, subscribed)
		h.expectListed("registration", uri, newest != nil)
		if newest != nil {
			if got := h.ask(uri); got != int64(newest.name) {
				h.t.Fatalf("registration %v answered %s, want %d", got, uri, newest.name)
			}
		}
	}
}

func (h *bindingFixture) ask(procedure string, args ...any) (answer any) {
	h.t.Helper()
	result, err := h.observer.Call(within(h.t), procedure, args...)
	if err == nil {
		err = result.Decode(&answer)
	}
	if err != nil {
		h.t.Fatalf("calling %s: %v", procedure, err)
	}
	return answer
}

func (h *bindingFixture) expectListed(kind, uri string, want bool) {
	h.t.Helper()
	if listed := h.ask("wamp."+kind+".lookup", uri) != nil; listed != want {
		h.t.Fatalf("the routers have a %s of %s: %v, want %v", kind, uri, listed, want)
	}
}

func TestBindingsThatShareAnID(t *testing.T) {
	t.Parallel()
	for name, scenario := range map[string]func(h *bindingFixture, first, second *binding){
		"the second binding times out": func(h *bindingFixture, first, second *binding) {
			h.begin(first, patience)
			h.begin(second, networkDelay)
		},
		"the first binding times out": func(h *bindingFixture, first, second *binding) {
			h.begin(first, networkDelay)
			h.begin(second, patience)
		},
		"the first binding ends": func(h *bindingFixture, first, second *binding) {
			h.begin(first, patience)
			h.begin(second, patience)
			h.end(first, patience)
		},
		"the second binding ends": func(h *bindingFixture, first, second *binding) {
			h.begin(first, patience)
			h.begin(second, patience)
			h.end(second, patience)
		},
		"the context has ended": func(h *bindingFixture, first, _ *binding) {
			for range 20 {
				h.begin(first, patience)
				h.end(first, 0)
			}
		},
		"the context has ended during a restore": func(h *bindingFixture, first, _ *binding) {
			h.begin(first, patience)
			h.Kill(0)
			for !strings.Contains(h.client.Session().Address, h.Address(1)) {
				time.Sleep(networkDelay / 2)
			}
			synctest.Wait()
			h.end(first, 0)
			h.Start(0)
			h.Settle()
		},
	} {
		for kind, procedure := range map[string]bool{"registration": true, "subscription": false} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				withBindingFixture(t, 1, func(h *bindingFixture) {
					scenario(h, h.add(procedure, heldURIs[0]), h.add(procedure, heldURIs[0]))
					h.check()
				})
			})
		}
	}
}

// lateConn reports a message that contains marker before the client reads it.
type lateConn struct {
	net.Conn
	marker string
	coming chan<- bool
}

func (c lateConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if bytes.Contains(b[:n], []byte(c.marker)) {
		c.coming <- true
		time.Sleep(networkDelay)
	}
	return n, err
}

func TestShutdownAfterARevocationWaitsForHandlers(t *testing.T) {
	for name, delay := range map[string]time.Duration{"known": 2 * networkDelay, "crossing": 0} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 1}, func(t *testing.T, c *routertest.Cluster) {
				coming := make(chan bool, 1)
				cfg := virtual(c, 0)
				cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
					conn, err := c.NetDial(ctx, network, address)
					return lateConn{conn, "\xacregistration", coming}, err // The marker is the MessagePack key that identifies a revocation.
				}
				callee := dial(t, cfg)
				register(t, callee, "com.example.echo", echo)
				register(t, callee, "com.example.work", takes(2*time.Second))
				caller := c.Join(0)
				answer := caller.StartCall("com.example.work")
				time.Sleep(time.Second)
				force := wamp.MustDict(wamp.JSON, map[string]any{"force_reregister": true})
				c.Join(0).Start(&wamp.Message{Type: wamp.Register, URI: "com.example.echo", Dict: force})
				receive(t, coming)
				time.Sleep(delay)
				if err := callee.Shutdown(t.Context()); err != nil {
					t.Error(err)
				}
				if _, err := caller.Await(answer); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestUnregisterThatCrossesGoodbye(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		coming := make(chan bool, 2)
		cfg := virtual(c, 0, 1)
		cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := c.NetDial(ctx, network, address)
			return lateConn{conn, wamp.CloseSystemShutdown, coming}, err
		}
		callee := dial(t, cfg)
		r := register(t, callee, "com.example.echo", echo)
		call := func() {
			if _, err := callee.Call(within(t), "wamp.session.count"); err != nil {
				t.Error(err)
			}
		}
		var calls sync.WaitGroup
		for range 20 { // These calls fill the client's pool of reusable waiters.
			calls.Go(call)
		}
		calls.Wait()
		drained := c.Drain(0)
		receive(t, coming)
		if err := r.Unregister(t.Context()); err != nil {
			t.Error(err)
		}
		<-drained
		call()
	})
}

// runRound begins and ends bindings at overlapping times, while the client's router may stop.
func (h *bindingFixture) runRound(random *rand.Rand) {
	var steps sync.WaitGroup
	router := h.router()
	switch oneOf(random, "none", "none", "kill", "stop", "move") {
	case "kill":
		h.Kill(router)
		steps.Go(func() { h.Start(router) })
	case "move":
		h.client.Go(h.t.Context(), func(*client.Result, error) {}, "com.example.slow")
		fallthrough
	case "stop":
		steps.Go(func() { h.Restart(router) })
	}
	limit := func() time.Duration { return oneOf(random, 0, networkDelay, 3*networkDelay, patience, patience) }
	moment := func() time.Duration { return time.Duration(1+random.IntN(20)) * networkDelay / 4 }
	for _, one := range h.all {
		if one.end != nil && random.IntN(4) > 0 {
			after := 5 * moment()
			endLimit := limit()
			steps.Go(func() {
				time.Sleep(after)
				h.end(one, endLimit)
			})
		}
	}
	for range 12 {
		time.Sleep(moment())
		one := h.add(oneOf(random, true, false), oneOf(random, heldURIs...))
		beginLimit := limit()
		endLimit := limit()
		life := oneOf(random, 0, moment(), -1)
		steps.Go(func() {
			h.begin(one, beginLimit)
			if life >= 0 {
				time.Sleep(life)
				h.end(one, endLimit)
			}
		})
	}
	steps.Wait()
	h.Settle()
}

func TestWhatAProgramHoldsWorks(t *testing.T) {
	t.Parallel()
	for _, seed := range testrun.Seeds(t, 2, 5, 100) {
		withBindingFixture(t, seed, func(h *bindingFixture) {
			testrun.ReplayOnFailure(h.t, seed)
			random := rand.New(rand.NewPCG(seed, 0))
			for range 8 {
				h.runRound(random)
				h.check()
			}
		})
	}
}

// A refused request returns its error without a call of OnError. This also holds right after Dial, when the setup of the first
// session requests the same binding.
func TestRefusalIsReportedOnlyToTheRequest(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 1}, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(networkDelay, 0)
		cfg := virtual(c, 0)
		cfg.OnError = func(err error) { t.Errorf("OnError was called with %v, want no call", err) }
		for range 20 {
			subscriber := dial(t, cfg)
			_, err := subscriber.Subscribe(t.Context(), "com..invalid", func(*client.Event) {})
			if err == nil {
				t.Error("an invalid topic was accepted")
			}
			synctest.Wait()
			subscriber.Close()
		}
	})
}
