package failover_test

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// fenced simulates an application whose calls and jobs write to a database that checks terms as fencing tokens. The test fails if
// the database would refuse a write, or if two jobs run for one procedure.
type fenced struct {
	*standbyService
	// caller is a session at the last replica.
	caller *wamptest.Client
	began  time.Time
	hosts  map[string]*memnet.Host // hosts is keyed by instance name.
	// namesNoPolicy makes further registrations ask for the declared policy.
	namesNoPolicy bool

	// The fields below are guarded by standbyService.mu, like the state of the jobs.
	fence  judge.Fence
	called map[string]bool // called holds the names of the instances that got calls.
}

// withFenced runs a test on three replicas. Instances register with the policy invoke.
func withFenced(t *testing.T, invoke, documents string, test func(*testing.T, *fenced)) {
	t.Helper()
	withStandbys(t, invoke, "", documents, func(t *testing.T, s *standbyService) {
		f := &fenced{standbyService: s, caller: s.c.Join(2), began: time.Now(), hosts: map[string]*memnet.Host{}, called: map[string]bool{}}
		reported := map[string]bool{}
		f.fence.Report = func(v judge.Violation) {
			if !reported[v.Rule] {
				t.Errorf("fencing was violated after %v: %v", f.elapsed(), v)
			}
			reported[v.Rule] = true
		}
		test(t, f)
	})
}

// eachPartitionPolicy runs a test once for each partitionPolicy, and passes it the WampCluster document that sets the policy.
func eachPartitionPolicy(t *testing.T, test func(t *testing.T, cluster string)) {
	t.Run("AllSides", func(t *testing.T) { test(t, routertest.AllSides) })
	t.Run("Majority", func(t *testing.T) { test(t, majorityOfThree) })
}

func (f *fenced) elapsed() time.Duration { return time.Since(f.began) }

// declareInTurn applies the documents to the given replicas one at a time, with a pause after each.
func (f *fenced) declareInTurn(documents string, replicas ...int) {
	for _, replica := range replicas {
		f.c.Declare(routertest.OpenRealm+documents, replica)
		time.Sleep(150 * time.Millisecond)
	}
}

func (f *fenced) switchOver(uri string) {
	f.t.Helper()
	_, err := f.caller.Call(switchoverURI, uri)
	must.Succeed(f.t, err)
}

// hostOf returns the network host of the named instance, and creates it on first use.
func (f *fenced) hostOf(name string) *memnet.Host {
	if f.hosts[name] == nil {
		f.hosts[name] = f.c.ClientHost(fmt.Sprint("10.0.3.", len(f.hosts)+1))
	}
	return f.hosts[name]
}

func (f *fenced) dial(replica int, name string) transport.Conn {
	return f.c.DialFrom(f.hostOf(name), "ws://"+f.c.Address(replica)+"/ws?instance="+name, wamp.MessagePack)
}

// instance is one session of an instance of the fenced application.
type instance struct {
	*wamptest.Client
	f    *fenced
	name string
}

func (i *instance) String() string { return i.name }

// start connects an instance and registers procedures, by default svc.a and svc.b.
func (f *fenced) start(replica int, name string, uris ...string) *instance {
	f.t.Helper()
	session, err := wamptest.Enter(f.t, f.dial(replica, name), wamptest.Hello(routertest.Realm, wamp.MessagePack), nil)
	must.Succeed(f.t, err)
	f.t.Cleanup(f.hostOf(name).Resume)
	session.On(wamp.Unregistered, func(*wamptest.Message) {})
	i := &instance{Client: session, f: f, name: name}
	if len(uris) == 0 {
		uris = f.uris
	}
	i.register(uris...)
	return i
}

func (i *instance) register(uris ...string) {
	i.f.t.Helper()
	for _, uri := range uris {
		must.Succeed(i.f.t, i.tryRegister(uri))
	}
}

// tryRegister registers a procedure whose first argument is the duration of its work in milliseconds. The procedure returns the
// instance name and the term.
func (i *instance) tryRegister(uri string) error {
	f := i.f
	options := map[string]any{"invoke": f.invoke}
	if f.namesNoPolicy {
		options = map[string]any{wampext.InvokeAsDeclaredKey: true}
	}
	_, err := i.Register(uri, options, func(m *wamptest.Message) {
		takes := time.Duration(wholeNumber(m.Args[0])) * time.Millisecond
		term := uint64(wholeNumber(wamptest.Details(m)["_term"]))
		f.mu.Lock()
		defer f.mu.Unlock()
		f.called[i.name] = true
		if f.invoke != "roundrobin" && f.invoke != "random" {
			f.fence.Begin(&judge.Work{Procedure: uri, Callee: i, Term: term, Life: judge.Span{From: f.elapsed(), To: f.elapsed() + takes}})
		}
		time.AfterFunc(takes, func() { i.Yield(m, i.name, term) })
	})
	return err
}

// expectOnlyCalled checks that exactly the named instances have received calls so far.
func (f *fenced) expectOnlyCalled(want ...string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	got := slices.Sorted(maps.Keys(f.called))
	if !slices.Equal(got, want) {
		f.t.Errorf("calls went to %v, want %v", got, want)
	}
}

// fencedCall is an open call of fenced.caller.
type fencedCall struct {
	f     *fenced
	uri   string
	reply <-chan *wamptest.Message
}

type fencedAnswer struct {
	instance string
	term     uint64
	err      error
}

func (a fencedAnswer) String() string {
	if a.err != nil {
		return a.err.Error()
	}
	return fmt.Sprintf("an answer of %s in term %d", a.instance, a.term)
}

func (f *fenced) startCall(uri string, takes time.Duration) fencedCall {
	return fencedCall{f, uri, f.caller.StartCall(uri, takes.Milliseconds())}
}

func (c fencedCall) await() fencedAnswer {
	result, err := c.f.caller.Await(c.reply)
	if err != nil {
		return fencedAnswer{err: err}
	}
	return fencedAnswer{instance: result.Args[0].(string), term: uint64(wholeNumber(result.Args[1]))}
}

// expectAnswerFrom checks that the named instance answers the call with a nonzero term, and returns the term.
func (c fencedCall) expectAnswerFrom(want string) uint64 {
	c.f.t.Helper()
	answer := c.await()
	if answer.instance != want || answer.term == 0 {
		c.f.t.Fatalf("after %v, a call of %s got %+v, want an answer of %s in a term", c.f.elapsed(), c.uri, answer, want)
	}
	return answer.term
}

// expectServedBy checks that the named instance serves all the given procedures in the same term, and returns the term.
func (f *fenced) expectServedBy(want string, uris ...string) uint64 {
	f.t.Helper()
	var terms []uint64
	for _, uri := range uris {
		terms = append(terms, f.startCall(uri, 0).expectAnswerFrom(want))
	}
	if slices.Min(terms) != slices.Max(terms) {
		f.t.Errorf("%v are served in the terms %v, want one term", uris, terms)
	}
	return terms[0]
}

// startLoad keeps calling svc.a and svc.b, and fails the test if a call fails. The function stop ends the calls and returns the longest
// wait.
func (f *fenced) startLoad() (stop func() time.Duration) {
	const takes = 30 * time.Millisecond
	var stopped atomic.Bool
	var running sync.WaitGroup
	longest := make([]time.Duration, len(f.uris))
	for i, uri := range f.uris {
		running.Go(func() {
			for !stopped.Load() {
				began := time.Now()
				answer := f.startCall(uri, takes).await()
				if answer.err != nil {
					f.t.Errorf("after %v, a call of %s failed: %v", f.elapsed(), uri, answer.err)
					return
				}
				longest[i] = max(longest[i], time.Since(began)-takes)
				time.Sleep(takes)
			}
		})
	}
	stop = func() time.Duration {
		stopped.Store(true)
		running.Wait()
		return slices.Max(longest)
	}
	f.t.Cleanup(func() { stop() })
	return stop
}

// job is the background work of an instance. It follows the steps of docs/wamp.md.
type job struct {
	*instance
	uri string
	// finishing is how long the job needs when it is asked to finish.
	finishing time.Duration

	history jobState
	// work is the fence's record of the running job, or nil if the job is stopped. Like the lease, it outlasts a lost session.
	work *judge.Work
	// asked reports that the running job was asked to finish.
	asked bool
}

type jobState struct {
	// term is 0 unless the job runs.
	term uint64
	// starts counts the runs of the job, finished the runs that ended gracefully, and cutOff the runs that lost the lease.
	starts, finished, cutOff int
	// renewed is when the last successful lease request was sent.
	renewed time.Time
}

// runJob runs the job while the instance has the lease of a procedure, until the session ends.
func (i *instance) runJob(uri string, finishing time.Duration) *job {
	j := &job{instance: i, uri: uri, finishing: finishing}
	go func() {
		for {
			sent := time.Now()
			reply := i.Start(&wamp.Message{
				Type: wamp.Call, URI: "wamp.service.lease", Payload: wamp.MustPayload(wamp.MessagePack, []any{uri}, map[string]any{"wait": true}),
			})
			var m *wamptest.Message
			select {
			case m = <-reply:
			case <-i.f.t.Context().Done():
			}
			switch {
			case m == nil:
				return
			case m.Type == wamp.Error:
				j.handleLeaseAnswer(sent, nil)
				time.Sleep(100 * time.Millisecond)
			default:
				j.handleLeaseAnswer(sent, m.Args[0].(map[string]any))
			}
		}
	}()
	return j
}

// handleLeaseAnswer handles the answer to a lease request. lease is nil if the request failed.
func (j *job) handleLeaseAnswer(sent time.Time, lease map[string]any) {
	f := j.f
	f.mu.Lock()
	defer f.mu.Unlock()
	term := uint64(wholeNumber(lease["term"]))
	held := lease["held"] == true
	if j.work != nil && (!held || term != j.work.Term || j.work.Life.To < f.elapsed()) {
		j.history.cutOff++
		j.stop()
		return
	}
	if !held {
		return
	}
	j.history.renewed = sent
	until := sent.Sub(f.began) + time.Duration(wholeNumber(lease["duration"]))*time.Millisecond
	if j.work == nil && lease["release"] == true {
		j.StartCall("wamp.service.release", j.uri)
		return
	}
	if j.work == nil {
		j.history.starts++
		j.work = &judge.Work{Procedure: j.uri, Callee: j.instance, Term: term, Job: true, Life: judge.Span{From: f.elapsed(), To: until}}
		f.fence.Begin(j.work)
	}
	j.work.Life.To = until
	if lease["release"] == true && !j.asked {
		j.asked = true
		work := j.work
		time.AfterFunc(j.finishing, func() { j.finish(work) })
	}
}

func (j *job) finish(work *judge.Work) {
	j.f.mu.Lock()
	defer j.f.mu.Unlock()
	if j.work == work && work.Life.To >= j.f.elapsed() {
		j.history.finished++
		j.stop()
	}
}

// stop ends the job and releases the lease.
func (j *job) stop() {
	j.work.Life.To = min(j.work.Life.To, j.f.elapsed())
	j.work = nil
	j.asked = false
	j.StartCall("wamp.service.release", j.uri)
}

func (j *job) state() jobState {
	j.f.mu.Lock()
	defer j.f.mu.Unlock()
	state := j.history
	if j.work != nil && j.work.Life.To > j.f.elapsed() {
		state.term = j.work.Term
	}
	return state
}

// expectTerm checks that the job runs in the given term. A term of 0 means that the job must not be running.
func (j *job) expectTerm(term uint64) {
	j.f.t.Helper()
	if state := j.state(); state.term != term {
		j.f.t.Errorf("after %v, the job of %s is %+v, want term %d", j.f.elapsed(), j.name, state, term)
	}
}

func (j *job) expectLeaseNeverLost() {
	j.f.t.Helper()
	if state := j.state(); state.cutOff > 0 {
		j.f.t.Errorf("the job of %s has lost its lease: %+v", j.name, state)
	}
}
