package calls_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestBacklogFollowsTheActiveCallee(t *testing.T) {
	withProcedures(t, "invoke: first, failover: {}, concurrency: 1", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		const calls = 40
		first := newRecordingWorker(t, c, 1, 100*time.Millisecond, suite.URI)
		second := newRecordingWorker(t, c, 2, 100*time.Millisecond, suite.URI)
		answers := numberedCalls(c.Join(0), calls, 0, suite.URI)
		admin := c.Join(0)
		for range 2 {
			time.Sleep(time.Second)
			allEndIn(t, "", admin.StartCall("wamp.registration.switchover", suite.URI))
		}
		allEndIn(t, "", answers...)

		outer, _ := first.seen()
		middle, _ := second.seen()
		if len(middle) == 0 || middle[0] >= len(outer) {
			t.Fatalf("the backlog did not move there and back: the callees got %v and %v", outer, middle)
		}
		if all := slices.Insert(outer, middle[0], middle...); len(all) != calls || !slices.IsSorted(all) {
			t.Errorf("the calls arrived as %v, want %d in order", all, calls)
		}
	})
}

func TestWaitingKeysMoveToTheCalleeThatJoins(t *testing.T) {
	const fields = "invoke: roundrobin, selection: {by: Key, whenBusy: Wait}, concurrency: 1"
	withProcedures(t, fields, []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		const keys = 90
		caller := c.Join(0)
		callKeys := func(firstNumber int) (answers []<-chan *wamptest.Message) {
			for key := range keys {
				_, answer := caller.StartOptions(suite.URI, map[string]any{"rkey": fmt.Sprint("key", key)}, nil, firstNumber+key)
				answers = append(answers, answer)
			}
			return answers
		}
		workers := []*recordingWorker{newRecordingWorker(t, c, 0, time.Second, suite.URI), newRecordingWorker(t, c, 1, time.Second, suite.URI)}
		answers := callKeys(0)
		time.Sleep(100 * time.Millisecond)
		var begun []int
		for _, w := range workers {
			got, _ := w.seen()
			begun = append(begun, got...)
		}
		workers = append(workers, newRecordingWorker(t, c, 2, time.Second, suite.URI))
		allEndIn(t, "", answers...)
		allEndIn(t, "", callKeys(keys)...)

		for i, w := range workers {
			got, _ := w.seen()
			if len(got) == 0 || !slices.IsSorted(got) {
				t.Errorf("callee %d got the calls %v, want some in order", i, got)
			}
			for _, number := range got {
				if number < keys && !slices.Contains(begun, number) && !slices.Contains(got, number+keys) {
					t.Errorf("callee %d got the waiting call with key %d, but not a later one", i, number)
				}
			}
		}
	})
}

func TestRegistrationThatMatchesBetterTakesOverWaitingCalls(t *testing.T) {
	t.Parallel()
	type registration struct{ match, uri string }
	for _, test := range []struct{ busy, better registration }{
		{registration{"prefix", "a."}, registration{"exact", "a.b.c.d"}},
		{registration{"prefix", "a."}, registration{"prefix", "a.b."}},
		{registration{"wildcard", "a...d"}, registration{"prefix", "a.b."}},
		{registration{"wildcard", "a.b..d"}, registration{"prefix", "a."}},
		{registration{"wildcard", "...d"}, registration{"wildcard", "a...d"}},
		{registration{"wildcard", "a...d"}, registration{"wildcard", "a..c.d"}},
		{registration{"wildcard", "a.b..d"}, registration{"wildcard", "a.b.c."}},
	} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			withProcedures(t, "", nil, func(t *testing.T, c *routertest.Cluster) {
				const calls = 10
				register := func(at int, r registration, takes time.Duration) *recordingWorker {
					w := &recordingWorker{Client: c.Join(at)}
					options := map[string]any{"match": r.match, "concurrency": 1}
					if _, err := w.Register(r.uri, options, func(m *wamptest.Message) { w.invoked(m, takes) }); err != nil {
						t.Fatal(err)
					}
					return w
				}
				busy := register(1, test.busy, neverAnswers)
				answers := numberedCalls(c.Join(0), calls, 0, "a.b.c.d")
				time.Sleep(100 * time.Millisecond)
				better := register(2, test.better, 0)
				allEndIn(t, "", answers[1:]...)
				busy.gotInOrder(t, 1)
				better.gotInOrder(t, calls-1)
			})
		})
	}
}
