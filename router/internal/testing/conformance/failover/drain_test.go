package failover_test

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A replica that is told to stop answers the calls that are in flight before it says GOODBYE.
func TestStoppingRouterAnswersOpenCallsBeforeGoodbye(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		leaving := dev.Routers[0]
		slow := suite.Join(t, dev, 0)
		invoked := make(chan *wamptest.Message, 1)
		if _, err := slow.Register(suite.URI, nil, func(m *wamptest.Message) { invoked <- m }); err != nil {
			t.Fatal(err)
		}
		caller := suite.Join(t, dev, 1)
		answer := caller.StartCall(suite.URI)
		invocation := wamptest.Receive(t, invoked)

		drained := make(chan struct{})
		go func() {
			defer close(drained)
			ctx, cancel := context.WithTimeout(context.Background(), suite.Patience)
			defer cancel()
			leaving.Drain(ctx)
		}()
		suite.Eventually(t, "the replica not ready", func() bool { return len(leaving.Missing()) > 0 })
		if code, body := suite.Get(t, leaving, "/readyz"); code != 503 || body != "not ready:\n- the router is stopping\n" {
			t.Errorf("/readyz returned %d %q, want 503 because the router is stopping", code, body)
		}
		suite.Eventually(t, "new clients are refused", func() bool {
			_, err := wamptest.TryJoin(t, suite.RawSocket(leaving), "realm1", wamp.MessagePack)
			return wamptest.URI(err) == wamp.CloseSystemShutdown
		})
		select {
		case <-drained:
			t.Fatal("the drain ended while a call was in flight")
		default:
		}
		slow.Yield(invocation, "done")
		m, err := caller.Await(answer)
		if err != nil || m.Args[0] != "done" {
			t.Errorf("the call in flight returned %v, %v, want done", m, err)
		}
		if end := slow.End(); end == nil || end.URI != wamp.CloseSystemShutdown {
			t.Errorf("the callee's session ended with %+v, want system_shutdown", end)
		}
		select {
		case <-drained:
		case <-time.After(suite.Patience):
			t.Fatal("the drain does not end")
		}
	})
}

// A stopping replica keeps serving during drainDelay: new clients can join, and existing sessions stay open. The replica reports at
// once that it is draining and not ready.
func TestStoppingRouterAdmitsClientsDuringDrainDelay(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const delay = 5 * time.Second // The delay is long enough for the clients to join.
	dev := suite.Start(t, 2, func(cfg *router.DevConfig) {
		cfg.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.DrainDelay = &metav1.Duration{Duration: delay} }
	})
	leaving := dev.Routers[0]
	there := suite.Join(t, dev, 0)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- leaving.Run(ctx) }()
	began := time.Now()
	stop()
	suite.Eventually(t, "the replica not ready", func() bool { return len(leaving.Missing()) > 0 })
	if state := leaving.State(); state.Ready || !state.Draining {
		t.Errorf("the replica reports %+v, want draining and not ready", state)
	}
	if code, body := suite.Get(t, leaving, "/servingz"); code != 200 {
		t.Errorf("/servingz returned %d %q, want 200", code, body)
	}
	late := suite.Join(t, dev, 0)
	if _, err := late.Register(suite.URI, nil, func(m *wamptest.Message) { late.Yield(m, "done") }); err != nil {
		t.Fatal(err)
	}
	if _, err := there.Call(suite.URI); err != nil {
		t.Error(err)
	}
	for _, c := range []*wamptest.Client{there, late} {
		if end := c.End(); end == nil || end.URI != wamp.CloseSystemShutdown {
			t.Errorf("the session ended with %+v, want system_shutdown", end)
		}
		if stayed := time.Since(began); stayed < delay {
			t.Errorf("a session got GOODBYE after %s, want at least %v", stayed, delay)
		}
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// JavaScript libraries do not reconnect after GOODBYE, so a stopping replica closes their connections with "going away" instead.
// That applies to existing sessions and to clients that connect during the drain.
func TestStoppingRouterClosesBrowserConnectionsWithGoingAwaySoTheyReconnect(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	leaving := dev.Routers[0]
	browser := transport.Dialer{Header: http.Header{"Origin": {"http://" + leaving.Address()}}}
	ctx, cancel := context.WithTimeout(t.Context(), suite.Patience)
	defer cancel()
	dial := func() transport.Conn {
		conn, err := browser.Dial(ctx, suite.WebSocket(leaving), wamp.JSON)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(conn.Abort)
		if err := conn.Send(wamptest.Hello("realm1", wamp.JSON)); err != nil {
			t.Fatal(err)
		}
		return conn
	}
	goesAway := func(conn transport.Conn) {
		t.Helper()
		frame, err := conn.ReadMessage()
		var end *transport.CloseError
		if !errors.As(err, &end) || end.Code != transport.CloseGoingAway {
			t.Errorf("got %q, %v, want the close code %d", frame, err, transport.CloseGoingAway)
		}
	}
	there := dial()
	if m := wamptest.Read(t, there); m.Type != wamp.Welcome {
		t.Fatalf("HELLO got %v, want WELCOME", m.Type)
	}
	busy := suite.Join(t, dev, 0) // This session's call prolongs the drain, so that a new client can connect meanwhile.
	invoked := make(chan *wamptest.Message, 1)
	if _, err := busy.Register(suite.URI, nil, func(m *wamptest.Message) { invoked <- m }); err != nil {
		t.Fatal(err)
	}
	answer := suite.Join(t, dev, 0).StartCall(suite.URI)
	invocation := wamptest.Receive(t, invoked)

	drained := make(chan struct{})
	go func() {
		defer close(drained)
		leaving.Drain(ctx)
	}()
	goesAway(there)
	goesAway(dial())
	busy.Yield(invocation, "done")
	wamptest.Receive(t, answer)
	<-drained
	if end := busy.End(); end == nil || end.URI != wamp.CloseSystemShutdown {
		t.Errorf("the session of another library ended with %+v, want system_shutdown", end)
	}
}

// While a replica drains and stops, calls through the other replicas do not fail.
func TestCallsAtOtherRoutersSucceedWhileOneRouterStops(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	dev := suite.Start(t, 3)
	for i := range 3 {
		suite.Callee(t, dev, i, "roundrobin")
	}
	caller := suite.Join(t, dev, 1)
	stop, ended := make(chan struct{}), make(chan struct{})
	var calls atomic.Int64
	go func() {
		defer close(ended)
		for ; ; calls.Add(1) {
			select {
			case <-stop:
				return
			default:
			}
			if _, err := caller.Call(suite.URI); err != nil {
				t.Errorf("call %d failed: %v", calls.Load(), err)
			}
		}
	}()
	suite.Eventually(t, "calls under way", func() bool { return calls.Load() > 10 })
	ctx, cancel := context.WithTimeout(t.Context(), suite.Patience)
	defer cancel()
	dev.Routers[0].Drain(ctx)
	dev.Routers[0].Close()
	suite.Eventually(t, "the replica gone", func() bool { return len(dev.Routers[1].State().Members) == 2 })
	after := calls.Load()
	suite.Eventually(t, "calls going on", func() bool { return calls.Load() > after+10 })
	close(stop)
	<-ended
	if n := len(suite.Listed(dev.Routers[2])); n != 2 {
		t.Errorf("%d callees on the list, want 2", n)
	}
}
