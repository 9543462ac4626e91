package failover_test

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests make planned handovers, with default durations, while the active instance has streams and long calls.

const leaveURI = "wamp.service.leave"

// offerStream registers a procedure that sends one progressive result and never ends.
func (i *instance) offerStream(uri string) {
	i.f.t.Helper()
	_, err := i.Register(uri, map[string]any{"invoke": i.f.invoke}, func(m *wamptest.Message) {
		i.YieldOptions(m, map[string]any{"progress": true}, i.name)
	})
	must.Succeed(i.f.t, err)
}

// openStream calls a procedure with receive_progress, and returns a channel that receives the final answer.
func (f *fenced) openStream(replica int, uri string) <-chan *wamptest.Message {
	_, end := f.c.Join(replica).StartOptions(uri, map[string]any{"receive_progress": true}, func(*wamptest.Message) {})
	return end
}

// expectSucceeded checks that a request has already been answered with RESULT.
func (f *fenced) expectSucceeded(what string, reply <-chan *wamptest.Message) {
	f.t.Helper()
	select {
	case m := <-reply:
		if m.Type != wamp.Result {
			f.t.Errorf("%s failed: %s %v", what, m.URI, m.Args)
		}
	default:
		f.t.Errorf("after %v, %s has no answer", f.elapsed(), what)
	}
}

// plannedHandover describes a handover away from the instance a. start returns the channel of the request that completes with the
// handover, or nil if there is no such request.
type plannedHandover struct {
	start     func(f *fenced, cluster string, active *instance) <-chan *wamptest.Message
	successor string
}

func handoverByEdit(documents string) func(*fenced, string, *instance) <-chan *wamptest.Message {
	return func(f *fenced, cluster string, _ *instance) <-chan *wamptest.Message {
		f.declareInTurn(cluster+documents, 0, 1, 2)
		return nil
	}
}

var plannedHandovers = map[string]plannedHandover{
	"switchover": {func(f *fenced, _ string, _ *instance) <-chan *wamptest.Message {
		return f.c.Join(1).StartCall(switchoverURI, "svc.a")
	}, "b"},
	"leave": {func(_ *fenced, _ string, active *instance) <-chan *wamptest.Message {
		return active.StartCall(leaveURI)
	}, "b"},
	"drain":    {handoverByEdit(serviceWith("svc", svcPrefixEntry, zeroTrafficFor("a"))), "b"},
	"failback": {handoverByEdit(serviceWith("svc", svcPrefixEntry, "failover: {prefer: [b], failbackAfter: 0s}")), "b"},
	"rename":   {handoverByEdit(serviceOf("renamed", svcPrefixEntry)), "a"},
}

// eachPlannedHandover runs a test for each kind of planned handover from the active instance a to a successor. The test calls
// handOver to start the handover, and the returned isOver to check that it has completed.
func eachPlannedHandover(t *testing.T, test func(t *testing.T, f *fenced, old *job, handOver func() (isOver func())), except ...string) {
	t.Parallel()
	for name, handover := range plannedHandovers {
		if slices.Contains(except, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			cluster := majorityOfThree
			withFenced(t, "first", cluster+serviceOf("svc", svcPrefixEntry), func(t *testing.T, f *fenced) {
				jobs := map[string]*job{}
				for replica, name := range []string{"a", "b"} {
					i := f.start(replica, name, "svc.a", "svc.b", "svc.long")
					i.offerStream("svc.watch")
					jobs[name] = i.runJob("svc.a", 0)
				}
				time.Sleep(2 * time.Second)
				term := f.expectServedBy("a", "svc.a")
				test(t, f, jobs["a"], func() func() {
					reply := handover.start(f, cluster, jobs["a"].instance)
					return func() {
						t.Helper()
						next := f.expectServedBy(handover.successor, "svc.a")
						jobs[handover.successor].expectTerm(next)
						jobs["a"].expectLeaseNeverLost()
						if next == term {
							t.Error("the term has not changed")
						}
						if reply != nil {
							f.expectSucceeded("the "+name, reply)
						}
					}
				})
			})
		})
	}
}

func expectWaitAtMost(t *testing.T, longest, limit time.Duration) {
	t.Helper()
	if longest > limit {
		t.Errorf("a short call waited %v, want at most %v", longest, limit)
	}
}

func TestShortCallsContinueWhileAHandoverWaitsForAStreamAndALongCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	eachPlannedHandover(t, func(t *testing.T, f *fenced, old *job, handOver func() func()) {
		viewer := f.c.Join(2)
		_, stream := viewer.StartOptions("svc.watch", map[string]any{"receive_progress": true}, func(*wamptest.Message) {})
		time.Sleep(time.Second)
		stop := f.startLoad()
		isOver := handOver()
		time.Sleep(12 * time.Second)
		long := f.startCall("svc.long", 15*time.Second)
		time.Sleep(14 * time.Second)
		state := old.state()
		if len(stream) > 0 || state.starts != 1 || state.term == 0 && !strings.HasSuffix(t.Name(), "leave") {
			t.Errorf("while the long call runs, the stream has %d answers and the job is %+v, want an open stream and the job's first run", len(stream), state)
		}
		long.expectAnswerFrom("a")
		time.Sleep(2 * time.Second)
		limit := 500 * time.Millisecond
		switch path.Base(t.Name()) {
		case "failback":
			f.expectServedBy("a", "svc.a")
			expectStreamOpen(t, stream)
			viewer.Kill()
			time.Sleep(time.Second)
		case "leave":
			limit = 1500 * time.Millisecond // A leaving instance pauses new calls shortly before it expects its last call to end.
			expectStreamOpen(t, stream)
		default:
			expectStreamOpen(t, stream)
		}
		expectWaitAtMost(t, stop(), limit)
		isOver()
	})
}

func expectStreamOpen(t *testing.T, stream <-chan *wamptest.Message) {
	t.Helper()
	if len(stream) > 0 {
		t.Errorf("the stream ended with %s, want it still open", (<-stream).URI)
	}
}

func expectEndedByHandover(t *testing.T, stream <-chan *wamptest.Message) {
	t.Helper()
	end := wamptest.Receive(t, stream)
	if end.URI != wamp.ErrCanceled || !strings.Contains(fmt.Sprint(end.Args), "finishWithin") {
		t.Errorf("the stream ended with %s %v, want canceled with a mention of finishWithin", end.URI, end.Args)
	}
}

// New calls of an endless stream do not delay a handover. Each visitor of a web page opens the same stream, so some stream is always
// younger than finishWithin.
func TestNewCallersOfAnEndlessStreamDoNotDelayAHandover(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	eachPlannedHandover(t, func(t *testing.T, f *fenced, _ *job, handOver func() func()) {
		stop := f.startLoad()
		streams := []<-chan *wamptest.Message{f.openStream(2, "svc.watch")}
		time.Sleep(time.Second)
		isOver := handOver()
		for range 3 {
			time.Sleep(6 * time.Second)
			streams = append(streams, f.openStream(2, "svc.watch"))
		}
		time.Sleep(4 * time.Second)
		expectWaitAtMost(t, stop(), 500*time.Millisecond)
		isOver()
		time.Sleep(restOfEndlessStream + 18*time.Second)
		for _, stream := range streams {
			if path.Base(t.Name()) == "rename" {
				expectStreamOpen(t, stream)
			} else {
				expectEndedByHandover(t, stream)
			}
		}
	}, "failback", "leave") // These two handovers are skipped, because they wait for all streams.
}

// A handover completes under traffic that keeps a long call open at all times. The fence fails the test if the term changes during
// such a call.
func TestSwitchoverCompletesAlthoughALongCallIsAlwaysOpen(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, c := range map[string]struct{ every, takes, wait, within time.Duration }{
		"overlapping calls of 2 s":        {time.Second, 2 * time.Second, 2500 * time.Millisecond, 8 * time.Second},
		"calls of 15 s one after another": {15 * time.Second, 15 * time.Second, 3500 * time.Millisecond, 33 * time.Second},
		"overlapping calls of 9 s":        {time.Second, 9 * time.Second, 9500 * time.Millisecond, 60 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", serviceOf("svc", svcPrefixEntry), func(t *testing.T, f *fenced) {
				f.start(0, "a").runJob("svc.a", 0)
				f.start(1, "b").runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				var switchover <-chan *wamptest.Message
				admin := f.c.Join(1)
				wait := f.callRepeatedly(500*time.Millisecond, c.within, "svc.a", 10)
				for at := time.Duration(0); at < c.within; at += c.every {
					f.startCall("svc.b", c.takes)
					time.Sleep(c.every / 2)
					if switchover == nil {
						switchover = admin.StartCall(switchoverURI, "svc.a")
					}
					time.Sleep(c.every / 2)
					if len(switchover) > 0 {
						break
					}
				}
				f.expectSucceeded("the switchover", switchover)
				expectWaitAtMost(t, wait(), c.wait)
			})
		})
	}
}

// A failback waits for a gap between long calls if no acceptably short pause would let them finish. With long calls of two
// procedures the router cannot foresee that, so a few failed pauses are allowed.
func TestFailbackWaitsForAGapBetweenLongCalls(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const busy = 3 * time.Minute
	for name, c := range map[string]struct {
		uris         []string
		every, takes time.Duration
		pauses       int
	}{
		"calls shorter than finishWithin": {[]string{"svc.b"}, 3 * time.Second, 15 * time.Second, 0},
		"calls longer than finishWithin":  {[]string{"svc.b"}, 5 * time.Second, 25 * time.Second, 0},
		"long calls of two procedures":    {[]string{"svc.b", "svc.long"}, 12 * time.Second, 23 * time.Second, 3},
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", serviceWith("svc", svcPrefixEntry, "failover: {prefer: [b], failbackAfter: 1s}"), func(t *testing.T, f *fenced) {
				old := f.start(0, "a", "svc.a", "svc.b", "svc.long").runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				wait := f.callRepeatedly(time.Second, busy, "svc.a", 10)
				for i := range int(busy / c.every) {
					f.startCall(c.uris[i%len(c.uris)], c.takes)
					if i == 0 {
						f.start(1, "b", "svc.a", "svc.b", "svc.long")
					}
					time.Sleep(c.every)
				}
				expectWaitAtMost(t, wait(), min(time.Duration(c.pauses), 1)*8*time.Second+500*time.Millisecond)
				if starts := old.state().starts; starts > 1+c.pauses {
					t.Errorf("the job has started %d times, want at most %d", starts, 1+c.pauses)
				}
				time.Sleep(c.takes + 10*time.Second)
				f.expectServedBy("b", "svc.a")
			})
		})
	}
}

func TestFailbackHappensBetweenTwoConsecutiveLongCalls(t *testing.T) {
	withFenced(t, "first", serviceWith("svc", svcPrefixEntry, "failover: {prefer: [b], failbackAfter: 1s}"), func(t *testing.T, f *fenced) {
		f.start(0, "a")
		time.Sleep(2 * time.Second)
		wait := f.callRepeatedly(500*time.Millisecond, 20*time.Second, "svc.a", 10)
		for i := range 4 {
			long := f.startCall("svc.b", 5*time.Second)
			if i == 0 {
				f.start(1, "b")
			}
			must.Succeed(f.t, long.await().err)
		}
		f.expectServedBy("b", "svc.a")
		expectWaitAtMost(t, wait(), 1500*time.Millisecond)
	})
}

// When a drain is withdrawn while a failback is due, the handover continues as an ordinary failback. It must not force a final pause
// of all calls, as a drain may.
func TestFailbackPausesNoCallsAfterADrainIsUndone(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const failback = "failover: {prefer: [b], failbackAfter: 1s}"
	withFenced(t, "first", serviceWith("svc", svcPrefixEntry, failback), func(t *testing.T, f *fenced) {
		f.start(0, "a")
		time.Sleep(2 * time.Second)
		waitForLong := f.callRepeatedly(5*time.Second, 2*time.Minute, "svc.b", 25000)
		time.Sleep(time.Second)
		f.start(1, "b")
		time.Sleep(3 * time.Second)
		f.declareInTurn(serviceWith("svc", svcPrefixEntry, failback+", "+zeroTrafficFor("a")), 0, 1, 2)
		time.Sleep(3 * time.Second)
		f.declareInTurn(serviceWith("svc", svcPrefixEntry, failback), 0, 1, 2)
		expectWaitAtMost(t, f.callRepeatedly(time.Second, 100*time.Second, "svc.a", 10)(), 500*time.Millisecond)
		waitForLong()
	})
}

// A leaving instance completes its handover within the grace period. Kubernetes kills it 30 s after SIGTERM, together with any calls
// that it has accepted since.
func TestTerminatingInstanceHandsOverWithinThePodsGracePeriodDespiteLongCalls(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, c := range map[string]struct {
		every, takes time.Duration
		calls        int
		wait         time.Duration
	}{
		"calls of 15 s without a gap":                {5 * time.Second, 15 * time.Second, 12, 15 * time.Second},
		"calls of 9.5 s without a gap":               {500 * time.Millisecond, 9500 * time.Millisecond, 100, 10 * time.Second},
		"a few calls of 15 s that overlap by chance": {21 * time.Second / 2, 15 * time.Second, 3, 8 * time.Second},
		"calls that overlap briefly":                 {13 * time.Second, 15 * time.Second, 5, 8 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", serviceOf("svc", svcPrefixEntry), func(t *testing.T, f *fenced) {
				a := f.start(0, "a")
				f.start(1, "b")
				time.Sleep(2 * time.Second)
				wait := f.callRepeatedly(500*time.Millisecond, 50*time.Second, "svc.a", 10)
				waitForLong := f.callRepeatedly(c.every, time.Duration(c.calls)*c.every, "svc.b", c.takes.Milliseconds())
				time.Sleep(16 * time.Second)
				leave := a.StartCall(leaveURI)
				time.Sleep(27 * time.Second)
				f.expectSucceeded("the leave", leave)
				expectWaitAtMost(t, wait(), c.wait)
				waitForLong()
			})
		})
	}
}

// A call that starts while a switchover waits for earlier calls does not fail the switchover by outlasting finishWithin. Without
// that wait, the call would have gone to the successor.
func TestSwitchoverSucceedsAlthoughACallStartedMeanwhileExceedsFinishWithin(t *testing.T) {
	withFenced(t, "first", serviceWith("svc", svcPrefixEntry, "failover: {finishWithin: 4s}"), func(_ *testing.T, f *fenced) {
		f.start(0, "a")
		f.start(1, "b")
		time.Sleep(time.Second)
		f.startCall("svc.a", 3*time.Second)
		time.Sleep(time.Second)
		switchover := f.c.Join(1).StartCall(switchoverURI, "svc.a")
		time.Sleep(time.Second)
		f.startCall("svc.b", 15*time.Second)
		time.Sleep(17 * time.Second)
		f.expectSucceeded("the switchover", switchover)
		f.expectServedBy("b", "svc.a")
	})
}

func TestShortCallsContinueWhileAServiceMergeWaitsForAStream(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withFenced(t, "first", majorityOfThree+serviceOf("one", "{uri: svc.a}, {uri: svc.watch}")+serviceOf("two", "{uri: svc.b}"), func(t *testing.T, f *fenced) {
		a := f.start(0, "a", "svc.a")
		a.offerStream("svc.watch")
		b := f.start(1, "b", "svc.b")
		a.register("svc.b")
		b.register("svc.a")
		b.offerStream("svc.watch")
		time.Sleep(2 * time.Second)
		f.expectServedBy("b", "svc.b")
		stream := f.openStream(2, "svc.watch")
		time.Sleep(time.Second)
		stop := f.startLoad()
		f.declareInTurn(majorityOfThree+serviceOf("svc", svcPrefixEntry), 1, 0, 2)
		time.Sleep(23 * time.Second)
		expectWaitAtMost(t, stop(), time.Second)
		f.expectServedBy("a", "svc.a", "svc.b")
		expectStreamOpen(t, stream)
	})
}

func TestTerminatingInstanceStillGetsTheNestedCallsThatItsOpenCallsNeed(t *testing.T) {
	withFenced(t, "first", serviceWith("svc", svcPrefixEntry, "failover: {prefer: [a], failbackAfter: 0s}"), func(t *testing.T, f *fenced) {
		a := f.standbyService.start(0, "a")
		time.Sleep(time.Second)
		f.standbyService.start(1, "b")
		f.registerRelay(2, "second", "svc.b", 10)
		wait := f.callRepeatedly(time.Second, time.Second, "svc.a", 1500, "second")
		time.Sleep(500 * time.Millisecond)
		_, err := a.Call(leaveURI)
		must.Succeed(f.t, err)
		expectWaitAtMost(t, wait(), 1600*time.Millisecond)

		time.Sleep(5 * time.Second) // the instance is preferred, and must not take over again
		f.expectAnswer(2, "b")
		f.expectCalledInOrder("a", "b")
	})
}

func TestRequestToHandOverBeforeShutdownReturnsAtOnceIfThereIsNoStandby(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"first", "single", "roundrobin"} {
		t.Run(invoke, func(t *testing.T) {
			withFenced(t, invoke, serviceWith("svc", svcPrefixEntry, "invoke: "+invoke), func(t *testing.T, f *fenced) {
				a := f.start(0, "a")
				a.runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				f.startCall("svc.b", 10*time.Second)
				time.Sleep(time.Second)
				for _, session := range []*wamptest.Client{a.Client, a.Client, f.c.Join(1)} {
					reply := session.StartCall(leaveURI)
					time.Sleep(100 * time.Millisecond)
					f.expectSucceeded("the leave", reply)
				}
				must.Succeed(f.t, f.startCall("svc.a", 0).await().err)
			})
		})
	}
}

func TestStreamOfAnEjectedInstanceDoesNotDelayTheTakeOver(t *testing.T) {
	procedures := svcPrefixEntry + ", {uri: svc.a, timeout: 1s}"
	withFenced(t, "first", majorityOfThree+serviceWith("svc", procedures, "outlierDetection: {consecutiveFailures: 1}"), func(t *testing.T, f *fenced) {
		hung := f.start(0, "hung", "svc.b")
		hung.offerStream("svc.watch")
		_, err := hung.Register("svc.a", map[string]any{"invoke": "first"}, func(*wamptest.Message) {})
		must.Succeed(f.t, err)
		f.start(1, "standby")
		time.Sleep(2 * time.Second)
		stream := f.openStream(2, "svc.watch")
		f.startCall("svc.a", 0).await()
		time.Sleep(time.Second)
		began := time.Now()
		f.expectServedBy("standby", "svc.a")
		expectWaitAtMost(t, time.Since(began), time.Second)
		if end := wamptest.Receive(t, stream); end.URI != wamp.ErrCanceled {
			t.Errorf("the stream ended with %s %v, want %v", end.URI, end.Args, wamp.ErrCanceled)
		}
	})
}
