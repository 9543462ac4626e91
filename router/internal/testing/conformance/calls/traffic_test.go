package calls_test

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const trafficURI = "com.example.work"

func trafficDocuments(fields, traffic string) string {
	return routertest.OpenRealm + routertest.Procedure(trafficURI, fmt.Sprintf("enforcement: Override, %s, traffic: [%s]", fields, traffic))
}

// trafficInstance registers a callee that answers with its name after 10 ms. It returns the count of its calls.
func trafficInstance(t *testing.T, c *routertest.Cluster, replica int, name string) *atomic.Int64 {
	t.Helper()
	calls := new(atomic.Int64)
	callee := c.JoinWith(replica, map[string]any{"authextra": map[string]any{"instance": name}})
	_, err := callee.Register(trafficURI, nil, func(m *wamptest.Message) {
		calls.Add(1)
		time.AfterFunc(10*time.Millisecond, func() { callee.Yield(m, name) })
	})
	if err != nil {
		t.Fatal(err)
	}
	return calls
}

// callFromAllReplicas makes 1,000 calls at each of three replicas. The parameter open is the number of concurrent calls per
// replica.
func callFromAllReplicas(t *testing.T, c *routertest.Cluster, open int) {
	t.Helper()
	var callers sync.WaitGroup
	for replica := range 3 {
		caller := c.Join(replica)
		for range open {
			callers.Go(func() {
				for range 1000 / open {
					if _, err := caller.Call(trafficURI); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
	}
	callers.Wait()
}

func TestCanaryGetsItsShare(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for name, fields := range map[string]string{
		"roundrobin":              "invoke: roundrobin",
		"random":                  "invoke: random",
		"roundrobin with backlog": "invoke: roundrobin, concurrency: 1",
		"random with backlog":     "invoke: random, concurrency: 1",
		"least busy with backlog": "invoke: roundrobin, concurrency: 1, selection: {by: LeastBusy}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			documents := trafficDocuments(fields, "{instances: canary-*, percent: 5}")
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				canary := trafficInstance(t, c, 1, "canary-0")
				var stable []*atomic.Int64
				for i := range 3 {
					stable = append(stable, trafficInstance(t, c, i, fmt.Sprint("stable-", i)))
				}
				callFromAllReplicas(t, c, 50)
				if share := float64(canary.Load()) / 30; share < 3.5 || share > 6.5 {
					t.Errorf("the canary got %.1f %% of the calls, want 3.5 to 6.5 %%", share)
				}
				for i, calls := range stable {
					if calls.Load() < 800 {
						t.Errorf("stable-%d got only %d calls, want at least 800", i, calls.Load())
					}
				}
			})
		})
	}
}

func TestDrainUnderLoadFailsNoCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, fields := range []string{"invoke: roundrobin", "invoke: roundrobin, concurrency: 2", "invoke: first, concurrency: 4"} {
		t.Run(fields, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: trafficDocuments(fields, "")}, func(t *testing.T, c *routertest.Cluster) {
				drained := trafficInstance(t, c, 0, "a")
				trafficInstance(t, c, 1, "b")
				var before atomic.Int64
				time.AfterFunc(100*time.Millisecond, func() {
					c.Declare(trafficDocuments(fields, "{instances: a, percent: 0}"))
					time.Sleep(10 * time.Millisecond) // Wait for invocations in transit to reach the callee.
					before.Store(drained.Load())
				})
				callFromAllReplicas(t, c, 10)
				if before.Load() == 0 || drained.Load() != before.Load() {
					t.Errorf("the instance had %d calls when it was drained, and %d in the end, want the same nonzero count", before.Load(), drained.Load())
				}
			})
		})
	}
}

func TestCallsWhileAllInstancesAreDrained(t *testing.T) {
	t.Parallel()
	const fields = "invoke: roundrobin, hold: 5s"
	documents := trafficDocuments(fields, "{instances: a, percent: 0}")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		trafficInstance(t, c, 0, "a")
		caller := c.Join(1)
		_, err := caller.Call(trafficURI)
		if wamptest.URI(err) != wamp.ErrNoAvailableCallee || !strings.Contains(err.Error(), "drained") {
			t.Errorf("call after the hold expired: got error %v, want no_available_callee that mentions the drain", err)
		}
		held := caller.StartCall(trafficURI)
		time.Sleep(time.Second)
		c.Declare(trafficDocuments(fields, ""))
		allEndIn(t, "", held)
	})
}

func TestReturnedCallIsDisclosedToANewCallee(t *testing.T) {
	withProcedures(t, "invoke: random, concurrency: 1", []string{trafficURI}, func(t *testing.T, c *routertest.Cluster) {
		newRecordingWorker(t, c, 1, neverAnswers, trafficURI)
		answers := numberedCalls(c.Join(0), 11, 0, trafficURI)
		time.Sleep(time.Second)
		callee := c.Join(2)
		_, err := callee.Register(trafficURI, map[string]any{"disclose_caller": true}, func(m *wamptest.Message) {
			if _, named := m.Dict.Get("caller"); !named {
				t.Errorf("call %v does not name its caller", m.Args[0])
			}
			callee.Yield(m)
		})
		if err != nil {
			t.Fatal(err)
		}
		allEndIn(t, "", answers[1:]...)
	})
}

// A traffic entry "*@authid" also drains a callee that has no instance name, with every policy.
func TestTrafficDrainsAPrincipal(t *testing.T) {
	realm := strings.Replace(routertest.OpenRealm, "  roles:", "  principals: [{authid: alice, role: all, ticket: {secretRef: {name: tickets, key: alice}}}]\n  roles:", 1) +
		"---\n{apiVersion: v1, kind: Secret, metadata: {name: tickets}, stringData: {alice: ticket}}\n"
	for _, invoke := range []string{"roundrobin", "first"} {
		t.Run(invoke, func(t *testing.T) {
			t.Parallel()
			documents := realm + routertest.Procedure(trafficURI, "enforcement: Override, invoke: "+invoke+`, traffic: [{instances: "*@alice", percent: 0}]`)
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				alice, err := wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, wamptest.WithTicket("alice", "ticket"))
				if err != nil {
					t.Fatal(err)
				}
				_, err = alice.Register(trafficURI, nil, func(m *wamptest.Message) { alice.Yield(m) })
				if err != nil {
					t.Fatal(err)
				}
				calls := trafficInstance(t, c, 1, "west")
				time.Sleep(2 * time.Second)
				callFromAllReplicas(t, c, 50)
				if calls.Load() != 3000 {
					t.Errorf("the drained principal got %d calls, want 0", 3000-calls.Load())
				}
			})
		})
	}
}

func TestCallsWaitForTheOnlyInstanceToReturn(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ traffic, next string }{
		"without groups": {"", "stable"},
		"with groups":    {"{instances: canary, percent: 5}", "stable"},
		"an instance of another group returns first": {"{instances: canary, percent: 5}", "canary"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			documents := trafficDocuments("invoke: roundrobin, failover: {returnWithin: 30s}", tc.traffic)
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				trafficInstance(t, c, 2, "stable")
				exited := c.Drain(2)
				time.Sleep(3 * time.Second)
				answers := []<-chan *wamptest.Message{c.Join(0).StartCall(trafficURI), c.Join(1).StartCall(trafficURI)}
				time.Sleep(11 * time.Second) // This exceeds the time for which a call waits for an unreachable callee.
				calls := trafficInstance(t, c, 1, tc.next)
				time.Sleep(time.Second)
				if calls.Load() != 2 {
					t.Errorf("the instance got %d of 2 calls", calls.Load())
				}
				allEndIn(t, "", answers...)
				<-exited
			})
		})
	}
}
