package calls_test

import (
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These keys are literals rather than the router's constants, because clients in other languages depend on the exact spelling.
var (
	refusalMark  = map[string]any{"refused_by_router": true}
	repeatsCalls = map[string]any{"authextra": map[string]any{"repeats_calls": true}}
	refusalURIs  = []string{wamp.ErrNoSuchProcedure, wamp.ErrNoAvailableCallee, wamp.ErrUnavailable}
)

func mustRegister(t *testing.T, callee *wamptest.Client, uri string, options map[string]any, handle func(*wamptest.Message)) {
	t.Helper()
	if _, err := callee.Register(uri, options, handle); err != nil {
		t.Fatal(err)
	}
}

func expectError(t *testing.T, answer <-chan *wamptest.Message, uri string, kwargs map[string]any) {
	t.Helper()
	m := wamptest.Receive(t, answer)
	if m.Type != wamp.Error || m.URI != uri || !reflect.DeepEqual(m.Kwargs, kwargs) {
		t.Errorf("got %v %s %v %v, want %s with %v", m.Type, m.URI, m.Args, m.Kwargs, uri, kwargs)
	}
}

func TestRefusalsAreMarked(t *testing.T) {
	t.Parallel()
	cfg := routertest.Config{
		Documents: routertest.OpenRealm + routertest.Procedure("held", "invoke: roundrobin, hold: 2s"),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.CallsInFlight = new(int32(1)) },
	}
	routertest.Everywhere(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		mustRegister(t, callee, "declines", nil, func(m *wamptest.Message) { callee.Fail(m, wamp.ErrUnavailable) })
		mustRegister(t, callee, "hangs", nil, func(*wamptest.Message) {})
		for i := range c.Size() {
			caller := c.Join(i)
			expectError(t, caller.StartCall("absent"), wamp.ErrNoSuchProcedure, refusalMark)
			expectError(t, caller.StartCall("held"), wamp.ErrNoSuchProcedure, refusalMark)
			expectError(t, caller.StartCall("declines"), wamp.ErrNoAvailableCallee, refusalMark)
			for range 4 { // Reach the session's limit of open calls, which is four times limits.callsInFlight.
				caller.StartCall("hangs")
			}
			expectError(t, caller.StartCall("hangs"), wamp.ErrUnavailable, refusalMark)
		}
	})
}

// An error of a callee is not marked as refused by the router, even if it has the URI of a refusal.
func TestErrorOfACalleeIsNotMarked(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.JoinWith(0, map[string]any{"roles": wamptest.Roles("callee.call_reroute")})
		mustRegister(t, callee, "fails", nil, func(m *wamptest.Message) { callee.Fail(m, m.Args[0].(string)) })
		for i := range c.Size() {
			caller := c.Join(i)
			for _, uri := range refusalURIs {
				expectError(t, caller.StartCall("fails", uri), uri, nil)
			}
		}
	})
}

// If a handler passes on the refusal of a nested call, its caller gets an unmarked runtime error. The handler has run, so neither
// the caller nor the router may repeat the call.
func TestRefusalThatIsPassedOn(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		var executed atomic.Int64
		for i, format := range []wamp.Format{wamp.JSON, wamp.MessagePack, wamp.CBOR} {
			callee, err := wamptest.Enter(t, c.Dial(i, format), wamptest.Hello(routertest.Realm, format), nil)
			if err != nil {
				t.Fatal(err)
			}
			mustRegister(t, callee, "pay", map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) {
				executed.Add(1)
				payload := wamp.MustPayload(format, []any{"text"}, map[string]any{"refused_by_router": true, "traceback": "line 1"})
				_ = callee.Send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: m.Args[0].(string), Payload: payload})
			})
		}
		caller := c.Join(1)
		for _, uri := range refusalURIs {
			for range 3 {
				expectError(t, caller.StartCall("pay", uri), wamp.ErrRuntime, map[string]any{"cause": uri, "traceback": "line 1"})
			}
		}
		if n := executed.Load(); n != 9 {
			t.Errorf("9 calls were executed %d times, want once each", n)
		}
	})
}

// Each call of a busy caller at a stopping router is either answered, or known not to be executed.
func TestCallsAtAStoppingRouter(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2) {
		routertest.Run(t, routertest.Config{Replicas: 3, Seed: seed}, func(t *testing.T, c *routertest.Cluster) {
			var executed sync.Map
			callee := c.Join(1)
			mustRegister(t, callee, "pay", nil, func(m *wamptest.Message) {
				executed.Store(m.Args[0], true)
				time.AfterFunc(25*time.Millisecond, func() { callee.Yield(m) })
			})
			caller := c.JoinWith(0, repeatsCalls)
			var answers []<-chan *wamptest.Message
			drained := c.Drain(0)
			for stopped := false; !stopped; {
				answers = append(answers, caller.StartCall("pay", len(answers)))
				select {
				case <-drained:
					stopped = true
				case <-time.After(10 * time.Millisecond):
				}
			}
			if end := caller.End(); end == nil || end.URI != "wamp.close.drained" {
				t.Fatalf("seed %d: the session ended with %v, want wamp.close.drained", seed, end)
			}
			refused := 0
			for i, answer := range answers {
				var m *wamptest.Message
				if len(answer) > 0 {
					m = <-answer
				}
				_, ran := executed.Load(int64(i))
				if ran != (m != nil && m.Type == wamp.Result) {
					t.Fatalf("seed %d: call %d has executed = %v and the answer %v, want RESULT if and only if it was executed", seed, i, ran, m)
				}
				if m != nil && m.Type == wamp.Error {
					refused++
					if m.URI != wamp.ErrUnavailable || !reflect.DeepEqual(m.Kwargs, refusalMark) {
						t.Fatalf("seed %d: call %d failed with %s %v, want unavailable with refused_by_router", seed, i, m.URI, m.Kwargs)
					}
				}
			}
			if refused == 0 {
				t.Errorf("seed %d: no call was held and refused", seed)
			}
		})
	}
}

func TestReasonOfAStoppingRouter(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		mustRegister(t, c.Join(1), "hangs", nil, func(*wamptest.Message) {})
		plain := c.Join(0)
		idle := c.JoinWith(0, repeatsCalls)
		browser := c.JoinWith(0, map[string]any{"agent": "Wampy.js", "authextra": repeatsCalls["authextra"]})
		waiting := c.JoinWith(0, repeatsCalls)
		waiting.StartCall("hangs")
		<-c.Drain(0)
		for name, want := range map[string]struct {
			client *wamptest.Client
			reason string
		}{
			"without repeats_calls": {plain, wamp.CloseSystemShutdown},
			"idle":                  {idle, wamp.CloseDrained},
			"JavaScript":            {browser, wamp.CloseDrained},
			"with an open call":     {waiting, wamp.CloseSystemShutdown},
		} {
			if end := want.client.End(); end == nil || end.URI != want.reason {
				t.Errorf("%s: the session ended with %v, want %s", name, end, want.reason)
			}
		}
	})
}

func TestTransactionHash(t *testing.T) {
	t.Parallel()
	cfg := routertest.Config{Documents: routertest.OpenRealm + routertest.Procedure("pay", "invoke: first, idempotent: true")}
	routertest.Everywhere(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		invocations := make(chan *wamptest.Message, 10)
		first := c.Join(0)
		second := c.Join(1)
		for _, callee := range []*wamptest.Client{first, second} {
			mustRegister(t, callee, "pay", map[string]any{"invoke": "first"}, func(m *wamptest.Message) { invocations <- m })
		}
		caller := c.Join(2)
		longest := strings.Repeat("a", 256)
		caller.StartOptions("pay", map[string]any{"transaction_hash": longest}, nil)
		original := wamptest.Details(wamptest.Receive(t, invocations))
		first.Kill()
		repeat := wamptest.Details(wamptest.Receive(t, invocations))
		if original["transaction_hash"] != longest || repeat["transaction_hash"] != longest {
			t.Errorf("the call had the details %v and its repetition %v, want the caller's transaction_hash in both", original, repeat)
		}

		caller.StartOptions("pay", map[string]any{"transaction_hash": nil}, nil)
		if hash, found := wamptest.Details(wamptest.Receive(t, invocations))["transaction_hash"]; found {
			t.Errorf("a transaction_hash of null was passed on as %v, want it absent", hash)
		}
	})
}

func TestCallOptionThatCannotTakeEffectIsRefused(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		mustRegister(t, callee, "pay", nil, func(m *wamptest.Message) { callee.Yield(m) })
		caller := c.Join(0)
		for option, values := range map[string][]any{
			"transaction_hash": {strings.Repeat("a", 257), 7, []any{"a"}},
			"rkey":             {[]any{"a"}, map[string]any{"id": 1}},
			"x_share_custom":   {"true"},
			"no_retry":         {1},
		} {
			for _, value := range values {
				_, reply := caller.StartOptions("pay", map[string]any{option: value}, nil)
				if _, err := caller.Await(reply); wamptest.URI(err) != wamp.ErrInvalidArgument || !strings.Contains(err.Error(), option) {
					t.Errorf("%s = %v: got the error %v, want invalid_argument that names the option", option, value, err)
				}
			}
		}
	})
}

func TestAbilitiesInWelcome(t *testing.T) {
	t.Parallel()
	for unit, dialect := range map[string]string{"ms": "", "s": "  dialect: Crossbar\n"} {
		routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + dialect}, func(t *testing.T, c *routertest.Cluster) {
			welcome := c.Join(0).Welcome
			if welcome["x_heartbeats"] != true || welcome["x_marks_refusals"] != true || welcome["x_timeout_unit"] != unit {
				t.Errorf("with timeout unit %s: WELCOME details = %v, want x_heartbeats, x_marks_refusals and that x_timeout_unit", unit, welcome)
			}
		})
	}
}
