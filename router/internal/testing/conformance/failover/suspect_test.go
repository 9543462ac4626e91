package failover_test

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const countURI = "com.example.count"

var countDocuments = routertest.OpenRealm + routertest.Procedure(countURI, "invoke: roundrobin, idempotent: true")

func startCounter(t *testing.T, callee *wamptest.Client, handle func(*wamptest.Message)) {
	t.Helper()
	if _, err := callee.Register(countURI, map[string]any{"invoke": "roundrobin"}, handle); err != nil {
		t.Fatal(err)
	}
}

// An idempotent call that ends the session of each callee is given up early. The other open calls of those callees are answered.
func TestIdempotentCallThatCrashesItsCalleesIsNotRetriedForever(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		argument string
		work     time.Duration // work is the duration of the other calls.
		ends     int32
		cause    string
	}{
		"argument too large for the callee": {strings.Repeat("x", 1_200_000), 50 * time.Millisecond, 2, "larger than their library accepts"},
		"argument that crashes the callee":  {"crash", 0, 3, "crash them"},
	} {
		t.Run(name, func(t *testing.T) {
			log := &logbuffer.Buffer{}
			cfg := routertest.Config{Replicas: 3, Documents: countDocuments, Logger: slog.New(slog.NewTextHandler(log, nil))}
			routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				var ended atomic.Int32
				for i := range 5 {
					callee := c.Join(i)
					startCounter(t, callee, func(m *wamptest.Message) {
						if m.Args[0] == test.argument {
							ended.Add(1)
							go callee.Kill()
							return
						}
						time.AfterFunc(test.work, func() { callee.Yield(m) })
					})
				}
				caller := c.Join(0)
				other := c.Join(1)
				var fatal <-chan *wamptest.Message
				var others []<-chan *wamptest.Message
				for i := range 200 {
					if i == 20 {
						fatal = caller.StartCall(countURI, test.argument)
					}
					others = append(others, other.StartCall(countURI, "x"))
					time.Sleep(10 * time.Millisecond)
				}
				_, err := caller.Await(fatal)
				if wamptest.URI(err) != wamp.ErrCanceled || !strings.Contains(err.Error(), countURI) || !strings.Contains(err.Error(), test.cause) {
					t.Errorf("the call ended with %v, want canceled with the procedure's URI and %q", err, test.cause)
				}
				if ended.Load() != test.ends {
					t.Errorf("%d sessions ended, want %d", ended.Load(), test.ends)
				}
				for i, answer := range others {
					if _, err := other.Await(answer); err != nil {
						t.Errorf("call %d of another caller: unexpected error: %v", i, err)
					}
				}
				if n := strings.Count(log.String(), "realm=realm1 procedure="+countURI+" bytes="); n != 1 {
					t.Errorf("%d log lines name the call, want 1", n)
				}
			})
		})
	}
}

// A long call is sent again while its callees are killed one after another, as in a rollout. It is not suspected of crashing them.
func TestLongIdempotentCallSucceedsAlthoughSixCalleesAreKilledInTurn(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{Documents: countDocuments}, func(t *testing.T, c *routertest.Cluster) {
		const kills = 6
		var deliveries atomic.Int32
		for i := range kills + 1 {
			callee := c.Join(i)
			startCounter(t, callee, func(m *wamptest.Message) {
				if deliveries.Add(1) > kills {
					callee.Yield(m)
					return
				}
				time.AfterFunc(1100*time.Millisecond, callee.Kill)
			})
		}
		if _, err := c.Join(0).Call(countURI, "x"); err != nil {
			t.Error(err)
		}
	})
}

// Callees that leave with GOODBYE have neither crashed nor refused a call for its size, so the call is sent to the next one.
func TestIdempotentCallSucceedsAlthoughSeveralCalleesInTurnLeaveWithGoodbye(t *testing.T) {
	t.Parallel()
	for name, argument := range map[string]string{"small call": "x", "large call": strings.Repeat("x", 40_000)} {
		t.Run(name, func(t *testing.T) {
			routertest.Everywhere(t, routertest.Config{Documents: countDocuments}, func(t *testing.T, c *routertest.Cluster) {
				const stops = 4
				var deliveries atomic.Int32
				for i := range stops + 1 {
					callee := c.Join(i)
					startCounter(t, callee, func(m *wamptest.Message) {
						if deliveries.Add(1) > stops {
							callee.Yield(m)
							return
						}
						if err := callee.Send(&wamp.Message{Type: wamp.Goodbye, URI: "wamp.close.close_realm"}); err != nil {
							t.Errorf("sending GOODBYE: %v", err)
						}
					})
				}
				if _, err := c.Join(0).Call(countURI, argument); err != nil {
					t.Errorf("the call ended with %v, want the result of the last callee", err)
				}
			})
		})
	}
}

func TestUnsupportedCallOptionIsLoggedOnlyOnceForRepeatedCalls(t *testing.T) {
	t.Parallel()
	log := &logbuffer.Buffer{}
	cfg := routertest.Config{Documents: countDocuments, Logger: slog.New(slog.NewTextHandler(log, nil))}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		startCounter(t, callee, func(m *wamptest.Message) { callee.Yield(m) })
		for range 3 {
			caller := c.Join(0)
			options := map[string]any{"runon": "all", "runmode": nil}
			_, answer := caller.StartOptions(countURI, options, nil)
			if _, err := caller.Await(answer); err != nil {
				t.Fatal(err)
			}
		}
		for option, want := range map[string]int{"runon": 1, "runmode": 0} {
			if n := strings.Count(log.String(), "option="+option+" procedure="+countURI); n != want {
				t.Errorf("%d log lines for %s, want %d", n, option, want)
			}
		}
	})
}
