package contract

import (
	"encoding/json"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// work is the procedure that a test program registers when POOL=1. It takes the same arguments as the procedure charge.
const work = "com.pool.work"

// poolDocument enables each setting that would send an ordinary call to another worker, or make the call wait for one.
const poolDocument = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: pool}
spec:
  clusterRef: {name: contract}
  realm: realm1
  invoke: roundrobin
  hold: 5m
  idempotent: true
  instanceConcurrency: 4
  procedures: [{uri: com.pool., match: prefix}]
  traffic: [{instances: drained, percent: 0}]
`

func (f *fixture) worker(name string) *process {
	f.t.Helper()
	return f.service(name, "POOL=1")
}

func (c command) toInstance(instance string) command {
	c.Instance = instance
	return c
}

// outcome is one worker's entry in the result of the caller command "all", which calls every worker.
type outcome struct {
	Instance    string
	Result      receipt
	Error       string
	NotExecuted bool `json:"not_executed"`
}

func outcomesOf(t *testing.T, answer event) (outcomes []outcome) {
	t.Helper()
	if answer.Error != "" {
		t.Fatalf("call %s failed: %s", answer.ID, answer.Error)
	}
	must.Succeed(t, json.Unmarshal(answer.Result, &outcomes))
	return outcomes
}

func expectRefusal(t *testing.T, answer event, uri string) {
	t.Helper()
	if answer.Error != uri || !answer.NotExecuted {
		t.Errorf("answer = %+v, want the error %s with NotExecuted set", answer, uri)
	}
}

// A call that names an instance reaches that instance or fails.
func oneWorker(t *testing.T, f *fixture) {
	f.start(setup{documents: poolDocument})
	one := f.worker("one")
	two := f.worker("two")
	caller := f.caller()
	for i := range 4 {
		id := fmt.Sprint("named-", i)
		caller.begin(callOf(id, work, id, 0).toInstance("two"))
		if got := caller.receipt(id).Instance; got != "two" {
			t.Errorf("the call was answered by %s, want instance two", got)
		}
	}
	caller.begin(callOf("stream", work, "stream", 0).toInstance("two").as("stream"))
	two.first("executed", "stream")
	expectRefusal(t, caller.do(callOf("absent", work, "absent", 0).toInstance("three")), wamp.ErrNoAvailableCallee)

	caller.begin(callOf("lost", work, "lost", forever).toInstance("two").idempotent())
	two.first("executed", "lost")
	two.kill()
	if answer := caller.first("answer", "lost"); answer.Error == "" || answer.NotExecuted {
		t.Errorf("the call to a killed worker ended with %+v, want an error without NotExecuted", answer)
	}
	twin := f.worker("one")
	expectRefusal(t, caller.do(callOf("twice", work, "twice", 0).toInstance("one")), wamp.ErrInvalidArgument)
	if executed := slices.Concat(one.all("executed", ""), twin.all("executed", "")); len(executed) > 0 {
		t.Errorf("workers that were not addressed executed %+v, want no calls", executed)
	}

	f.service("active")
	expectRefusal(t, caller.do(callOf("no-pool", charge, "no-pool", 0).toInstance("active")), wamp.ErrInvalidArgument)
}

// A call to all workers returns an entry for each worker, including one that is drained, freezes or leaves.
func allWorkers(t *testing.T, f *fixture) {
	f.start(setup{documents: poolDocument})
	caller := f.caller()
	expectRefusal(t, caller.do(callOf("none", work, "none", 0).as("all")), wamp.ErrNoSuchProcedure)
	one := f.worker("one")
	two := f.worker("two")
	f.worker("drained")
	drained := outcome{Instance: "drained", Error: wamp.ErrNoAvailableCallee, NotExecuted: true}

	got := outcomesOf(t, caller.do(callOf("all", work, "all", 0).as("all")))
	want := []outcome{{Instance: "one", Result: receipt{Instance: "one"}}, {Instance: "two", Result: receipt{Instance: "two"}}, drained}
	if !slices.Equal(got, want) {
		t.Errorf("outcomes of the call to all workers = %+v, want %+v", got, want)
	}
	if hash := one.first("executed", "all").Hash; hash == "" || hash == two.first("executed", "all").Hash {
		t.Errorf("transaction hash of worker one = %q, want a non-empty hash that differs from worker two's", hash)
	}

	two.signal(syscall.SIGSTOP)
	got = callBesideFrozen(t, caller)
	if len(got) != 3 || got[0] != want[0] || !isValidForFrozenWorker(got[1]) || got[2] != drained {
		t.Errorf("outcomes = %+v, want a result from one, an error from the frozen two, and a refusal from drained", got)
	}
	two.signal(syscall.SIGCONT)

	caller.begin(callOf("lost", work, "lost", forever).as("all"))
	for _, worker := range []*process{one, two} {
		worker.first("executed", "lost")
		worker.kill()
	}
	got = outcomesOf(t, caller.first("answer", "lost"))
	want = []outcome{{Instance: "one", Error: wamp.ErrCanceled}, {Instance: "two", Error: wamp.ErrCanceled}, drained}
	if !slices.Equal(got, want) {
		t.Errorf("outcomes of the call to all workers = %+v, want %+v", got, want)
	}
}

// callBesideFrozen calls all workers with a timeout, which expires for the frozen worker. On a slow machine, listing the workers or
// calling the healthy one may time out too. The call is then repeated with a longer timeout.
func callBesideFrozen(t *testing.T, caller *process) []outcome {
	t.Helper()
	const attempts = 8
	for attempt := 1; attempt <= attempts; attempt++ {
		id := fmt.Sprint("frozen-", attempt)
		answer := caller.do(callOf(id, work, id, 0).as("all").within(time.Duration(attempt) * time.Second))
		if answer.Error != wamp.ErrTimeout && outcomesOf(t, answer)[0].Error != wamp.ErrTimeout {
			return outcomesOf(t, answer)
		}
	}
	t.Fatalf("listing the workers or calling the healthy one timed out in all %d attempts", attempts)
	return nil
}

// isValidForFrozenWorker reports whether o is a valid outcome for the frozen worker "two". Besides a timeout, the router may
// end the worker's session during the call, or may have found the worker unresponsive before the call.
func isValidForFrozenWorker(o outcome) bool {
	return slices.Contains([]outcome{
		{Instance: "two", Error: wamp.ErrTimeout},
		{Instance: "two", Error: wamp.ErrCanceled},
		{Instance: "two", Error: wamp.ErrNoAvailableCallee, NotExecuted: true},
	}, o)
}

// While first the routers and then the workers are replaced, each outcome of a call to all workers matches what that worker executed.
func allWorkersInRollouts(t *testing.T, f *fixture) {
	f.start(setup{routers: 3, documents: poolDocument})
	var workers []*process
	for i := range 3 {
		workers = append(workers, f.worker(fmt.Sprint("old-", i)))
	}
	l := load{caller: f.caller(), next: func(id string, number int) command { return callOf(id, work, id, number%30).as("all") }}
	for i := range f.routers {
		l.awaitProgress()
		l.during("the router to stop", func() error { return f.routers[i].Terminate(patience) })
		f.startRouter(i)
		l.during("the router to be ready", func() error { return f.awaitReady(i) })
	}
	for i, old := range workers[:3] {
		next := f.launch("service", fmt.Sprint("new-", i), "POOL=1")
		workers = append(workers, next)
		l.until("the new worker to get a call", func() bool { return len(next.all("executed", "")) > 0 })
		old.signal(syscall.SIGTERM)
		l.until("the old worker to exit", func() bool { return !old.Running() })
	}
	l.awaitProgress()
	l.caller.nth(l.begun, "answer", "")
	verifyOutcomes(t, l.caller, workers)
	if last := outcomesOf(t, l.caller.do(callOf("last", work, "last", 0).as("all"))); len(last) != 3 {
		t.Errorf("outcomes after the rollouts = %+v, want 3", last)
	}
}

// verifyOutcomes checks that each successful call was executed exactly once, and that no executed call was reported as not executed.
func verifyOutcomes(t *testing.T, caller *process, workers []*process) {
	type part struct{ id, instance string }
	type counts struct{ executed, answered, unknown int }
	parts := map[part]*counts{}
	of := func(id, instance string) *counts {
		if parts[part{id, instance}] == nil {
			parts[part{id, instance}] = &counts{}
		}
		return parts[part{id, instance}]
	}
	for _, worker := range workers {
		for _, e := range worker.all("executed", "") {
			of(e.ID, worker.name).executed++
		}
	}
	summary := map[string]int{}
	for _, answer := range caller.all("answer", "") {
		// This refusal is valid if all workers were reconnecting at that moment.
		if answer.Error == wamp.ErrNoSuchProcedure && answer.NotExecuted {
			summary["no worker"]++
			continue
		}
		for _, o := range outcomesOf(t, answer) {
			summary[fmt.Sprintf("error %q, not executed %t", o.Error, o.NotExecuted)]++
			switch {
			case o.Error == "" && o.Result.Instance != o.Instance:
				t.Errorf("call %s: %s has answered for %s", answer.ID, o.Result.Instance, o.Instance)
			case o.Error == "":
				of(answer.ID, o.Instance).answered++
			case !o.NotExecuted:
				of(answer.ID, o.Instance).unknown++
			}
		}
	}
	for p, c := range parts {
		if c.executed > 1 || c.executed < c.answered || c.executed > c.answered+c.unknown {
			t.Errorf("call %s at %s has the counts %+v, want at most one execution, consistent with its outcome", p.id, p.instance, *c)
		}
	}
	t.Log(summary)
}
