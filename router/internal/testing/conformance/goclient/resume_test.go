package goclient_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

var ordersWithHistory = routertest.Config{Documents: routertest.OpenRealm + "  eventHistory: [{uri: com.orders, limit: 100}]\n"}

// flakyLink connects one client to a virtual cluster, and can take it offline.
type flakyLink struct {
	cluster *routertest.Cluster
	down    atomic.Bool
	conn    atomic.Pointer[net.Conn]
}

func (l *flakyLink) config() client.Config {
	cfg := virtual(l.cluster, 0)
	cfg.MaxBackoff = time.Second
	cfg.OnError = func(error) {}
	cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if l.down.Load() {
			return refuseConnection(ctx, address)
		}
		conn, err := l.cluster.NetDial(ctx, network, address)
		l.conn.Store(&conn)
		return conn, err
	}
	return cfg
}

// interrupt runs meanwhile while the client is offline, and returns when the client is back.
func (l *flakyLink) interrupt(meanwhile func()) {
	time.Sleep(time.Second)
	l.down.Store(true)
	_ = (*l.conn.Load()).Close()
	time.Sleep(time.Second)
	meanwhile()
	l.down.Store(false)
	time.Sleep(10 * time.Second)
}

// inbox collects the first arguments of events.
type inbox chan string

func (r inbox) handle(e *client.Event) { r <- fmt.Sprint(e.Args()...) }

func (r inbox) expect(t *testing.T, name, want string) {
	t.Helper()
	time.Sleep(time.Second)
	var got []string
	for len(r) > 0 {
		got = append(got, <-r)
	}
	if strings.Join(got, " ") != want {
		t.Errorf("%s got %q, want %q", name, got, want)
	}
}

func TestSubscriptionsResumeByDefault(t *testing.T) {
	logged := captureLog(t)
	routertest.Run(t, ordersWithHistory, func(t *testing.T, c *routertest.Cluster) {
		publisher := dial(t, virtual(c, 0))
		link := &flakyLink{cluster: c}
		subscriber := dial(t, link.config())
		first := make(inbox, 10)
		second := make(inbox, 10)
		leaving := must.Value(subscriber.Subscribe(t.Context(), "com.orders", first.handle))
		publish(t, publisher, "com.orders", "a")
		first.expect(t, "the first handler", "a")
		must.Value(subscriber.Subscribe(t.Context(), "com.orders", second.handle))

		link.interrupt(func() { publish(t, publisher, "com.orders", "b") })
		publish(t, subscriber, "com.orders", "own")
		publish(t, publisher, "com.orders", "c")
		first.expect(t, "the first handler", "b c")
		second.expect(t, "the second handler", "b c")

		link.interrupt(func() {
			must.Succeed(t, leaving.Unsubscribe(t.Context()))
			publish(t, publisher, "com.orders", "d")
		})
		first.expect(t, "the handler that has left", "")
		second.expect(t, "the second handler", "d")
		if log := logged(); log != "" {
			t.Errorf("the log has %q, want nothing", log)
		}
	})
}

func TestSubscribeContinuesFromASavedPosition(t *testing.T) {
	t.Parallel()
	routertest.Run(t, ordersWithHistory, func(t *testing.T, c *routertest.Cluster) {
		publisher := dial(t, virtual(c, 0))
		events := make(inbox, 10)
		var saved atomic.Value
		saved.Store("")
		subscribe := func(subscriber *client.Client) {
			must.Value(subscriber.Subscribe(t.Context(), "com.orders", func(e *client.Event) {
				saved.Store(fmt.Sprint(e.Details()["_position"]))
				if notice, isNotice := e.Details()["_notice"].(string); isNotice {
					events <- notice
				} else {
					events.handle(e)
				}
			}, client.Options{"_position": saved.Load()}))
		}
		first := dial(t, virtual(c, 0))
		subscribe(first)
		publish(t, publisher, "com.orders", "a")
		events.expect(t, "the first client", "start a")
		first.Close()

		publish(t, publisher, "com.orders", "b")
		link := &flakyLink{cluster: c}
		second := dial(t, link.config())
		subscribe(second)
		events.expect(t, "the second client", "start b")
		link.interrupt(func() { publish(t, publisher, "com.orders", "c") })
		events.expect(t, "the second client after a reconnect", "start c")

		if _, err := second.Subscribe(t.Context(), "com.orders", events.handle, client.Options{"_position": ""}); err == nil {
			t.Error("a second position for the topic was accepted, and cannot take effect")
		}
	})
}

func TestSubscribeGetsTheRetainedEventInEachSession(t *testing.T) {
	t.Parallel()
	routertest.Run(t, ordersWithHistory, func(t *testing.T, c *routertest.Cluster) {
		publisher := dial(t, virtual(c, 0))
		retain := func(state string) {
			must.Succeed(t, publisher.Publish(t.Context(), "com.orders", state, client.PublishOptions{Retain: true}))
		}
		retain("a")
		options := client.SubscribeOptions{GetRetained: true}.Options()
		subscriberLink := &flakyLink{cluster: c}
		subscriber := make(inbox, 10)
		must.Value(dial(t, subscriberLink.config()).Subscribe(t.Context(), "com.orders", subscriber.handle, options))
		followerLink := &flakyLink{cluster: c}
		follower := make(inbox, 10)
		must.Value(dial(t, followerLink.config()).Follow(t.Context(), "com.orders", follower.handle, func() {}, options))

		subscriberLink.interrupt(func() {})
		followerLink.interrupt(func() {})
		subscriber.expect(t, "the subscriber", "a a")
		follower.expect(t, "the follower", "a")
		subscriberLink.interrupt(func() {
			retain("b")
			retain("c")
		})
		subscriber.expect(t, "the subscriber that has missed events", "b c")
		subscriberLink.interrupt(func() {})
		subscriber.expect(t, "the subscriber that has missed none", "c")
	})
}

func TestGapIsLoggedUnlessTheSubscriptionSkipsMissedEvents(t *testing.T) {
	logged := captureLog(t)
	routertest.Run(t, ordersWithHistory, func(t *testing.T, c *routertest.Cluster) {
		publisher := dial(t, virtual(c, 0))
		link := &flakyLink{cluster: c}
		subscriber := dial(t, link.config())
		events := make(inbox, 10)
		must.Value(subscriber.Subscribe(t.Context(), "com.orders", events.handle, client.SubscribeOptions{NoResume: true}.Options()))
		link.interrupt(func() { publish(t, publisher, "com.orders", "missed") })
		publish(t, publisher, "com.orders", "live")
		events.expect(t, "the handler with NoResume", "live")
		if log := logged(); log != "" {
			t.Errorf("the log has %q, want nothing", log)
		}

		for _, topic := range []string{"com.news.1", "com.news.2"} {
			must.Value(subscriber.Subscribe(t.Context(), topic, events.handle))
		}
		link.interrupt(func() {})
		if log := logged(); strings.Count(log, "events may be missing") != 1 || !strings.Contains(log, "com.news.") {
			t.Errorf("the log has %q, want one line about a gap in com.news", log)
		}
	})
}

func TestOnConnectReplacesItsEarlierHandlers(t *testing.T) {
	t.Parallel()
	for _, dynamic := range []bool{false, true} {
		routertest.Run(t, ordersWithHistory, func(t *testing.T, c *routertest.Cluster) {
			link := &flakyLink{cluster: c}
			events := make(inbox, 20)
			var service *client.Service
			var runs atomic.Int32
			onConnect := func(ctx context.Context, setup *client.Setup) {
				run := fmt.Sprint(runs.Add(1))
				handler := func(e *client.Event) { events <- fmt.Sprint(e.Args()[0], "@", run) }
				// The options of com.changing differ from run to run.
				for uri, options := range map[string]client.RegisterOptions{"com.same": {}, "com.changing": {Concurrency: int(runs.Load())}} {
					if dynamic {
						must.Value(setup.Register(uri, answering(run), options))
					} else {
						must.Value(service.Client().Register(ctx, uri, answering(run), options.Options()))
					}
				}
				for range 2 {
					if dynamic {
						must.Value(setup.Subscribe("com.orders", handler))
					} else {
						must.Value(service.Client().Subscribe(ctx, "com.orders", handler))
					}
				}
			}
			service = client.NewService(func(cfg *client.Config) {
				*cfg = link.config()
				cfg.OnConnect = onConnect
			})
			startService(t, service)
			other := dial(t, virtual(c, 0))
			link.interrupt(func() {})
			link.interrupt(func() {})
			publish(t, other, "com.orders", "a")
			events.expect(t, "the two handlers", "a@3 a@3")
			for _, uri := range []string{"com.same", "com.changing"} {
				if got := must.Value(other.Call(t.Context(), uri)).Args()[0]; got != "3" {
					t.Errorf("dynamic %t: %s was answered by run %v, want 3", dynamic, uri, got)
				}
			}
			link.interrupt(func() { publish(t, other, "com.orders", "missed") })
			if len(events) != 2 {
				t.Errorf("dynamic %t: a missed event was handled %d times, want once by each of two handlers", dynamic, len(events))
			}
		})
	}
}

func TestOnConnectReplacesNoHandlerOfTheRestOfTheProgram(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		link := &flakyLink{cluster: c}
		began := make(chan struct{})
		proceed := make(chan struct{})
		var service *client.Service
		var own atomic.Int32
		service = client.NewService(func(cfg *client.Config) {
			*cfg = link.config()
			cfg.OnConnect = func(_ context.Context, setup *client.Setup) {
				var group sync.WaitGroup
				group.Go(func() { must.Value(setup.Subscribe("com.news", func(*client.Event) { own.Add(1) })) })
				group.Wait()
				began <- struct{}{}
				<-proceed
			}
		})
		// A server subscribes for a visitor who happens to arrive while OnConnect runs.
		var visitors [2]atomic.Int32
		go func() {
			for i := range visitors {
				<-began
				must.Value(service.AddSubscription("com.news", func(*client.Event) { visitors[i].Add(1) }))
				proceed <- struct{}{}
			}
		}()
		startService(t, service)
		link.interrupt(func() {})
		publish(t, dial(t, virtual(c, 0)), "com.news", "a")
		time.Sleep(time.Second)
		if got := [3]int32{own.Load(), visitors[0].Load(), visitors[1].Load()}; got != [3]int32{1, 1, 1} {
			t.Errorf("OnConnect's handlers and the two visitors got %v events, want one each", got)
		}
	})
}

func TestOnlyTheSetupReplacesHandlersAfterOnConnect(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		link := &flakyLink{cluster: c}
		type run struct {
			ctx   context.Context
			setup *client.Setup
		}
		runs := make(chan run, 3)
		cfg := link.config()
		cfg.OnConnect = func(ctx context.Context, setup *client.Setup) { runs <- run{ctx, setup} }
		subscriber := dial(t, cfg)
		link.interrupt(func() {})
		link.interrupt(func() {})
		all := []run{receive(t, runs), receive(t, runs), receive(t, runs)}
		var ofSetups, ofContexts [3]atomic.Int32
		// The third run overtakes the second one.
		for _, i := range []int{0, 2, 1} {
			must.Value(all[i].setup.Subscribe("com.news", func(*client.Event) { ofSetups[i].Add(1) }))
			must.Value(all[i].setup.Register("com.run", answering(fmt.Sprint(i))))
			must.Value(subscriber.Subscribe(all[i].ctx, "com.news", func(*client.Event) { ofContexts[i].Add(1) }))
		}
		other := dial(t, virtual(c, 0))
		publish(t, other, "com.news", "a")
		time.Sleep(time.Second)
		for i, want := range []int32{0, 0, 1} {
			if ofSetups[i].Load() != want || ofContexts[i].Load() != 1 {
				t.Errorf("run %d: the handlers of its Setup and its context got %d and %d events, want %d and 1",
					i, ofSetups[i].Load(), ofContexts[i].Load(), want)
			}
		}
		if got := must.Value(other.Call(t.Context(), "com.run")).Args()[0]; got != "2" {
			t.Errorf("run %v has answered, want 2", got)
		}
	})
}

func TestReplacedSubscriptionEndsAlone(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		link := &flakyLink{cluster: c}
		events := make(inbox, 10)
		var service *client.Service
		var previous *client.Subscription
		service = client.NewService(func(cfg *client.Config) {
			*cfg = link.config()
			cfg.OnConnect = func(ctx context.Context, _ *client.Setup) {
				sub := must.Value(service.Client().Follow(ctx, "com.news", events.handle, func() {}))
				if previous != nil {
					receive(t, previous.Done())
					must.Succeed(t, previous.Unsubscribe(t.Context()))
				}
				previous = sub
			}
		})
		startService(t, service)
		link.interrupt(func() {})
		publish(t, dial(t, virtual(c, 0)), "com.news", "a")
		events.expect(t, "the new handler", "a")
	})
}
