package calls_test

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func callWithin(caller *wamptest.Client, uri string, timeout time.Duration) <-chan *wamptest.Message {
	_, answer := caller.StartOptions(uri, map[string]any{"timeout": timeout.Milliseconds()}, nil)
	return answer
}

func TestTimeoutOfAWaitingCallIsMarked(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure("held", "invoke: first, hold: 10s") +
		routertest.Procedure("busy", "invoke: roundrobin, concurrency: 1")
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		mustRegister(t, c.Join(0), "busy", map[string]any{"invoke": "roundrobin"}, func(*wamptest.Message) {})
		c.Join(0).StartCall("busy")
		time.Sleep(time.Second)
		for i := range c.Size() {
			for _, uri := range []string{"held", "busy"} {
				expectError(t, callWithin(c.JoinWith(i, repeatsCalls), uri, time.Second), wamp.ErrTimeout, refusalMark)
				expectError(t, callWithin(c.Join(i), uri, time.Second), wamp.ErrTimeout, nil)
			}
		}
	})
}

func TestTimeoutOfACallThatReachedACalleeIsNotMarked(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure("lost", "invoke: first, hold: 10s, idempotent: true")
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		mustRegister(t, callee, "hangs", nil, func(*wamptest.Message) {})
		mustRegister(t, callee, "passes", nil, func(m *wamptest.Message) {
			payload := wamp.MustPayload(wamp.MessagePack, nil, map[string]any{"refused_by_router": true, "traceback": "line 1"})
			_ = callee.Send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: wamp.ErrTimeout, Payload: payload})
		})
		for i := range c.Size() {
			caller := c.JoinWith(i, repeatsCalls)
			expectError(t, callWithin(caller, "hangs", time.Second), wamp.ErrTimeout, nil)
			expectError(t, caller.StartCall("passes"), wamp.ErrTimeout, map[string]any{"traceback": "line 1"})

			crashing := c.Join(0)
			mustRegister(t, crashing, "lost", map[string]any{"invoke": "first"}, func(*wamptest.Message) {})
			time.AfterFunc(time.Second, crashing.Kill)
			expectError(t, callWithin(caller, "lost", 3*time.Second), wamp.ErrTimeout, nil)
		}
	})
}

// answerOrNil returns the answer to a request if it has arrived, or nil.
func answerOrNil(answer <-chan *wamptest.Message) *wamptest.Message {
	if len(answer) == 0 {
		return nil
	}
	return <-answer
}

// untilClosed calls f at each interval until done is closed.
func untilClosed(done <-chan struct{}, every time.Duration, f func()) {
	for {
		f()
		select {
		case <-done:
			return
		case <-time.After(every):
		}
	}
}

// At a stopping router, each short call is either answered or known not to have been executed, even if a stream keeps the caller's
// session open until the deadline.
func TestShortCallsBesideAStreamAtAStoppingRouter(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		var executed sync.Map
		callee := c.Join(1)
		mustRegister(t, callee, "watch", nil, func(m *wamptest.Message) { callee.YieldOptions(m, map[string]any{"progress": true}) })
		mustRegister(t, callee, "price", nil, func(m *wamptest.Message) {
			executed.Store(m.Args[0], time.Now())
			callee.Yield(m)
		})
		caller := c.JoinWith(0, repeatsCalls)
		caller.StartOptions("watch", map[string]any{"receive_progress": true}, func(*wamptest.Message) {})
		time.Sleep(5 * time.Second)

		type sentCall struct {
			request wamp.ID
			at      time.Time
			answer  <-chan *wamptest.Message
		}
		var calls []sentCall
		untilClosed(c.Drain(0), 20*time.Millisecond, func() {
			request, answer := caller.StartOptions("price", nil, nil, len(calls))
			calls = append(calls, sentCall{request, time.Now(), answer})
		})
		end := caller.End()
		lastBegun, named := end.Dict.Uint("x_last_request")
		message, _ := end.Dict.Str("message")
		if end.URI != wamp.CloseSystemShutdown || !named || !strings.Contains(message, "drainTimeout") {
			t.Fatalf("the session ended with %s %v, want system_shutdown with the last request ID and a mention of drainTimeout", end.URI, wamptest.Details(end))
		}
		for i, call := range calls {
			ranAt, ran := executed.Load(int64(i))
			m := answerOrNil(call.answer)
			switch {
			case m == nil && (ran || uint64(call.request) <= lastBegun):
				t.Fatalf("call %d has no answer; executed: %v; the last request is %d", call.request, ran, lastBegun)
			case m != nil && m.Type == wamp.Error && (ran || m.Kwargs["refused_by_router"] != true):
				t.Fatalf("call %d failed with %s %v (executed: %v), want refused_by_router and no execution", call.request, m.URI, m.Kwargs, ran)
			case ran && ranAt.(time.Time).Sub(call.at) > 100*time.Millisecond:
				t.Fatalf("call %d waited for %v, want at most 100 ms", call.request, ranAt.(time.Time).Sub(call.at))
			}
		}
	})
}

func TestPublicationsAtAStoppingRouter(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		var received atomic.Int64
		if _, err := c.Join(1).Subscribe("news", func(*wamptest.Message) { received.Add(1) }); err != nil {
			t.Fatal(err)
		}
		publisher := c.JoinWith(0, repeatsCalls)
		options := wamp.MustDict(wamp.MessagePack, map[string]any{"acknowledge": true})
		var answers []<-chan *wamptest.Message
		untilClosed(c.Drain(0), time.Millisecond, func() {
			answers = append(answers, publisher.Start(&wamp.Message{Type: wamp.Publish, URI: "news", Dict: options}))
		})
		time.Sleep(time.Second)
		if end := publisher.End(); end.URI != wamp.CloseDrained || publisher.Welcome["x_drains_publications"] != true {
			t.Fatalf("the session began with %v and ended with %s, want x_drains_publications and %s", publisher.Welcome, end.URI, wamp.CloseDrained)
		}
		acknowledged := 0
		for _, answer := range answers {
			if answerOrNil(answer) != nil {
				acknowledged++
			}
		}
		if int(received.Load()) != acknowledged || acknowledged == 0 {
			t.Errorf("%d events of %d acknowledged publications arrived", received.Load(), acknowledged)
		}
	})
}

func TestWelcomeAnnouncesTheSizeLimit(t *testing.T) {
	t.Parallel()
	configure := func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.MessageSize = new(resource.MustParse("1Mi")) }
	routertest.Run(t, routertest.Config{Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		if got := c.Join(0).Welcome["x_max_message_size"]; got != int64(1<<20) {
			t.Errorf("x_max_message_size = %v, want 1 MiB", got)
		}
	})
}
