package failover_test

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// race is an idempotent call that is open at a frozen callee, and at a second one.
type race struct {
	caller         *wamptest.Client
	request        wamp.ID
	reply          <-chan *wamptest.Message
	progress       chan any // the first arguments of the progressive results
	frozen, second *hostedCallee
	// original and duplicate are the invocations of frozen and second.
	original, duplicate *wamptest.Message
}

// startRace freezes a callee at router 0 during a call at the router callerAt, and waits for the duplicate.
func startRace(t *testing.T, c *routertest.Cluster, callerAt int, invoke string) *race {
	t.Helper()
	r := &race{caller: c.Join(callerAt), progress: make(chan any, 8)}
	r.frozen = startHosted(t, c, 0, "frozen", invoke)
	options := map[string]any{"receive_progress": true, "timeout": 50_000}
	r.request, r.reply = r.caller.StartOptions(suite.URI, options, func(m *wamptest.Message) { r.progress <- m.Args[0] }, holdCall)
	r.original = wamptest.Receive(t, r.frozen.held)
	r.second = startHosted(t, c, 1, "second", invoke)
	r.frozen.freeze()
	time.Sleep(givesWayAfter - 100*time.Millisecond)
	if len(r.second.held) > 0 {
		t.Fatalf("the call was sent again before %v", givesWayAfter)
	}
	time.Sleep(takeOverWithin - givesWayAfter)
	if len(r.second.held) != 1 {
		t.Fatalf("the second callee has got %d calls, want 1", len(r.second.held))
	}
	r.duplicate = <-r.second.held
	return r
}

// settle thaws the frozen callee, and lets all messages arrive.
func (r *race) settle() {
	r.frozen.thaw()
	time.Sleep(100 * time.Millisecond)
}

func (r *race) wantInterrupts(t *testing.T, frozen, second int32) {
	t.Helper()
	r.settle()
	if got, want := [2]int32{r.frozen.interrupts.Load(), r.second.interrupts.Load()}, [2]int32{frozen, second}; got != want {
		t.Errorf("the frozen and the second callee got %v interrupts, want %v", got, want)
	}
}

// withRaces runs a test with the caller at the router of each callee, and at a third one.
func withRaces(t *testing.T, fields string, test func(*testing.T, *routertest.Cluster, *race)) {
	for callerAt := range 3 {
		withFields(t, "invoke: roundrobin, idempotent: true"+fields, func(t *testing.T, c *routertest.Cluster) {
			test(t, c, startRace(t, c, callerAt, "roundrobin"))
		})
	}
}

func TestIdempotentCallOfAFrozenCalleeIsAnsweredByAnother(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"roundrobin", "random", "first", "last"} {
		withFields(t, "idempotent: true, invoke: "+invoke, func(t *testing.T, c *routertest.Cluster) {
			r := startRace(t, c, 2, invoke)
			if got := wamptest.Details(r.duplicate)["caller"]; got != wamptest.Details(r.original)["caller"] {
				t.Errorf("the duplicate names the caller %v, want the same as in %v", got, wamptest.Details(r.original))
			}
			r.second.Yield(r.duplicate, "second")
			wantAnswerOf(t, r.caller, r.reply, "second")
			r.frozen.Yield(r.original, "frozen") // a second answer would fail the caller
			r.wantInterrupts(t, 1, 0)
		})
	}
}

func TestLongComputationStillAnswersItsDuplicatedCall(t *testing.T) {
	t.Parallel()
	withRaces(t, "", func(t *testing.T, c *routertest.Cluster, r *race) {
		third := startHosted(t, c, 2, "third", "roundrobin")
		r.second.freeze()
		time.Sleep(2 * givesWayWithin)
		if len(third.held) > 0 {
			t.Error("a third callee has got the call, want it sent only once more")
		}
		r.frozen.Yield(r.original, "frozen")
		r.settle()
		wantOutcomeNow(t, r.reply, "frozen")
		r.second.thaw()
		r.wantInterrupts(t, 0, 1)
	})
}

func TestErrorOfTheSecondCalleeIsAnAnswer(t *testing.T) {
	t.Parallel()
	withRaces(t, "", func(t *testing.T, _ *routertest.Cluster, r *race) {
		r.second.Fail(r.duplicate, "com.example.sold_out")
		r.wantInterrupts(t, 1, 0)
		wantOutcomeNow(t, r.reply, "com.example.sold_out")
	})
}

func TestDuplicatedCallOutlivesEitherCallee(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*race){
		"the second is lost":  func(r *race) { r.second.Kill() },
		"the second declines": func(r *race) { r.second.Fail(r.duplicate, wamp.ErrUnavailable) },
	} {
		t.Run(name, func(t *testing.T) {
			withRaces(t, "", func(t *testing.T, _ *routertest.Cluster, r *race) {
				end(r)
				time.Sleep(givesWayWithin)
				r.frozen.Yield(r.original, "frozen")
				r.settle()
				wantOutcomeNow(t, r.reply, "frozen")
			})
		})
	}
	t.Run("the frozen one is lost", func(t *testing.T) {
		withRaces(t, "", func(t *testing.T, _ *routertest.Cluster, r *race) {
			r.frozen.Kill()
			r.settle()
			if len(r.second.held) > 0 {
				t.Error("the second callee has got the call again, want it to finish the duplicate")
			}
			r.second.Yield(r.duplicate, "second")
			wantAnswerOf(t, r.caller, r.reply, "second")
		})
	})
}

func TestBothDeliveriesOfADuplicatedCallCountAsAttempts(t *testing.T) {
	t.Parallel()
	for fields, want := range map[string]string{", failover: {maxAttempts: 2}": wamp.ErrCanceled, ", failover: {maxAttempts: 3}": "third"} {
		withRaces(t, fields, func(t *testing.T, c *routertest.Cluster, r *race) {
			third := startHosted(t, c, 2, "third", "roundrobin")
			r.frozen.Kill()
			r.settle()
			r.second.Kill()
			r.settle()
			if len(third.held) > 0 {
				third.Yield(<-third.held, "third")
			}
			r.settle()
			wantOutcomeNow(t, r.reply, want)
		})
	}
}

func TestCallerGetsTheStreamOfOneCalleeOnly(t *testing.T) {
	t.Parallel()
	progress := map[string]any{"progress": true}
	for _, first := range []string{"frozen", "second"} {
		withRaces(t, "", func(t *testing.T, _ *routertest.Cluster, r *race) {
			r.settle()
			winner, won, loser, lost := r.frozen, r.original, r.second, r.duplicate
			if first == "second" {
				winner, won, loser, lost = loser, lost, winner, won
			}
			loser.freeze() // so that it sends its results before it reads the interrupt
			winner.YieldOptions(won, progress, 1)
			time.Sleep(100 * time.Millisecond)
			loser.YieldOptions(lost, progress, -1)
			loser.Yield(lost, loser.name)
			loser.thaw()
			time.Sleep(100 * time.Millisecond)
			winner.YieldOptions(won, progress, 2)
			winner.Yield(won, winner.name)
			wantAnswerOf(t, r.caller, r.reply, first)
			var got []any
			for len(r.progress) > 0 {
				got = append(got, <-r.progress)
			}
			if want := []any{int64(1), int64(2)}; !slices.Equal(got, want) {
				t.Errorf("the progressive results are %v, want %v", got, want)
			}
		})
	}
}

func TestEndOfADuplicatedCallInterruptsBothCallees(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*race){
		"cancel":      func(r *race) { r.caller.Cancel(r.request, nil) },
		"kill":        func(r *race) { r.caller.Cancel(r.request, map[string]any{"mode": "kill"}) },
		"timeout":     func(*race) { time.Sleep(40 * time.Second) },
		"caller left": func(r *race) { r.caller.Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			withRaces(t, "", func(t *testing.T, _ *routertest.Cluster, r *race) {
				end(r)
				r.wantInterrupts(t, 1, 1)
			})
		})
	}
}

func TestDuplicateGoesToAStandbyThatAnswersPings(t *testing.T) {
	t.Parallel()
	withFields(t, "invoke: first, idempotent: true", func(t *testing.T, c *routertest.Cluster) {
		active, silent := startActiveAndOther(t, c, 0, "first")
		startHosted(t, c, 2, "healthy", "first")
		active.freeze()
		reply := c.Join(2).StartCall(suite.URI)
		time.Sleep(5 * time.Second)
		silent.freeze()
		time.Sleep(givesWayWithin - 5*time.Second)
		wantOutcomeNow(t, reply, "healthy")
	})
}

func TestDuplicateWaitsForACalleeThatAnswersPings(t *testing.T) {
	t.Parallel()
	withFields(t, "invoke: roundrobin, idempotent: true", func(t *testing.T, c *routertest.Cluster) {
		startHosted(t, c, 0, "frozen", "roundrobin").freeze()
		reply := c.Join(2).StartCall(suite.URI)
		time.Sleep(3 * givesWayAfter)
		startHosted(t, c, 1, "late", "roundrobin")
		time.Sleep(time.Second)
		wantOutcomeNow(t, reply, "late")
	})
}

func TestCallStaysWithItsFrozenCalleeUnlessItMayBeDuplicated(t *testing.T) {
	t.Parallel()
	test := func(t *testing.T, c *routertest.Cluster, invoke string) {
		active, _ := startActiveAndOther(t, c, 0, invoke)
		active.freeze()
		caller := c.Join(2)
		reply := caller.StartCall(suite.URI)
		time.Sleep(3 * givesWayAfter)
		active.thaw()
		wantAnswerOf(t, caller, reply, "active")
	}
	withPolicies(t, []string{"roundrobin", "first"}, test)
	for _, fields := range []string{"failover: {maxAttempts: 1}", "failover: {unresponsiveAfter: 1m}"} {
		withFields(t, "invoke: roundrobin, idempotent: true, "+fields, func(t *testing.T, c *routertest.Cluster) { test(t, c, "roundrobin") })
	}
}

func TestDuplicateThatEndsWithoutAnAnswerGoesToTheNextCallee(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*race){
		"lost": func(r *race) { r.second.Kill() },
		"declined": func(r *race) {
			// A delivery that is declined is no attempt, however often that happens.
			for range 20 {
				r.second.Fail(r.duplicate, wamp.ErrUnavailable)
				time.Sleep(time.Second)
				if len(r.second.held) > 0 {
					r.duplicate = <-r.second.held
				}
			}
			r.second.Kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withRaces(t, ", failover: {maxAttempts: 3}", func(t *testing.T, c *routertest.Cluster, r *race) {
				end(r)
				third := startHosted(t, c, 2, "third", "roundrobin")
				time.Sleep(time.Second)
				if len(third.held) != 1 {
					t.Fatalf("the third callee has got %d calls, want 1", len(third.held))
				}
				third.Yield(<-third.held, "third")
				wantAnswerOf(t, r.caller, r.reply, "third")
				r.wantInterrupts(t, 1, 0)
			})
		})
	}
}

func TestDuplicatesThatCrashTheirCalleesAreLimited(t *testing.T) {
	t.Parallel()
	for fields, want := range map[string]int{"": 3, ", failover: {maxAttempts: 2}": 1, ", failover: {maxAttempts: 5}": 4} {
		withFields(t, "invoke: roundrobin, idempotent: true"+fields, func(t *testing.T, c *routertest.Cluster) {
			frozen := startHosted(t, c, 0, "frozen", "roundrobin")
			reply := c.Join(2).StartCall(suite.URI, holdCall)
			original := wamptest.Receive(t, frozen.held)
			frozen.freeze()
			crashes := 0
			worker := startHosted(t, c, 1, "worker", "roundrobin")
			for range 300 {
				time.Sleep(100 * time.Millisecond)
				if len(worker.held) > 0 {
					crashes++
					worker.Kill()
					worker = startHosted(t, c, 1, "worker", "roundrobin")
				}
			}
			if crashes != want {
				t.Errorf("the call has crashed %d callees, want %d", crashes, want)
			}
			frozen.thaw()
			frozen.Yield(original, "frozen")
			time.Sleep(100 * time.Millisecond)
			wantOutcomeNow(t, reply, "frozen")
		})
	}
}
