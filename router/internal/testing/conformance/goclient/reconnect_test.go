package goclient_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// breakableDialer dials connections, and can cut all of them.
type breakableDialer struct {
	mu    sync.Mutex
	conns []net.Conn
}

func (l *breakableDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	nc, err := new(net.Dialer).DialContext(ctx, network, address)
	if err == nil {
		l.mu.Lock()
		l.conns = append(l.conns, nc)
		l.mu.Unlock()
	}
	return nc, err
}

func (l *breakableDialer) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, nc := range l.conns {
		_ = nc.Close()
	}
	l.conns = nil
}

func TestConnectsAgain(t *testing.T) {
	dev := start(t, 2)
	var wire breakableDialer
	connected, failed := make(chan client.Session, 10), make(chan error, 100)
	c := dial(t, client.Config{
		Addresses: []string{raw(dev.Routers[0]), raw(dev.Routers[1])}, NetDial: wire.dial,
		OnConnect: func(_ context.Context, s *client.Setup) { connected <- s.Session }, OnError: func(err error) { failed <- err },
	})
	if s := receive(t, connected); s.Address != raw(dev.Routers[0]) || s.ID == 0 || s.ID != c.Session().ID || s.AuthRole != "anonymous" {
		t.Errorf("first session = %+v, want the client's anonymous session at router 0", s)
	}
	begun := make(chan struct{}, 1)
	for _, procedure := range []string{"com.example.one", "com.example.two"} {
		register(t, c, procedure, echo)
	}
	register(t, c, "com.example.never", func(ctx context.Context, _ *client.Invocation) (any, error) {
		begun <- struct{}{}
		<-ctx.Done()
		return nil, ctx.Err()
	})
	ended := register(t, c, "com.example.ended", echo)
	if err := ended.Unregister(within(t)); err != nil {
		t.Fatal(err)
	}
	events := make(chan *client.Event, 10)
	if _, err := c.Subscribe(within(t), "com.example.topic", func(e *client.Event) { events <- e }); err != nil {
		t.Fatal(err)
	}
	open := make(chan error, 1)
	go func() {
		_, err := c.Call(within(t), "com.example.never")
		open <- err
	}()
	receive(t, begun)
	wire.cut()
	if err := receive(t, open); !errors.Is(err, client.ErrLost) {
		t.Errorf("the call that was open: got error %v, want %v", err, client.ErrLost)
	}
	// A call that is made while the client reconnects waits for the new session.
	if _, err := c.Call(within(t), "wamp.session.count"); err != nil {
		t.Error(err)
	}
	if s := receive(t, connected); s.Address != raw(dev.Routers[1]) {
		t.Errorf("second session = %+v, want one at router 1", s)
	}
	if err := receive(t, failed); err == nil {
		t.Error("the connection ended without a reason")
	}
	other := connect(t, dev.Routers[0])
	for _, procedure := range []string{"com.example.one", "com.example.two"} {
		if _, err := other.Call(within(t), procedure); err != nil {
			t.Errorf("calling %s after the reconnect: %v", procedure, err)
		}
	}
	if _, err := other.Call(within(t), "com.example.ended"); err == nil {
		t.Error("a registration that had ended was restored")
	}
	if err := other.Publish(within(t), "com.example.topic", client.Options{"acknowledge": true}); err != nil {
		t.Fatal(err)
	}
	receive(t, events)
}

// While one replica after the other stops, each call is answered. Three of five remain, since a minority would stop serving.
func TestNoCallIsLostWhenRoutersStop(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	dev := start(t, 5)
	addresses := []string{raw(dev.Routers[0]), raw(dev.Routers[1]), raw(dev.Routers[2])}
	for _, first := range []int{0, 2} { // The callees start at different routers, so one is always connected.
		c := dial(t, client.Config{Addresses: append(slices.Clone(addresses[first:]), addresses[:first]...)})
		register(t, c, "com.example.echo", echo, client.Options{"invoke": "roundrobin"})
	}
	caller := dial(t, client.Config{Addresses: addresses})
	stop := make(chan struct{})
	var calls atomic.Int64
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				if _, err := caller.Call(within(t), "com.example.echo", "x"); err != nil {
					t.Errorf("call %d: unexpected error: %v", calls.Load(), err)
				}
				calls.Add(1)
			}
		})
	}
	for _, r := range dev.Routers[:2] {
		before := calls.Load()
		testwait.Until(t, patience, "calls go on", func() bool { return calls.Load() > before+100 })
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		r.Drain(ctx)
		cancel()
		r.Close()
	}
	before := calls.Load()
	testwait.Until(t, patience, "calls go on", func() bool { return calls.Load() > before+100 })
	close(stop)
	all.Wait()
}

// The standby callee takes over when the active one closes. Caller and callees all use the Go client.
func TestTakeOver(t *testing.T) {
	dev := start(t, 2)
	name := func(name string) client.Handler {
		return func(context.Context, *client.Invocation) (any, error) { return name, nil }
	}
	first, second, caller := connect(t, dev.Routers[0]), connect(t, dev.Routers[1]), connect(t, dev.Routers[1])
	register(t, first, "com.example.who", name("first"), client.Options{"invoke": "first"})
	register(t, second, "com.example.who", name("second"), client.Options{"invoke": "first"})
	who := func() any {
		result, err := caller.Call(within(t), "com.example.who")
		if err != nil {
			t.Fatal(err)
		}
		return result.Args()[0]
	}
	if got := who(); got != "first" {
		t.Errorf("the call was answered by %v, want %q", got, "first")
	}
	first.Close()
	testwait.Until(t, patience, "the second callee answers", func() bool { return who() == "second" })
}

// A registration that an administrator ends is not restored.
func TestRevokedRegistrationEnds(t *testing.T) {
	r := start(t, 1).Routers[0]
	c, other := connect(t, r), connect(t, r)
	mine := register(t, c, "com.example.mine", echo)
	result, err := other.Call(within(t), "wamp.registration.match", "com.example.mine")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := other.Call(within(t), "wamp.registration.remove_callee", result.Args()[0], c.Session().ID); err != nil {
		t.Fatal(err)
	}
	receive(t, mine.Done())
	if mine.Err() == nil {
		t.Error("Err() of the revoked registration = nil, want a reason")
	}
}

func TestCallsWaitForAConnectionAsLongAsTheyMay(t *testing.T) {
	r := start(t, 1).Routers[0]
	c := connect(t, r)
	r.Close()
	testwait.Until(t, patience, "the client has noticed", func() bool { return c.Session().ID == 0 })
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	if _, err := c.Call(ctx, "com.example.any"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("call without a connection: got error %v, want %v", err, context.DeadlineExceeded)
	}
}

func TestRequestOfOnConnectEnds(t *testing.T) {
	for name, test := range map[string]struct {
		disturb func(*routertest.Cluster, *client.Client)
		// want has the result of the request in each call of OnConnect.
		want []error
	}{
		"undisturbed": {func(*routertest.Cluster, *client.Client) {}, []error{nil}},
		"lost router": {func(c *routertest.Cluster, _ *client.Client) { c.Kill(0) }, []error{nil, nil}},
		"Close":       {func(_ *routertest.Cluster, c *client.Client) { c.Close() }, []error{client.ErrClosed}},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
				var subscriber atomic.Pointer[client.Client]
				var running atomic.Bool
				results := make(chan error, 2)
				cfg := virtual(c, 0, 1)
				cfg.OnConnect = func(context.Context, *client.Setup) {
					if running.Swap(true) {
						t.Error("OnConnect runs twice at once")
					}
					defer running.Store(false)
					time.Sleep(time.Second)
					_, err := subscriber.Load().Subscribe(t.Context(), "com.example.news", func(*client.Event) {})
					time.Sleep(time.Second)
					results <- err
				}
				subscriber.Store(dial(t, cfg))
				time.Sleep(time.Second / 2)
				test.disturb(c, subscriber.Load())
				for _, want := range test.want {
					if err := receive(t, results); !errors.Is(err, want) {
						t.Errorf("request in OnConnect: got error %v, want %v", err, want)
					}
				}
			})
		})
	}
}

func TestConnectsAgainWithTheLeastMaxBackoff(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		cfg := virtual(c, 0, 1)
		cfg.MaxBackoff = time.Nanosecond
		caller := dial(t, cfg)
		c.Kill(0)
		c.Eventually("the client has connected again", func() bool { return caller.Session().Address == cfg.Addresses[1] })
	})
}
