package calls_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const combinedURI = "app.work"

// combined returns the configuration of three routers that declare combinedURI with the given fields.
func combined(fields string) routertest.Config {
	return routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + routertest.Procedure(combinedURI, "enforcement: Override, "+fields)}
}

func serveCombined(t *testing.T, callee *wamptest.Client, handle func(*wamptest.Message)) {
	t.Helper()
	if _, err := callee.Register(combinedURI, nil, handle); err != nil {
		t.Fatal(err)
	}
}

func TestCrossbarTimeoutOfACallBehindASubscription(t *testing.T) {
	t.Parallel()
	cfg := routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + "  dialect: Crossbar\n"}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		callee, caller := c.Join(1), c.Join(0)
		serveCombined(t, callee, func(m *wamptest.Message) { callee.Yield(m) })
		c.Net.SetDelay(20*time.Millisecond, 0)
		caller.StartSubscribe("app.news", nil, func(*wamptest.Message) {})
		_, reply := caller.StartOptions(combinedURI, map[string]any{"timeout": 10}, nil)
		if _, err := caller.Await(reply); err != nil {
			t.Errorf("a call with a timeout of 10 s failed: %v", err)
		}
	})
}

func TestEachSelectionGivesEvenShares(t *testing.T) {
	t.Parallel()
	const workers, share = 9, 80
	for _, invoke := range []string{"random", "roundrobin"} {
		for selection, chosen := range map[string]int{"LocalFirst": 3, "LeastBusy": workers, "Key": workers} {
			t.Run(invoke+" "+selection, func(t *testing.T) {
				routertest.Run(t, combined("invoke: "+invoke+", selection: {by: "+selection+"}"), func(t *testing.T, c *routertest.Cluster) {
					c.Net.SetDelay(10*time.Microsecond, 0)
					for i := range workers {
						worker := c.Join(i / 3)
						serveCombined(t, worker, func(m *wamptest.Message) { worker.Yield(m, i) })
					}
					for worker, calls := range callsByWorker(t, c.Join(0), chosen*share, workers)[:chosen] {
						if calls < share*2/5 || calls > share*7/4 { // These bounds are more than five standard deviations from the mean.
							t.Errorf("worker %d got %d calls, want about %d", worker, calls, share)
						}
					}
				})
			})
		}
	}
}

// callsByWorker makes one call after another, each with its own key, to workers that answer with their number.
func callsByWorker(t *testing.T, caller *wamptest.Client, calls, workers int) []int {
	t.Helper()
	counts := make([]int, workers)
	for key := range calls {
		_, reply := caller.StartOptions(combinedURI, map[string]any{"rkey": key}, nil)
		result, err := caller.Await(reply)
		if err != nil {
			t.Fatal(err)
		}
		counts[result.Args[0].(int64)]++
	}
	return counts
}

func TestLeastBusyDeclaredAgainForgetsOldLoads(t *testing.T) {
	t.Parallel()
	cfg := combined("invoke: random, selection: {by: LeastBusy}")
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		for i := range 3 {
			worker := c.Join(i)
			serveCombined(t, worker, func(m *wamptest.Message) {
				time.AfterFunc(time.Duration(len(m.Args))*time.Second, func() { worker.Yield(m, i) })
			})
		}
		caller := c.Join(0)
		for range 9 {
			caller.StartCall(combinedURI, "slow")
		}
		time.Sleep(500 * time.Millisecond)
		c.Declare(combined("invoke: random").Documents)
		time.Sleep(time.Second)
		c.Declare(cfg.Documents)
		time.Sleep(100 * time.Millisecond)
		for worker, calls := range callsByWorker(t, caller, 30, 3) {
			if calls < 5 {
				t.Errorf("idle worker %d got %d of 30 calls, want at least 5", worker, calls)
			}
		}
	})
}

// The chunks of a progressive call reach a callee on the caller's router without delay. At two of the three routers, the first chunk
// travels through the owner of the rotation and back.
func TestPiecesForALocalCalleeDoNotPause(t *testing.T) {
	t.Parallel()
	routertest.Run(t, combined("invoke: roundrobin"), func(t *testing.T, c *routertest.Cluster) {
		for replica := range c.Size() {
			callee, caller := c.Join(replica), c.Join(replica)
			serveCombined(t, callee, func(m *wamptest.Message) {
				if more, _ := m.Dict.Bool("progress"); !more {
					callee.Yield(m)
				}
			})
			began := time.Now()
			request, reply := caller.StartOptions(combinedURI, map[string]any{"progress": true}, nil)
			caller.More(request, combinedURI, true)
			if _, err := caller.Await(reply); err != nil || time.Since(began) > 50*time.Millisecond {
				t.Errorf("at r%d the call took %v with error %v, want a result within 50 ms", replica, time.Since(began), err)
			}
			callee.Kill()
			time.Sleep(100 * time.Millisecond)
		}
	})
}

func TestTimeoutOfAResentCallAdmitsThatItRan(t *testing.T) {
	t.Parallel()
	for standbys, want := range []string{"may have run", "ran at a callee"} {
		routertest.Run(t, combined("invoke: first, idempotent: true, timeout: 1s, hold: 5s"), func(t *testing.T, c *routertest.Cluster) {
			lost := c.Join(0)
			serveCombined(t, lost, func(*wamptest.Message) { go lost.Kill() })
			for range standbys {
				serveCombined(t, c.Join(1), func(*wamptest.Message) {})
			}
			_, err := c.Join(0).Call(combinedURI)
			if wamptest.URI(err) != wamp.ErrTimeout || !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("with %d standbys the error is %v, want a timeout with %q", standbys, err, want)
			}
		})
	}
}

// A call that a JSON callee declines returns to the caller's router in its original serialization. As JSON, the argument would be
// too large for the link.
func TestDeclinedCallKeepsItsSerialization(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	routertest.Run(t, combined("invoke: first, reroute: true"), func(t *testing.T, c *routertest.Cluster) {
		argument := make([]byte, 13<<20)
		dialer := transport.Dialer{NetDial: c.NetDial, Config: transport.Config{MaxMessage: 32 << 20}}
		conn, err := dialer.Dial(t.Context(), "ws://"+c.Address(1)+"/ws", wamp.JSON)
		if err != nil {
			t.Fatal(err)
		}
		decliner, err := wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.JSON), nil)
		if err != nil {
			t.Fatal(err)
		}
		serveCombined(t, decliner, func(m *wamptest.Message) { decliner.Fail(m, wamp.ErrUnavailable) })
		standby := c.Join(0)
		serveCombined(t, standby, func(m *wamptest.Message) { standby.Yield(m, bytes.Equal(m.Args[0].([]byte), argument)) })
		result, err := c.Join(0).Call(combinedURI, argument)
		if err != nil {
			t.Fatal(err)
		}
		if !result.Args[0].(bool) {
			t.Error("the rerouted call's argument differs from the one that was sent")
		}
	})
}
