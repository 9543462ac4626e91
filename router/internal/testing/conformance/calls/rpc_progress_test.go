package calls_test

import (
	"bytes"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Progressive results reach the caller in order and before the final one.
func TestProgressiveResults(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		const pieces = 200
		for _, policy := range []string{"single", "roundrobin"} {
			uri, callee, caller := suite.FreshURI(), suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
			if _, err := callee.Register(uri, map[string]any{"invoke": policy}, func(m *wamptest.Message) {
				if wamptest.Details(m)["receive_progress"] != true {
					t.Errorf("INVOCATION.Details are %v, want receive_progress", wamptest.Details(m))
				}
				for i := range pieces {
					callee.YieldOptions(m, map[string]any{"progress": true}, i)
				}
				callee.Yield(m, "done")
				callee.YieldOptions(m, map[string]any{"progress": true}, "late") // The router drops this result, because the call has ended.
			}); err != nil {
				t.Fatal(err)
			}
			var got []any
			_, answer := caller.StartOptions(uri, map[string]any{"receive_progress": true}, func(m *wamptest.Message) { got = append(got, m.Args[0]) })
			m, err := caller.Await(answer)
			if err != nil || m.Args[0] != "done" {
				t.Fatalf("the call returned %v, %v, want the final result done", m, err)
			}
			for i := range pieces {
				if len(got) != pieces || got[i] != int64(i) {
					t.Fatalf("got %d progressive results %v, want %d in order", len(got), got, pieces)
				}
			}
			callee.Kill()
		}
	})
}

// A progressive result is dropped if the caller did not ask for progress, or if the callee has not announced the feature. The caller
// would mistake it for the final result.
func TestProgressThatNobodyAskedFor(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		for _, without := range []string{"", "callee.progressive_call_results"} {
			uri, callee, caller := suite.FreshURI(), joinWithoutFeatures(t, dev, calleeAt, without), suite.Join(t, dev, callerAt)
			if _, err := callee.Register(uri, nil, func(m *wamptest.Message) {
				if _, told := wamptest.Details(m)["receive_progress"]; told {
					t.Errorf("without feature %q: INVOCATION has receive_progress, want it absent", without)
				}
				callee.YieldOptions(m, map[string]any{"progress": true}, "early")
				callee.Yield(m, "done")
			}); err != nil {
				t.Fatal(err)
			}
			options := map[string]any{"receive_progress": without != ""}
			_, answer := caller.StartOptions(uri, options, func(m *wamptest.Message) {
				t.Errorf("without feature %q: the caller got the progressive result %v, want none", without, m.Args)
			})
			if m, err := caller.Await(answer); err != nil || m.Args[0] != "done" {
				t.Errorf("without feature %q: the call returned %v, %v, want the final result done", without, m, err)
			}
			callee.Kill()
		}
	})
}

// Each progressive result restarts the timeout of its call.
func TestTimeoutBetweenProgressiveResults(t *testing.T) {
	t.Parallel()
	suite.ApartVirtually(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		uri, invocations, interrupts := registerUnanswered(t, callee, nil)
		progress := suite.NewInbox()
		began := time.Now()
		_, answer := caller.StartOptions(uri, map[string]any{"receive_progress": true, "timeout": 1000}, progress.Put)
		invocation := invocations.Next(t)
		for range 4 {
			time.Sleep(300 * time.Millisecond) // Simulate the callee's work.
			callee.YieldOptions(invocation, map[string]any{"progress": true})
			progress.Next(t)
		}
		suite.Fails(t, caller, answer, wamp.ErrTimeout)
		if took := time.Since(began); took < 2200*time.Millisecond {
			t.Errorf("the call timed out after %v, want at least 2.2 s", took)
		}
		interrupts.Next(t)
		callee.YieldOptions(invocation, map[string]any{"progress": true})
		callee.Kill()
	})
}

// A slow caller slows down a callee that streams results to it. The buffered data stays bounded, and neither session is dropped.
func TestProgressToASlowCaller(t *testing.T) {
	t.Parallel()
	limits := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.OutboundSoft, c.Limits.OutboundHard = new(resource.MustParse("256Ki")), new(resource.MustParse("4Mi"))
		c.Limits.MessageSize = new(resource.MustParse("1Mi"))
	}
	routertest.Everywhere(t, routertest.Config{Configure: limits}, func(t *testing.T, c *routertest.Cluster) {
		uri, callee, caller := suite.FreshURI(), c.Join(1), c.Join(0)
		const pieces, size = 400, 64 << 10
		if _, err := callee.Register(uri, nil, func(m *wamptest.Message) {
			blob := bytes.Repeat([]byte{1}, size)
			for range pieces {
				callee.YieldOptions(m, map[string]any{"progress": true}, blob)
			}
			callee.Yield(m)
		}); err != nil {
			t.Fatal(err)
		}
		got := 0
		_, answer := caller.StartOptions(uri, map[string]any{"receive_progress": true}, func(*wamptest.Message) {
			if got++; got%20 == 0 {
				time.Sleep(20 * time.Millisecond) // Simulate a slow caller.
			}
		})
		if _, err := caller.Await(answer); err != nil || got != pieces {
			t.Errorf("got %d progressive results and error %v, want %d and no error", got, err, pieces)
		}
	})
}

func TestStreamThatIsNeverResentKeepsItsReadersPace(t *testing.T) {
	t.Parallel()
	const pieces, size = 100, 64 << 10
	cfg := routertest.Config{
		Documents: routertest.OpenRealm + routertest.Procedure("com.once", "invoke: random, idempotent: true, failover: {maxAttempts: 1}"),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.Limits.OutboundSoft = new(resource.MustParse("128Ki"))
			c.Limits.OutboundHard = new(resource.MustParse("2Mi"))
			c.Limits.MessageSize = new(resource.MustParse("128Ki"))
		},
	}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		for _, uri := range []string{"com.plain", "com.addressed", "com.once"} {
			callee := c.Join(0)
			if _, err := callee.Register(uri, map[string]any{"invoke": "random"}, func(m *wamptest.Message) {
				blob := make([]byte, size)
				for range pieces {
					callee.YieldOptions(m, map[string]any{"progress": true}, blob)
				}
				callee.Yield(m)
			}); err != nil {
				t.Fatal(err)
			}
			options := map[string]any{"receive_progress": true}
			if uri == "com.addressed" {
				options["x_callee"] = uint64(callee.ID)
			}
			caller := c.Join(0)
			_, answer := caller.StartOptions(uri, options, func(*wamptest.Message) { time.Sleep(20 * time.Millisecond) })
			if _, err := caller.Await(answer); err != nil {
				t.Errorf("calling %s: %v", uri, err)
			}
		}
	})
}

func TestEachPieceHasTheTermOfItsCall(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure("com.upload", "invoke: first, failover: {}")
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		invocations := suite.NewInbox()
		if _, err := c.Join(0).Register("com.upload", map[string]any{"invoke": "first"}, invocations.Put); err != nil {
			t.Fatal(err)
		}
		caller := c.Join(0)
		id, _ := caller.StartOptions("com.upload", map[string]any{"progress": true}, nil)
		caller.More(id, "com.upload", true)
		first := wamptest.Details(invocations.Next(t))["_term"]
		last := wamptest.Details(invocations.Next(t))["_term"]
		if first == nil || last != first {
			t.Errorf("the first and last chunk have the terms %v and %v, want the same term", first, last)
		}
	})
}

// The chunks of a progressive call reach one callee in order, with the same invocation ID.
func TestProgressiveInvocations(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		const pieces = 100
		for _, policy := range []string{"roundrobin", "random", "first"} {
			uri, invocations := suite.FreshURI(), suite.NewInbox()
			var callees []*wamptest.Client
			for i := range 2 {
				callee := suite.Join(t, dev, calleeAt+i)
				callees = append(callees, callee)
				var sum int64
				if _, err := callee.Register(uri, map[string]any{"invoke": policy}, func(m *wamptest.Message) {
					invocations.Put(m)
					sum = sum*7 + m.Args[0].(int64)
					if wamptest.Details(m)["progress"] != true {
						callee.Yield(m, sum)
					}
				}); err != nil {
					t.Fatal(err)
				}
			}
			caller := suite.Join(t, dev, callerAt)
			id, answer := caller.StartOptions(uri, map[string]any{"progress": true}, nil, 0)
			want := int64(0)
			for i := 1; i <= pieces; i++ {
				want = want*7 + int64(i)
				caller.More(id, uri, i == pieces, i)
			}
			m, err := caller.Await(answer)
			if err != nil || m.Args[0] != want {
				t.Errorf("policy %s: the call returned %v, %v, want %d", policy, m, err, want)
			}
			first := invocations.Next(t)
			for i := 1; i <= pieces; i++ {
				if m := invocations.Next(t); m.Request != first.Request || m.ID != first.ID {
					t.Errorf("chunk %d has invocation ID %d and registration %d, want %d and %d like the first chunk", i, m.Request, m.ID, first.Request, first.ID)
				}
			}
			if m, err := caller.Call(uri, 1); err != nil {
				t.Errorf("policy %s: a call after the progressive call returned %v, %v, want a result", policy, m, err)
			}
			for _, c := range callees {
				c.Kill()
			}
		}
	})
}

// A call can send progressive invocations and receive progressive results at the same time.
func TestProgressBothWays(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		uri, callee, caller := suite.FreshURI(), suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		if _, err := callee.Register(uri, nil, func(m *wamptest.Message) {
			more := wamptest.Details(m)["progress"] == true
			callee.YieldOptions(m, map[string]any{"progress": more}, m.Args...)
		}); err != nil {
			t.Fatal(err)
		}
		echoes := suite.NewInbox()
		id, answer := caller.StartOptions(uri, map[string]any{"progress": true, "receive_progress": true}, echoes.Put, 0)
		for i := range 20 {
			if m := echoes.Next(t); m.Args[0] != int64(i) {
				t.Errorf("echo %v, want %d", m.Args, i)
			}
			caller.More(id, uri, i == 19, i+1)
		}
		if m, err := caller.Await(answer); err != nil || m.Args[0] != int64(20) {
			t.Errorf("the call returned %v, %v, want the final result 20", m, err)
		}
		callee.Kill()
	})
}

// A progressive call to a callee without progressive_call_invocations is refused. Its later chunks cause no further error.
func TestProgressiveInvocationOfACalleeThatCannot(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		for _, without := range []string{"callee.progressive_call_invocations"} {
			uri, callee, caller := suite.FreshURI(), joinWithoutFeatures(t, dev, calleeAt, without), suite.Join(t, dev, callerAt)
			if _, err := callee.Register(uri, nil, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
				t.Fatal(err)
			}
			id, answer := caller.StartOptions(uri, map[string]any{"progress": true}, nil)
			suite.Fails(t, caller, answer, wamp.ErrFeatureNotSupported)
			caller.More(id, uri, false)
			caller.More(id, uri, true)
			if _, err := caller.Call(uri); err != nil {
				t.Error(err)
			}
			callee.Kill()
		}
	})
}

// A callee that has received part of a progressive call gets INTERRUPT when the caller disconnects.
func TestCallerLeavesDuringAProgressiveCall(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		uri, invocations, interrupts := registerUnanswered(t, callee, nil)
		id, _ := caller.StartOptions(uri, map[string]any{"progress": true}, nil, 1)
		caller.More(id, uri, false, 2)
		first := invocations.Next(t)
		invocations.Next(t)
		caller.Kill()
		if m := interrupts.Next(t); m.Request != first.Request || wamptest.Details(m)["mode"] != "killnowait" {
			t.Errorf("got INTERRUPT for invocation %d with %v, want invocation %d with mode killnowait", m.Request, wamptest.Details(m), first.Request)
		}
		callee.Kill()
	})
}

func TestCalleeIsInterruptedWhenAPieceIsTooLargeForIt(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure(suite.URI, "invoke: single, hold: 1m")
	for name, pause := range map[string]time.Duration{"before REGISTERED": 0, "after REGISTERED": time.Second} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				caller := c.Join(0)
				format := caller.Payload(1).Format // The callee uses the caller's format, because a conversion would refuse the chunk too early.
				dialer := transport.Dialer{NetDial: c.NetDial, Config: transport.Config{MaxMessage: 4096}}
				conn, err := dialer.Dial(t.Context(), "tcp://"+c.Address(0), format)
				if err != nil {
					t.Fatal(err)
				}
				callee, err := wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, format), nil)
				if err != nil {
					t.Fatal(err)
				}
				defer callee.Kill()
				c.Net.SetDelay(20*time.Millisecond, 0)
				box := suite.NewInbox()
				callee.On(wamp.Interrupt, box.Put)
				callee.StartRegister(suite.URI, nil, box.Put)
				time.Sleep(pause)

				id, answer := caller.StartOptions(suite.URI, map[string]any{"progress": true}, nil)
				caller.More(id, suite.URI, true, make([]byte, 8192))
				suite.Fails(t, caller, answer, wamp.ErrPayloadSizeExceeded)
				box.Next(t)
				if m := box.Next(t); m.Type != wamp.Interrupt {
					t.Errorf("the callee got %v after the first chunk, want INTERRUPT", m.Type)
				}
			})
		})
	}
}
