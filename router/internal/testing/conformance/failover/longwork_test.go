package failover_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests combine each kind of long work with each kind of planned handover. Short calls and a job run alongside, and the
// declarations have default durations.

const (
	workURI = "svc.work"
	forever = time.Hour
	// clientCallTimeout is the default call timeout of the client packages.
	clientCallTimeout = 10 * time.Second
	// restOfEndlessStream is how long a stream continues at most after a handover has waited finishWithin for it.
	restOfEndlessStream = 41 * time.Second
)

// longWork describes the calls of svc.work in one test case.
type longWork struct {
	// every is the interval between the starts of two calls. The duration of a call is between least and most.
	every, least, most time.Duration
	timeout            time.Duration
	streams            bool
	// besideShort reports that svc.work also gets short calls.
	besideShort bool
}

var longWorks = map[string]longWork{
	"calls of 1 s":                        {every: 300 * time.Millisecond, least: time.Second, most: time.Second, timeout: clientCallTimeout},
	"calls of 4 s":                        {every: 500 * time.Millisecond, least: 4 * time.Second, most: 4 * time.Second, timeout: clientCallTimeout},
	"calls of 15 s":                       {every: 2 * time.Second, least: 15 * time.Second, most: 15 * time.Second, timeout: time.Minute},
	"streams of 5 to 15 s":                {every: time.Second, least: 5 * time.Second, most: 15 * time.Second, timeout: time.Minute, streams: true},
	"rare calls of 15 s among short ones": {every: 29 * time.Second, least: 15 * time.Second, most: 15 * time.Second, timeout: time.Minute, besideShort: true},
	"calls of 1 to 3 s among short ones":  {every: 400 * time.Millisecond, least: time.Second, most: 3 * time.Second, timeout: clientCallTimeout, besideShort: true},
}

// longWorkFixture is a service with the active instance a and the standby b.
type longWorkFixture struct {
	*fenced
	fields string
	active *instance
	jobs   []*job
	done   chan struct{}
	// running tracks the goroutines of the callers and of watchJobs.
	running sync.WaitGroup

	// The fields below are guarded by standbyService.mu.
	errors []*wamptest.Message
	// longestWait is the longest wait of a short call, and jobIdle is the longest time in which no job ran.
	longestWait, jobIdle time.Duration
	// working counts the open calls of svc.work, by instance. overlapped reports that two instances had such calls at the same time.
	working    map[string]int
	overlapped bool
}

// withLongWork runs a test in which svc.work has the given duringHandover policy.
func withLongWork(t *testing.T, cluster, policy string, test func(*testing.T, *longWorkFixture)) {
	procedures := svcPrefixEntry + ", {uri: svc.work, duringHandover: " + policy + "}"
	withFenced(t, "first", cluster+serviceOf("svc", procedures), func(t *testing.T, f *fenced) {
		w := &longWorkFixture{fenced: f, fields: cluster + serviceWith("svc", procedures, "%s"), done: make(chan struct{}), working: map[string]int{}}
		w.active = w.startInstance(0, "a")
		w.startInstance(1, "b")
		time.Sleep(2 * time.Second)
		w.startShortCalls("svc.a")
		w.running.Go(w.watchJobs)
		test(t, w)
	})
}

func (w *longWorkFixture) startInstance(replica int, name string, more ...string) *instance {
	i := w.start(replica, name, append(more, "svc.a")...)
	ends := map[wamp.ID]func(){}
	i.On(wamp.Interrupt, func(m *wamptest.Message) { ends[m.Request]() })
	_, err := i.Register(workURI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) {
		w.countOpenWork(name, 1)
		end := sync.OnceFunc(func() { w.countOpenWork(name, -1) })
		silent := len(m.Args) > 1
		if wamptest.Details(m)["receive_progress"] == true && !silent {
			i.YieldOptions(m, map[string]any{"progress": true})
		}
		answer := time.AfterFunc(time.Duration(wholeNumber(m.Args[0]))*time.Millisecond, func() {
			end()
			i.Yield(m, name)
		})
		ends[m.Request] = func() {
			answer.Stop()
			end()
		}
	})
	must.Succeed(w.t, err)
	job := i.runJob("svc.a", 0)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.jobs = append(w.jobs, job)
	return i
}

func (w *longWorkFixture) countOpenWork(name string, change int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.working[name] += change
	maps.DeleteFunc(w.working, func(_ string, calls int) bool { return calls == 0 })
	w.overlapped = w.overlapped || len(w.working) > 1
}

func (w *longWorkFixture) openWorkAt(name string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.working[name]
}

// repeat calls f at once and then at each interval, until stopAndExpectNoErrors is called.
func (w *longWorkFixture) repeat(every time.Duration, f func()) {
	for {
		f()
		select {
		case <-w.done:
			return
		case <-time.After(every):
		}
	}
}

func (w *longWorkFixture) watchJobs() {
	lastRun := time.Now()
	w.repeat(50*time.Millisecond, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		for _, j := range w.jobs {
			if j.work != nil {
				lastRun = time.Now()
			}
		}
		w.jobIdle = max(w.jobIdle, time.Since(lastRun))
	})
}

// call makes a call, and returns the channel of its final answer.
func (w *longWorkFixture) call(uri string, takes, timeout time.Duration, stream bool) <-chan *wamptest.Message {
	options := map[string]any{"timeout": timeout.Milliseconds(), "receive_progress": stream}
	_, reply := w.caller.StartOptions(uri, options, func(*wamptest.Message) {}, takes.Milliseconds())
	return reply
}

// openSilentStream opens an endless stream that has no results, like a watch of something that does not change.
func (w *longWorkFixture) openSilentStream() <-chan *wamptest.Message {
	_, reply := w.caller.StartOptions(workURI, map[string]any{"receive_progress": true}, func(*wamptest.Message) {}, forever.Milliseconds(), "silent")
	return reply
}

// trackReply waits in the background for a call's reply, and records an error. For a short call, it also records the duration as
// waiting time.
func (w *longWorkFixture) trackReply(reply <-chan *wamptest.Message, short bool) {
	began := time.Now()
	w.running.Go(func() {
		m := <-reply
		w.mu.Lock()
		defer w.mu.Unlock()
		if m.Type != wamp.Result {
			w.errors = append(w.errors, m)
		}
		if short {
			w.longestWait = max(w.longestWait, time.Since(began))
		}
	})
}

func (w *longWorkFixture) startShortCalls(uri string) {
	w.running.Go(func() {
		w.repeat(250*time.Millisecond, func() { w.trackReply(w.call(uri, 0, clientCallTimeout, false), true) })
	})
}

// startLongWork starts the long work, and returns after about 30 s, when the load is steady.
func (w *longWorkFixture) startLongWork(work longWork) {
	random := rand.New(rand.NewPCG(1, 1))
	if work.besideShort {
		w.startShortCalls(workURI)
	}
	w.running.Go(func() {
		w.repeat(work.every, func() {
			takes := work.least + time.Duration(random.Int64N(int64(work.most-work.least)+1))
			w.trackReply(w.call(workURI, takes, work.timeout, work.streams), false)
		})
	})
	time.Sleep(30*time.Second + 130*time.Millisecond)
}

// stopAndExpectNoErrors waits for the open calls, and checks that none has failed.
func (w *longWorkFixture) stopAndExpectNoErrors() {
	w.t.Helper()
	close(w.done)
	w.running.Wait()
	if len(w.errors) > 0 {
		w.t.Errorf("%d calls failed, the first with %s %v", len(w.errors), w.errors[0].URI, w.errors[0].Args)
	}
}

func (w *longWorkFixture) expectAtMost(what string, got, limit time.Duration) {
	w.t.Helper()
	if got > limit {
		w.t.Errorf("%s: %v, want at most %v", what, got, limit)
	}
}

// awaitJobAt waits up to two minutes for the named instance to run the job, and returns how long it waited.
func (w *longWorkFixture) awaitJobAt(name string) time.Duration {
	began := time.Now()
	for time.Since(began) < 2*time.Minute {
		for _, j := range w.jobs {
			if j.name == name && j.state().term != 0 {
				return time.Since(began)
			}
		}
		time.Sleep(50 * time.Millisecond)
	}
	return time.Since(began)
}

// handoverTriggers start a handover away from the instance a, and return the name of its successor.
var handoverTriggers = map[string]func(w *longWorkFixture) string{
	"switchover": func(w *longWorkFixture) string {
		w.trackReply(w.c.Join(1).StartCall(switchoverURI, "svc.a"), false)
		return "b"
	},
	"leave": func(w *longWorkFixture) string {
		w.trackReply(w.active.StartCall(leaveURI), false)
		return "b"
	},
	"drain": func(w *longWorkFixture) string {
		w.declareInTurn(fmt.Sprintf(w.fields, zeroTrafficFor("a")), 0, 1, 2)
		return "b"
	},
	"failback": func(w *longWorkFixture) string {
		w.declareInTurn(fmt.Sprintf(w.fields, "failover: {prefer: [b], failbackAfter: 0s}"), 0, 1, 2)
		return "b"
	},
	"new release": func(w *longWorkFixture) string {
		w.startInstance(1, "c", "svc.added")
		time.Sleep(5 * time.Second) // Wait for the probation period of the new release.
		return "c"
	},
}

func eachHandoverTrigger(t *testing.T, cluster, policy string, test func(w *longWorkFixture, step string, take func() string)) {
	t.Parallel()
	for step, take := range handoverTriggers {
		t.Run(step, func(t *testing.T) {
			withLongWork(t, cluster, policy, func(_ *testing.T, w *longWorkFixture) { test(w, step, func() string { return take(w) }) })
		})
	}
}

func TestByDefaultAHandoverLetsLongCallsFinishBeforeTheSuccessorStarts(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, work := range longWorks {
		t.Run(name, func(t *testing.T) {
			eachHandoverTrigger(t, "", "Wait", func(w *longWorkFixture, step string, take func() string) {
				w.startLongWork(work)
				took := w.awaitJobAt(take())
				w.stopAndExpectNoErrors()
				if w.overlapped {
					w.t.Error("two instances had calls at the same time")
				}
				limit := work.most + 2*time.Second
				if work.least != work.most && work.besideShort { // The calls that began before the handover must end first.
					limit += work.most
				}
				w.expectAtMost("the handover took", took, limit)
				if step != "leave" {
					w.expectAtMost("the job was idle for", w.jobIdle, 1500*time.Millisecond)
				}
				wait := 1500 * time.Millisecond
				if work.besideShort && work.every < work.most {
					wait += work.most
				}
				w.expectAtMost("a short call waited", w.longestWait, wait)
			})
		})
	}
}

func TestHandoverDoesNotWaitForCallsWhoseDuringHandoverIsOverlap(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, name := range []string{"calls of 15 s", "streams of 5 to 15 s", "rare calls of 15 s among short ones"} {
		t.Run(name, func(t *testing.T) {
			eachHandoverTrigger(t, majorityOfThree, "Overlap", func(w *longWorkFixture, _ string, take func() string) {
				w.startLongWork(longWorks[name])
				w.expectAtMost("the handover took", w.awaitJobAt(take()), time.Second)
				if w.openWorkAt("a") == 0 {
					w.t.Error("the old instance has no open call after the handover, want overlapping calls")
				}
				w.stopAndExpectNoErrors()
				w.expectAtMost("the job was idle for", w.jobIdle, time.Second)
				w.expectAtMost("a short call waited", w.longestWait, 500*time.Millisecond)
			})
		})
	}
}

func TestStandbyTakesOverFromAStoppingRouterDespiteCallsWhoseDuringHandoverIsOverlap(t *testing.T) {
	withLongWork(t, "", "Overlap", func(_ *testing.T, w *longWorkFixture) {
		w.startLongWork(longWorks["calls of 15 s"])
		drained := w.c.Drain(0)
		w.expectAtMost("the handover took", w.awaitJobAt("b"), 2*time.Second)
		<-drained
		w.stopAndExpectNoErrors()
		w.expectAtMost("the job was idle for", w.jobIdle, time.Second)
		w.expectAtMost("a short call waited", w.longestWait, time.Second)
	})
}

// expectCanceled checks that a call was canceled with a message that contains text, and is not marked as not executed.
func (w *longWorkFixture) expectCanceled(reply <-chan *wamptest.Message, text string) {
	w.t.Helper()
	if len(reply) == 0 {
		w.t.Errorf("after %v, the call is still open", w.elapsed())
		return
	}
	m := <-reply
	if m.URI != wamp.ErrCanceled || !strings.Contains(fmt.Sprint(m.Args), text) || m.Kwargs[wampext.NotExecutedKey] != nil {
		w.t.Errorf("the call ended with %s %v %v, want canceled with %q and no not-executed mark", m.URI, m.Args, m.Kwargs, text)
	}
}

func TestHandoverCancelsCallsAtOnceIfTheirDuringHandoverIsEnd(t *testing.T) {
	eachHandoverTrigger(t, "", "End", func(w *longWorkFixture, _ string, take func() string) {
		stream := w.call(workURI, forever, 0, true)
		plain := w.call(workURI, forever, 0, false)
		time.Sleep(time.Second)
		w.expectAtMost("the handover took", w.awaitJobAt(take()), time.Second)
		w.expectCanceled(stream, "duringHandover")
		w.expectCanceled(plain, "duringHandover")
		w.stopAndExpectNoErrors()
		w.expectAtMost("a short call waited", w.longestWait, 500*time.Millisecond)
	})
}

func TestEndlessStreamDoesNotKeepItsCalleeAtAStoppingRouter(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for policy, age := range map[string]time.Duration{"End": time.Second, "Wait": 61 * time.Second} {
		t.Run(policy, func(t *testing.T) {
			withLongWork(t, "", policy, func(_ *testing.T, w *longWorkFixture) {
				stream := w.call(workURI, forever, 0, true)
				time.Sleep(age)
				began := time.Now()
				drained := w.c.Drain(0)
				w.active.End()
				w.expectAtMost("the session ended after", time.Since(began), 1500*time.Millisecond)
				w.startInstance(1, "a")
				<-drained
				w.expectCanceled(stream, "again")
				w.stopAndExpectNoErrors()
				w.expectAtMost("a short call waited", w.longestWait, time.Second)
			})
		})
	}
}

func TestUnregisteringAPoolWorkerCancelsItsCallsIfTheirDuringHandoverIsEnd(t *testing.T) {
	withFenced(t, "roundrobin", serviceWith("svc", svcPrefixEntry, "invoke: roundrobin, duringHandover: End"), func(t *testing.T, f *fenced) {
		member := f.c.Join(0)
		id, err := member.Register(workURI, map[string]any{"invoke": "roundrobin"}, func(*wamptest.Message) {})
		must.Succeed(f.t, err)
		member.On(wamp.Interrupt, func(*wamptest.Message) {})
		stream := f.openStream(2, workURI)
		time.Sleep(time.Second)
		must.Succeed(f.t, member.Unregister(id))
		if end := wamptest.Receive(t, stream); end.URI != wamp.ErrCanceled {
			t.Errorf("the stream ended with %s, want %v", end.URI, wamp.ErrCanceled)
		}
	})
}

func TestDuringHandoverSettingOfAURIAppliesWhenAPrefixRegistrationServesIt(t *testing.T) {
	procedures := svcPrefixEntry + ", {uri: svc.watch, duringHandover: End}"
	withFenced(t, "first", serviceOf("svc", procedures), func(t *testing.T, f *fenced) {
		var registration wamp.ID
		for replica := range 2 {
			callee := f.c.Join(replica)
			callee.On(wamp.Interrupt, func(*wamptest.Message) {})
			var err error
			registration, err = callee.Register("svc.", map[string]any{"match": "prefix", "invoke": "first"}, func(m *wamptest.Message) {
				time.AfterFunc(5*time.Second, func() { callee.Yield(m) })
			})
			must.Succeed(f.t, err)
		}
		time.Sleep(time.Second)
		switchOver := func() {
			_, err := f.caller.Call(switchoverURI, registration)
			must.Succeed(f.t, err)
		}
		watch := f.caller.StartCall("svc.watch")
		time.Sleep(time.Second)
		switchOver()
		if end := wamptest.Receive(t, watch); end.URI != wamp.ErrCanceled {
			t.Errorf("the call with duringHandover: End got %v %s, want %v", end.Type, end.URI, wamp.ErrCanceled)
		}
		report := f.caller.StartCall("svc.report")
		time.Sleep(time.Second)
		switchOver()
		f.expectSucceeded("the call with Wait", report)
	})
}

func TestHandoverLetsAFiniteStreamFinishAndCancelsAnEndlessOne(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	eachHandoverTrigger(t, "", "Wait", func(w *longWorkFixture, step string, take func() string) {
		w.trackReply(w.call(workURI, 30*time.Second, 0, true), false)
		endless := w.call(workURI, forever, 0, true)
		time.Sleep(time.Second)
		successor := take()
		if step != "failback" {
			w.expectAtMost("the handover took", w.awaitJobAt(successor), 21*time.Second)
		}
		time.Sleep(61*time.Second + 2*time.Second - w.elapsed())
		if step == "failback" || step == "leave" {
			expectStreamOpen(w.t, endless)
		} else {
			w.expectCanceled(endless, "finishWithin")
		}
		w.stopAndExpectNoErrors()
	})
}

func TestSwitchoverDoesNotWaitForStreamsOfAProcedureThatStreamsEndlessly(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
		old := w.call(workURI, forever, 0, true)
		time.Sleep(time.Minute)
		young := w.call(workURI, forever, 0, true)
		time.Sleep(time.Second)
		w.expectAtMost("the handover took", w.awaitJobAt(handoverTriggers["switchover"](w)), time.Second)
		w.stopAndExpectNoErrors()
		time.Sleep(19 * time.Second)
		expectStreamOpen(w.t, old)
		expectStreamOpen(w.t, young)
		time.Sleep(2 * time.Second)
		w.expectCanceled(old, "finishWithin")
		w.expectCanceled(young, "finishWithin")
	})
}

func TestNearlyFinishedLongStreamCompletesDespiteAHandover(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	eachHandoverTrigger(t, "", "Wait", func(w *longWorkFixture, step string, take func() string) {
		w.trackReply(w.call(workURI, 80*time.Second, 0, true), false)
		time.Sleep(62 * time.Second)
		w.trackReply(w.call(workURI, 15*time.Second, 0, true), false)
		time.Sleep(time.Second)
		took := w.awaitJobAt(take())
		if step != "failback" && step != "leave" { // A failback and a leave wait for all streams to end.
			w.expectAtMost("the handover took", took, time.Second)
		}
		w.stopAndExpectNoErrors()
	})
}

// With duringHandover: End, a handover ends an old stream at once, so that its caller can reach the successor.
func TestHandoverCancelsALongStreamAtOnceIfDuringHandoverIsEnd(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withLongWork(t, "", "End", func(_ *testing.T, w *longWorkFixture) {
		old := w.call(workURI, forever, 0, true)
		time.Sleep(61 * time.Second)
		w.expectAtMost("the handover took", w.awaitJobAt(handoverTriggers["switchover"](w)), time.Second)
		w.expectCanceled(old, "again")
		w.stopAndExpectNoErrors()
	})
}

func TestHandoverFromAHungInstanceWaitsAtMostOneCallTimeout(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	eachHandoverTrigger(t, "", "Wait", func(w *longWorkFixture, _ string, take func() string) {
		w.trackReply(w.call(workURI, 0, clientCallTimeout, false), true)
		w.running.Go(func() {
			w.repeat(time.Second, func() { w.call(workURI, forever, clientCallTimeout, false) })
		})
		time.Sleep(12500 * time.Millisecond)
		w.expectAtMost("the handover took", w.awaitJobAt(take()), clientCallTimeout+500*time.Millisecond)
		w.stopAndExpectNoErrors()
	})
}

// One unusually long call pauses the other calls of its procedure only briefly, whenever it began. Those calls would time out if
// they waited for it to end.
func TestOneVeryLongCallDuringASwitchoverMakesNoOtherCallTimeOut(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, age := range []time.Duration{500 * time.Millisecond, 3 * time.Second, 8 * time.Second} {
		t.Run(age.String(), func(t *testing.T) {
			withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
				w.startLongWork(longWork{every: 500 * time.Millisecond, least: 2 * time.Second, most: 2 * time.Second, timeout: clientCallTimeout})
				w.trackReply(w.call(workURI, 18*time.Second, 0, false), false)
				time.Sleep(age)
				w.expectAtMost("the handover took", w.awaitJobAt(handoverTriggers["switchover"](w)), 21*time.Second-age)
				w.stopAndExpectNoErrors()
			})
		})
	}
}

// A failback does not pause calls that would time out during the pause.
func TestFailbackIsPostponedIfNewCallsWouldTimeOutWaitingForLongCallsToFinish(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
		w.startLongWork(longWork{every: time.Second, least: 15 * time.Second, most: 15 * time.Second, timeout: 20 * time.Second})
		handoverTriggers["failback"](w)
		time.Sleep(time.Minute)
		w.stopAndExpectNoErrors()
		w.expectAtMost("without calls, the handover took", w.awaitJobAt("b"), time.Second)
	})
}

// A failback does not pause a procedure if the calls with the shortest timeout would fail, even if its other calls could wait.
func TestFailbackIsPostponedIfItWouldDelayAnyCallBeyondThatCallsTimeout(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
		w.running.Go(func() {
			w.repeat(500*time.Millisecond, func() { w.trackReply(w.call(workURI, 1500*time.Millisecond, clientCallTimeout, false), false) })
		})
		time.Sleep(100 * time.Millisecond)
		w.startLongWork(longWork{every: 3 * time.Second, least: 15 * time.Second, most: 15 * time.Second, timeout: time.Minute})
		handoverTriggers["failback"](w)
		time.Sleep(90 * time.Second)
		w.stopAndExpectNoErrors()
		w.expectAtMost("without calls, the handover took", w.awaitJobAt("b"), time.Second)
	})
}

// A failback pauses long calls a second time after a slow job has stopped. While the job stops, the calls of the first pause are
// delivered with the rest of their timeouts.
func TestFailbackCompletesWithoutFailedCallsWhenTheJobIsSlowToStop(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
		w.mu.Lock()
		w.jobs[0].finishing = 5 * time.Second
		w.mu.Unlock()
		w.startLongWork(longWork{every: time.Second, least: 15 * time.Second, most: 15 * time.Second, timeout: 35 * time.Second})
		w.expectAtMost("the handover took", w.awaitJobAt(handoverTriggers["failback"](w)), 40*time.Second)
		w.stopAndExpectNoErrors()
	})
}

// An instance that is leaving gets no new call of a slow procedure. A call of 25 s would still run when the instance is killed.
func TestInstanceThatIsShuttingDownGetsNoNewCallOfASlowProcedure(t *testing.T) {
	withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
		w.trackReply(w.call(workURI, 25*time.Second, 0, false), false)
		time.Sleep(26 * time.Second)
		w.trackReply(w.call("svc.a", 15*time.Second, 0, false), false)
		time.Sleep(time.Second)
		handoverTriggers["leave"](w)
		time.Sleep(10 * time.Second)
		w.trackReply(w.call(workURI, 25*time.Second, 0, false), false)
		w.expectAtMost("the handover took another", w.awaitJobAt("b"), 5*time.Second)
		if w.openWorkAt("a") > 0 {
			w.t.Error("the leaving instance has got the call")
		}
		w.stopAndExpectNoErrors()
		w.expectAtMost("a short call waited", w.longestWait, 500*time.Millisecond)
	})
}

// Paused calls are delivered while a slow job finishes. Calls of 4 s would time out if they also waited for the job.
func TestCallsPausedForASwitchoverAreDeliveredWhileASlowJobStops(t *testing.T) {
	withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
		w.mu.Lock()
		w.jobs[0].finishing = 12 * time.Second
		w.mu.Unlock()
		w.startLongWork(longWorks["calls of 4 s"])
		w.expectAtMost("the handover took", w.awaitJobAt(handoverTriggers["switchover"](w)), 22*time.Second)
		w.stopAndExpectNoErrors()
		w.jobs[0].expectLeaseNeverLost()
	})
}

// A handover lets callbacks through to a paused procedure. Each call of that procedure calls back into it through another service.
func TestCallbackIsDeliveredWhileAHandoverPausesItsProcedure(t *testing.T) {
	withFenced(t, "first", serviceOf("svc", svcPrefixEntry), func(_ *testing.T, f *fenced) {
		f.standbyService.start(0, "a")
		time.Sleep(time.Second)
		f.standbyService.start(1, "b")
		f.registerRelay(2, "second", "svc.a", 1500)
		wait := f.callRepeatedly(500*time.Millisecond, 20*time.Second, "svc.a", 1500, "second")
		time.Sleep(5 * time.Second)
		f.switchOver("svc.a")
		expectWaitAtMost(f.t, wait(), clientCallTimeout)
		f.expectCalledInOrder("a", "b")
	})
}

// A handover completes although workers make long calls back to back, without a gap. Short calls of the same procedure wait only for
// a bounded time.
func TestHandoverCompletesDespiteBackToBackLongCalls(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const takes = 12 * time.Second
	for name, c := range map[string]struct {
		workers           int
		apart, wait, took time.Duration
	}{
		"one caller makes long calls":                   {1, 0, time.Second, takes},
		"three callers start their long calls together": {3, 10 * time.Millisecond, time.Second, takes},
		"two callers stagger their long calls evenly":   {2, takes / 2, takes/2 + time.Second, takes * 3 / 2},
		"two callers stagger their long calls unevenly": {2, takes / 4, takes/4 + time.Second, 2 * takes},
		"three callers stagger their long calls":        {3, takes/3 - time.Second, takes * 2 / 3, takes * 5 / 2},
	} {
		t.Run(name, func(t *testing.T) {
			eachHandoverTrigger(t, "", "Wait", func(w *longWorkFixture, step string, take func() string) {
				w.startShortCalls(workURI)
				for range c.workers {
					w.running.Go(func() {
						w.repeat(time.Millisecond, func() {
							if m := <-w.call(workURI, takes, time.Minute, false); m.Type != wamp.Result {
								w.t.Errorf("a long call failed with %s", m.URI)
							}
						})
					})
					time.Sleep(c.apart)
				}
				time.Sleep(2 * time.Second)
				w.expectAtMost("the handover took", w.awaitJobAt(take()), c.took)
				w.stopAndExpectNoErrors()
				if step != "leave" || c.wait == time.Second { // A leaving instance cannot wait for a better moment, so it may pause calls for longer.
					w.expectAtMost("a short call waited", w.longestWait, c.wait)
				}
			})
		})
	}
}

// A router pauses a procedure for a handover when it expects the last open call to end soon. If that call takes far longer, the
// router ends the pause, so that short calls do not wait.
func TestHandoverResumesPausedCallsWhenTheLastOpenCallRunsTooLong(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	eachHandoverTrigger(t, "", "Wait", func(w *longWorkFixture, step string, take func() string) {
		w.startShortCalls(workURI)
		first := 5 * time.Second
		if step == "new release" {
			first += 5 * time.Second // Allow for the probation period of the new release.
		}
		w.trackReply(w.call(workURI, first, 0, false), false)
		time.Sleep(time.Second)
		successor := take()
		time.Sleep(time.Second)
		w.trackReply(w.call(workURI, 6*time.Second, 0, false), false)
		time.Sleep(time.Second)
		w.trackReply(w.call(workURI, 19*time.Second, 0, false), false)
		w.expectAtMost("the handover took another", w.awaitJobAt(successor), 20*time.Second)
		w.stopAndExpectNoErrors()
	})
}

// No pause ends an endless stream, so a procedure serves on while a handover waits for such a stream, even one without results.
// If the procedure's other long calls have caused a pause, that pause ends with them.
func TestHandoverDoesNotKeepAProcedurePausedForASilentStream(t *testing.T) {
	t.Parallel()
	for _, slowCalls := range []int{1, 3} {
		t.Run(fmt.Sprint(slowCalls, " slow calls"), func(t *testing.T) {
			withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
				w.trackReply(w.call(workURI, 4*time.Second, 0, false), false)
				time.Sleep(time.Second)
				successor := handoverTriggers["drain"](w)
				stream := w.openSilentStream()
				for range slowCalls - 1 {
					w.trackReply(w.call(workURI, 2*time.Second, 0, false), false)
				}
				time.Sleep(3 * time.Second)
				w.startShortCalls(workURI)
				w.expectAtMost("the handover took another", w.awaitJobAt(successor), 20*time.Second)
				w.stopAndExpectNoErrors()
				w.expectAtMost("a short call waited", w.longestWait, time.Second)
				time.Sleep(restOfEndlessStream)
				w.expectCanceled(stream, "finishWithin")
			})
		})
	}
}

func TestStoppingRouterCancelsAStreamWhoseDuringHandoverIsEndSoItsCallerCanLeave(t *testing.T) {
	withLongWork(t, "", "End", func(_ *testing.T, w *longWorkFixture) {
		caller := w.c.Join(2)
		_, stream := caller.StartOptions(workURI, map[string]any{"receive_progress": true}, func(*wamptest.Message) {}, forever.Milliseconds())
		plain := caller.StartCall(workURI, 7000)
		time.Sleep(5 * time.Second)
		w.stopAndExpectNoErrors()
		began := time.Now()
		drained := w.c.Drain(2)
		caller.End()
		w.expectAtMost("the session ended after", time.Since(began), 11*time.Second)
		w.expectCanceled(stream, "duringHandover")
		w.expectSucceeded("the plain call", plain)
		<-drained
		time.Sleep(time.Second)
		if w.openWorkAt("a") > 0 {
			w.t.Error("the callee still sends the stream")
		}
	})
}

func TestCallsAreNotDelayedWhileAnEndlessStreamBlocksFailback(t *testing.T) {
	withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
		const calls, takes = 5, 1200 * time.Millisecond
		w.call(workURI, forever, 0, true)
		time.Sleep(time.Second)
		handoverTriggers["failback"](w)
		time.Sleep(22 * time.Second)
		began := time.Now()
		for range calls {
			<-w.call("svc.a", takes, clientCallTimeout, false)
		}
		w.expectAtMost("the calls took", time.Since(began), calls*takes+100*time.Millisecond)
		w.stopAndExpectNoErrors()
	})
}

// Suppose that one long call has ended while a much older call is still open. The older call is then known to take longer, so a
// handover does not pause short calls in the hope that it ends soon.
func TestSwitchoverDoesNotDelayShortCallsWhileItWaitsForACallThatIsUnlikelyToEndSoon(t *testing.T) {
	withLongWork(t, "", "Wait", func(_ *testing.T, w *longWorkFixture) {
		w.startShortCalls(workURI)
		w.trackReply(w.call(workURI, 12*time.Second, 0, false), false)
		time.Sleep(time.Second)
		handoverTriggers["switchover"](w)
		time.Sleep(9 * time.Second)
		w.trackReply(w.call(workURI, 19*time.Second, 0, false), false)
		time.Sleep(4 * time.Second)
		w.trackReply(w.call(workURI, 1500*time.Millisecond, 0, false), false)
		time.Sleep(12 * time.Second)
		w.stopAndExpectNoErrors()
		w.expectAtMost("a short call waited", w.longestWait, time.Second)
	})
}
