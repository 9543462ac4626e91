package calls_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// recordingWorker is a callee that records the first argument of its invocations, and its INTERRUPTs.
type recordingWorker struct {
	*wamptest.Client
	mu         sync.Mutex
	got        []int
	interrupts int
	stall      time.Duration // stall is how long the worker stops reading after the next invocation.
}

const neverAnswers = -1

// newRecordingWorker registers procedures that answer after the duration in takes. They never answer if takes is neverAnswers. A
// progressive call is answered only after its last chunk.
func newRecordingWorker(t *testing.T, c *routertest.Cluster, replica int, takes time.Duration, uris ...string) *recordingWorker {
	t.Helper()
	w := &recordingWorker{Client: c.Join(replica)}
	w.On(wamp.Interrupt, func(m *wamptest.Message) {
		w.mu.Lock()
		w.interrupts++
		w.mu.Unlock()
		w.Fail(m, wamp.ErrCanceled)
	})
	for _, uri := range uris {
		if _, err := w.Register(uri, nil, func(m *wamptest.Message) { w.invoked(m, takes) }); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

func (w *recordingWorker) invoked(m *wamptest.Message, takes time.Duration) {
	w.mu.Lock()
	stall := w.stall
	w.got, w.stall = append(w.got, int(m.Args[0].(int64))), 0
	w.mu.Unlock()
	time.Sleep(stall)
	if more, _ := m.Dict.Bool("progress"); takes != neverAnswers && !more {
		time.AfterFunc(takes, func() { w.Yield(m) })
	}
}

func (w *recordingWorker) stallFor(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.got, w.stall = nil, d
}

func (w *recordingWorker) seen() (got []int, interrupts int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.got), w.interrupts
}

func (w *recordingWorker) gotInOrder(t *testing.T, n int) {
	t.Helper()
	if got, _ := w.seen(); len(got) != n || !slices.IsSorted(got) {
		t.Errorf("got %d calls, want %d in order: %v", len(got), n, got)
	}
}

// numberedCalls starts n calls that cycle through uris. The arguments of each call are its index and a string of size bytes.
func numberedCalls(caller *wamptest.Client, n, size int, uris ...string) (answers []<-chan *wamptest.Message) {
	for i := range n {
		answers = append(answers, caller.StartCall(uris[i%len(uris)], i, strings.Repeat("x", size)))
	}
	return answers
}

// allEndIn checks that each call ends with the error URI want, or with a result if want is empty.
func allEndIn(t *testing.T, want string, answers ...<-chan *wamptest.Message) {
	t.Helper()
	for i, answer := range answers {
		select {
		case m := <-answer:
			if m == nil || m.URI != want {
				t.Fatalf("call %d ended in %+v, want %q", i, m, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("call %d has no answer", i)
		}
	}
}

// withProcedures runs a test on three replicas that declare each of uris as a WampProcedure with the given fields.
func withProcedures(t *testing.T, fields string, uris []string, test func(*testing.T, *routertest.Cluster)) {
	t.Parallel()
	documents := routertest.OpenRealm
	for _, uri := range uris {
		documents += routertest.Procedure(uri, "enforcement: Override, "+fields)
	}
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, test)
}

var queuePolicies = []string{"invoke: first", "invoke: roundrobin", "invoke: random, selection: {by: LeastBusy}"}

// spreadURIs are enough procedures that each replica owns some.
var spreadURIs = strings.Fields("a.a a.b a.c a.d a.e a.f a.g a.h a.i a.j a.k a.l")

func TestBurstWaitsInOrderAndIsCountedOnce(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, policy := range queuePolicies {
		t.Run(policy, func(t *testing.T) {
			withProcedures(t, policy+", concurrency: 10", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
				w := newRecordingWorker(t, c, 0, 10*time.Millisecond, suite.URI)
				for at := range 3 {
					w.stallFor(12 * time.Second)
					answers := numberedCalls(c.Join(at), 1100, 1000, suite.URI)
					time.Sleep(time.Second)
					before := c.LinkBytes()
					time.Sleep(3 * time.Second)
					if sent := c.LinkBytes() - before; sent > 100_000 {
						t.Errorf("the replicas exchanged %d bytes while the calls waited, want at most 100 kB", sent)
					}
					if n := c.Metrics().Sum("procedure_calls_waiting"); n != 1090 {
						t.Errorf("%v calls wait, want 1090", n)
					}
					allEndIn(t, "", answers...)
					w.gotInOrder(t, 1100)
				}
			})
		})
	}
}

func TestFullConnectionKeepsOrderAcrossProcedures(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for policy, uris := range map[string][]string{"invoke: first": spreadURIs[:3], "invoke: roundrobin": spreadURIs[:1]} {
		t.Run(policy, func(t *testing.T) {
			withProcedures(t, policy, append([]string{suite.URI}, uris...), func(t *testing.T, c *routertest.Cluster) {
				w := newRecordingWorker(t, c, 0, 0, uris...)
				newRecordingWorker(t, c, 0, 0, suite.URI)
				for at := range 3 {
					w.stallFor(2 * time.Second)
					caller, began := c.Join(at), time.Now()
					answers := numberedCalls(caller, 80, 100_000, uris...)
					if allEndIn(t, "", caller.StartCall(suite.URI, 0)); time.Since(began) > time.Second {
						t.Errorf("a call of another callee took %v, want at most 1 s", time.Since(began))
					}
					if time.Sleep(time.Second); c.Metrics(at).Sum("calls_queued") == 0 {
						t.Error("calls_queued = 0, want calls that wait for the full connection")
					}
					allEndIn(t, "", answers...)
					w.gotInOrder(t, 80)
				}
			})
		})
	}
}

func TestSessionCallsItselfBeyondItsConcurrency(t *testing.T) {
	withProcedures(t, "invoke: roundrobin, concurrency: 10", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		w := newRecordingWorker(t, c, 0, 0, suite.URI)
		allEndIn(t, "", numberedCalls(w.Client, 1100, 0, suite.URI)...)
		w.gotInOrder(t, 1100)
	})
}

// During a drain, the calls of a session to its own procedure stay in order. The drain pauses only the calls of other sessions.
func TestSessionCallsItselfInOrderDuringADrain(t *testing.T) {
	withProcedures(t, "invoke: roundrobin, concurrency: 1", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		w := newRecordingWorker(t, c, 0, 15*time.Millisecond, suite.URI)
		answers := []<-chan *wamptest.Message{w.StartCall(suite.URI, 0)}
		time.Sleep(time.Millisecond)
		drained := c.Drain(0)
		for i := 1; i < 120; i++ {
			answers = append(answers, w.StartCall(suite.URI, i))
			time.Sleep(11 * time.Millisecond)
		}
		allEndIn(t, "", answers...)
		w.gotInOrder(t, 120)
		<-drained
	})
}

func TestNoCallWaitsWhileACalleeIsIdle(t *testing.T) {
	withProcedures(t, "invoke: roundrobin, concurrency: 1", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		newRecordingWorker(t, c, 0, neverAnswers, suite.URI)
		quick := newRecordingWorker(t, c, 1, 100*time.Millisecond, suite.URI)
		began := time.Now()
		allEndIn(t, "", numberedCalls(c.Join(2), 10, 0, suite.URI)[1:]...)
		if quick.gotInOrder(t, 9); time.Since(began) > time.Second {
			t.Errorf("nine calls of 100ms took %v, want at most 1 s", time.Since(began))
		}
	})
}

func TestWaitingCallsOutliveTheReplicaOfTheirCallee(t *testing.T) {
	withProcedures(t, "concurrency: 1, hold: 2s", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		newRecordingWorker(t, c, 0, neverAnswers, suite.URI)
		answers := numberedCalls(c.Join(1), 10, 0, suite.URI)
		time.Sleep(3 * time.Second) // waiting for a busy callee does not use up the hold
		c.Kill(0)
		time.Sleep(time.Second)
		next := newRecordingWorker(t, c, 2, time.Second, suite.URI)
		allEndIn(t, wamp.ErrCanceled, answers[0])
		allEndIn(t, "", answers[1:]...)
		next.gotInOrder(t, 9)
	})
}

func TestPiecesWaitWithTheirCall(t *testing.T) {
	withProcedures(t, "concurrency: 1, hold: 1m", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		for at := range 2 {
			caller, options := c.Join(at), map[string]any{"progress": true}
			a, first := caller.StartOptions(suite.URI, options, nil, 0)
			b, second := caller.StartOptions(suite.URI, options, nil, 20)
			for i := 1; i < 20; i++ {
				caller.More(b, suite.URI, i == 19, 20+i)
				caller.More(a, suite.URI, i == 19, i)
			}
			time.Sleep(12 * time.Second)
			w := newRecordingWorker(t, c, 0, 0, suite.URI)
			allEndIn(t, "", first, second)
			w.gotInOrder(t, 40)
			w.Kill()
			time.Sleep(time.Second)
		}
	})
}

func TestEveryInvocationIsInterruptedOnce(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(c *routertest.Cluster, cancel func()){
		"no fault":                func(_ *routertest.Cluster, cancel func()) { cancel() },
		"owner restarted":         func(c *routertest.Cluster, cancel func()) { c.Restart(2); cancel() },
		"owner silent":            func(c *routertest.Cluster, cancel func()) { c.PowerOff(2); cancel() },
		"caller's replica killed": func(c *routertest.Cluster, _ func()) { c.Kill(1) },
		"caller's replica paused": func(c *routertest.Cluster, _ func()) { c.Pause(1); time.Sleep(2 * time.Second); c.Resume(1) },
	} {
		t.Run(name, func(t *testing.T) {
			withProcedures(t, "invoke: roundrobin", spreadURIs, func(t *testing.T, c *routertest.Cluster) {
				w, caller := newRecordingWorker(t, c, 0, neverAnswers, spreadURIs...), c.Join(1)
				calls := map[wamp.ID]<-chan *wamptest.Message{}
				for _, uri := range spreadURIs {
					request, answer := caller.StartOptions(uri, nil, nil, 0)
					calls[request] = answer
				}
				time.Sleep(3 * time.Second) // the routers' periodic audits must not interrupt open calls
				if _, n := w.seen(); n != 0 {
					t.Fatalf("the callee got %d INTERRUPTs before any call was canceled, want 0", n)
				}
				fault(c, func() {
					for request, answer := range calls {
						caller.Cancel(request, map[string]any{"mode": "kill"})
						allEndIn(t, wamp.ErrCanceled, answer)
					}
				})
				time.Sleep(time.Second)
				if _, n := w.seen(); n != len(calls) || c.Metrics(0).Sum("procedure_calls_in_flight") != 0 {
					t.Errorf("the callee got %d INTERRUPTs for %d calls, want one each and procedure_calls_in_flight = 0", n, len(calls))
				}
			})
		})
	}
}

// The first callee of a procedure learns the caller's identity exactly if it asks for it. That holds even when the owner of the
// procedure knows the callee before the caller's router does.
func TestFirstCalleeGetsTheCallerOnlyIfItAsks(t *testing.T) {
	withProcedures(t, "invoke: roundrobin", spreadURIs, func(t *testing.T, c *routertest.Cluster) {
		caller := c.Join(0)
		callee := c.Join(1)
		for i, uri := range spreadURIs {
			asks := i%3 != 0
			var calls sync.WaitGroup
			calls.Go(func() {
				for range 50 {
					answer := caller.StartCall(uri)
					calls.Go(func() { <-answer })
					time.Sleep(200 * time.Microsecond)
				}
			})
			_, err := callee.Register(uri, map[string]any{"disclose_caller": asks}, func(m *wamptest.Message) {
				_, named := m.Dict.Uint("caller")
				if named != asks {
					t.Errorf("an invocation of %s names the caller: %v, want %v", uri, named, asks)
				}
				callee.Yield(m)
			})
			if err != nil {
				t.Error(err)
			}
			calls.Wait()
			allEndIn(t, "", caller.StartCall(uri))
		}
	})
}

func TestUnregisterStaysBehindOwnCall(t *testing.T) {
	withProcedures(t, "invoke: roundrobin", spreadURIs, func(t *testing.T, c *routertest.Cluster) {
		s := c.Join(0)
		for _, uri := range spreadURIs {
			id, err := s.Register(uri, nil, func(m *wamptest.Message) { s.Yield(m) })
			if err != nil {
				t.Fatal(err)
			}
			allEndIn(t, "", s.StartCall(uri), s.Start(&wamp.Message{Type: wamp.Unregister, ID: id}))
		}
	})
}

func TestWhenAKeyLeavesItsCallee(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		fields string
		key    any
		size   int
		want   string // want is the sorted list of each callee's number of calls.
	}{
		"no key":          {"}", nil, 0, "[20 20 20]"},
		"full connection": {"}", "alice", 100_000, "[0 0 60]"},
		"concurrency":     {"}, concurrency: 20", "alice", 0, "[20 20 20]"},
		"whenBusy":        {", whenBusy: Wait}, concurrency: 20", "alice", 0, "[0 0 60]"},
	} {
		t.Run(name, func(t *testing.T) {
			fields := "invoke: roundrobin, selection: {by: Key, key: {argument: 1}" + test.fields
			withProcedures(t, fields, []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
				var workers []*recordingWorker
				for i := range 3 {
					workers = append(workers, newRecordingWorker(t, c, i, time.Second, suite.URI))
					workers[i].stallFor(time.Second)
				}
				caller := c.Join(0)
				var answers []<-chan *wamptest.Message
				for i := range 60 {
					answers = append(answers, caller.StartCall(suite.URI, i, test.key, strings.Repeat("x", test.size)))
				}
				allEndIn(t, "", answers...)
				var shares []int
				for _, w := range workers {
					got, _ := w.seen()
					w.gotInOrder(t, len(got))
					shares = append(shares, len(got))
				}
				if slices.Sort(shares); fmt.Sprint(shares) != test.want {
					t.Errorf("the callees got %v calls, want %s", shares, test.want)
				}
			})
		})
	}
}

func TestOnlyTimeAtTheCalleeEjectsIt(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		takes            time.Duration
		timeout, ejected int
	}{
		"overload":      {300 * time.Millisecond, 0, 0},
		"short timeout": {300 * time.Millisecond, 20, 0},
		"callee hangs":  {neverAnswers, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withProcedures(t, "invoke: first, concurrency: 1, timeout: 1s, outlierDetection: {}", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
				newRecordingWorker(t, c, 0, test.takes, suite.URI)
				newRecordingWorker(t, c, 1, 0, suite.URI)
				caller := c.Join(2)
				for i := range 80 {
					caller.StartOptions(suite.URI, map[string]any{"timeout": test.timeout}, nil, i)
					time.Sleep(100 * time.Millisecond)
				}
				if now := ejected(c.Router(0)); len(now) != test.ejected {
					t.Errorf("ejected: %v, want %d", now, test.ejected)
				}
			})
		})
	}
}

func TestSlowReaderDelaysNoOtherCaller(t *testing.T) {
	withProcedures(t, "invoke: first", []string{suite.URI, "a.stream"}, func(t *testing.T, c *routertest.Cluster) {
		w, streams := newRecordingWorker(t, c, 0, 0, suite.URI), make(chan *wamptest.Message, 1)
		if _, err := w.Register("a.stream", nil, func(m *wamptest.Message) { streams <- m }); err != nil {
			t.Fatal(err)
		}
		for at := range 2 {
			reads, other := make(chan struct{}), c.Join(2)
			_, answer := c.Join(at).StartOptions("a.stream", map[string]any{"receive_progress": true}, func(*wamptest.Message) { <-reads })
			stream := <-streams
			for i := range 60 {
				w.YieldOptions(stream, map[string]any{"progress": true}, strings.Repeat("x", 100_000))
				began := time.Now()
				if allEndIn(t, "", other.StartCall(suite.URI, i)); time.Since(began) > 100*time.Millisecond {
					t.Errorf("a call of another caller took %v, want at most 100 ms", time.Since(began))
				}
			}
			close(reads)
			w.Yield(stream)
			allEndIn(t, "", answer)
		}
	})
}

func TestCallerBeyondItsMemoryIsOnlySlowedDown(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{
		Replicas: 1, Documents: routertest.OpenRealm + routertest.Procedure(suite.URI, "hold: 1m, concurrency: 1"),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.CallMemory = new(resource.MustParse("64Ki")) },
	}, func(t *testing.T, c *routertest.Cluster) {
		caller, began := c.Join(0), time.Now()
		request, canceled := caller.StartOptions(suite.URI, nil, nil, 99)
		answers := numberedCalls(caller, 30, 10_000, suite.URI)
		caller.Cancel(request, nil)
		if allEndIn(t, wamp.ErrCanceled, canceled); time.Since(began) > 100*time.Millisecond {
			t.Errorf("CANCEL took %v, want at most 100 ms", time.Since(began))
		}
		time.Sleep(30 * time.Second)
		w := newRecordingWorker(t, c, 0, time.Millisecond, suite.URI)
		allEndIn(t, "", answers...)
		w.gotInOrder(t, 30)
	})
}

func TestBacklogDoesNotTravelToEachNewCallee(t *testing.T) {
	withProcedures(t, "invoke: roundrobin, concurrency: 1", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		newRecordingWorker(t, c, 0, neverAnswers, suite.URI)
		numberedCalls(c.Join(1), 100, 10_000, suite.URI)
		time.Sleep(time.Second)
		before := c.LinkBytes()
		for range 3 {
			w := newRecordingWorker(t, c, 2, neverAnswers, suite.URI)
			time.Sleep(100 * time.Millisecond)
			w.gotInOrder(t, 1)
		}
		if sent := c.LinkBytes() - before; sent > 100_000 {
			t.Errorf("the replicas exchanged %d bytes for three calls of 10 kB, want at most 100 kB", sent)
		}
	})
}

func TestHeldCallsOfAPatternKeepTheirOrder(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure("a.item", "match: prefix, invoke: single, hold: 5s")
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		const calls = 60
		caller, w := c.Join(0), &recordingWorker{Client: c.Join(1)}
		for i := range calls {
			caller.StartCall(fmt.Sprint("a.item.", i%7), i)
		}
		time.Sleep(time.Second)
		if _, err := w.Register("a.item", map[string]any{"match": "prefix"}, func(m *wamptest.Message) { w.invoked(m, 0) }); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		w.gotInOrder(t, calls)
	})
}

// Calls without a key stay in order beside calls with a key. Calls without a key travel through the owner of the procedure.
// Meanwhile, calls with a key fill the callee's concurrency, and the callee then gets room again.
func TestCallsWithoutAKeyKeepTheirOrderBesideKeys(t *testing.T) {
	withProcedures(t, "invoke: roundrobin, selection: {by: Key}, concurrency: 3", spreadURIs, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(10*time.Millisecond, 0)
		for _, uri := range spreadURIs {
			service, box := c.Join(0), suite.NewInbox()
			if _, err := service.Register(uri, nil, box.Put); err != nil {
				t.Fatal(err)
			}
			keyed := func() { service.StartOptions(uri, map[string]any{"rkey": "alice"}, nil, 0) }
			keyed()
			keyed()
			running := []*wamptest.Message{box.Next(t), box.Next(t)}
			service.StartCall(uri, 1)
			keyed()
			keyed()
			service.StartCall(uri, 2)
			for _, m := range running {
				service.Yield(m)
			}
			var got []int64
			for range 4 {
				m := box.Next(t)
				if service.Yield(m); m.Args[0] != int64(0) {
					got = append(got, m.Args[0].(int64))
				}
			}
			if !slices.Equal(got, []int64{1, 2}) {
				t.Errorf("%s: the calls without a key arrived as %v, want [1 2]", uri, got)
			}
		}
	})
}

// Calls return to the caller's router if their callee's connection is full. When that callee's router stops, they reach the new
// callee of their key in order.
func TestReturnedCallsMoveWithTheirKey(t *testing.T) {
	fields := "invoke: random, selection: {by: Key, key: {argument: 1}}"
	withProcedures(t, fields, []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		stalled := newRecordingWorker(t, c, 1, 0, suite.URI)
		other := newRecordingWorker(t, c, 2, 0, suite.URI)
		caller := c.Join(0)
		key := 0
		for ; ; key++ {
			allEndIn(t, "", caller.StartCall(suite.URI, 0, key))
			if got, _ := stalled.seen(); len(got) > 0 {
				break
			}
		}
		stalled.stallFor(2 * time.Second)
		other.stallFor(0)
		var answers []<-chan *wamptest.Message
		for i := range 40 {
			answers = append(answers, caller.StartCall(suite.URI, i, key, strings.Repeat("x", 100_000)))
		}
		time.Sleep(200 * time.Millisecond)
		stopped := c.Drain(1)
		allEndIn(t, "", answers...)
		<-stopped
		if got, _ := other.seen(); len(got) == 0 || !slices.IsSorted(got) {
			t.Errorf("the new callee of the key got %v, want at least one call, in ascending order", got)
		}
	})
}
