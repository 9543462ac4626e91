package failover_test

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	switchoverURI   = "wamp.registration.switchover"
	majorityOfThree = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: 3, partitionPolicy: Majority}
`
)

// standbyService is a service with several instances. It records which instances get calls, and in which terms.
type standbyService struct {
	t      *testing.T
	c      *routertest.Cluster
	invoke string
	uris   []string
	host   *memnet.Host // host is the network host of the clients that log in with a token.

	mu       sync.Mutex
	open     map[string]int // open counts the open invocations by instance.
	overlaps int
	order    []string // order lists the instances that got calls, without consecutive duplicates.
	terms    []int64  // terms lists the terms of the calls, without consecutive duplicates.
}

// withStandbys runs a test on three replicas that serve the documents in more. If fields is not empty, they also declare svc.a and
// svc.b as WampProcedures with those fields.
func withStandbys(t *testing.T, invoke, fields, more string, test func(*testing.T, *standbyService)) {
	t.Helper()
	t.Parallel()
	uris, documents := []string{"svc.a", "svc.b"}, routertest.OpenRealm+more
	for _, uri := range uris {
		if fields != "" {
			documents += routertest.Procedure(uri, "invoke: "+invoke+", "+fields)
		}
	}
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		test(t, &standbyService{t: t, c: c, invoke: invoke, uris: uris, open: map[string]int{}})
	})
}

func wholeNumber(v any) (n int64) {
	_, _ = fmt.Sscan(fmt.Sprint(v), &n)
	return n
}

func (s *standbyService) join(replica int, instance string) *wamptest.Client {
	return s.c.JoinWith(replica, map[string]any{"authextra": map[string]any{"instance": instance}})
}

func (s *standbyService) start(replica int, instance string) *wamptest.Client {
	s.t.Helper()
	callee := s.join(replica, instance)
	if err := s.register(callee, instance); err != nil {
		s.t.Errorf("registering instance %s: %v", instance, err)
	}
	return callee
}

// register registers procedures that answer with the instance name. The first argument of a call is the duration of its work in
// milliseconds. An optional second argument names a procedure to call before the answer.
func (s *standbyService) register(callee *wamptest.Client, instance string, uris ...string) error {
	if len(uris) == 0 {
		uris = s.uris
	}
	for _, uri := range uris {
		if _, err := callee.Register(uri, map[string]any{"invoke": s.invoke}, func(m *wamptest.Message) {
			s.recordInvocation(instance, wholeNumber(wamptest.Details(m)["_term"]))
			time.AfterFunc(time.Duration(wholeNumber(m.Args[0]))*time.Millisecond, func() {
				if len(m.Args) > 1 {
					if _, err := callee.Call(m.Args[1].(string), 1); err != nil {
						s.t.Errorf("nested call: unexpected error: %v", err)
					}
				}
				s.mu.Lock()
				if s.open[instance]--; s.open[instance] == 0 {
					delete(s.open, instance)
				}
				s.mu.Unlock()
				callee.Yield(m, instance)
			})
		}); err != nil {
			return err
		}
	}
	return nil
}

func (s *standbyService) recordInvocation(instance string, term int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[instance]++; len(s.open) > 1 {
		s.overlaps++
	}
	s.order, s.terms = slices.Compact(append(s.order, instance)), slices.Compact(append(s.terms, term))
}

// expectCalledInOrder checks which instances got calls, and that they never worked at the same time.
func (s *standbyService) expectCalledInOrder(want ...string) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.order, want) || s.overlaps > 0 {
		s.t.Errorf("calls went to %v with %d overlaps, want %v", s.order, s.overlaps, want)
	}
}

// startLoad calls all procedures from some replicas until stop is called. No call may fail, and each key must stay
// with its instance.
func (s *standbyService) startLoad(keys int, replicas ...int) (stop func()) {
	var stopped atomic.Bool
	var running sync.WaitGroup
	var owners sync.Map
	for _, replica := range replicas {
		caller := s.c.Join(replica)
		for i := range max(keys, len(s.uris)) {
			running.Go(func() {
				for !stopped.Load() {
					_, reply := caller.StartOptions(s.uris[i%len(s.uris)], map[string]any{"rkey": fmt.Sprint(i)}, nil, 31+17*i+7*replica)
					got, err := caller.Await(reply)
					if err != nil {
						s.t.Errorf("a call at replica %d failed: %v", replica, err)
						return
					}
					if owner, _ := owners.LoadOrStore(i, got.Args[0]); keys > 0 && owner != got.Args[0] {
						s.t.Errorf("key %d moved from %v to %v", i, owner, got.Args[0])
						return
					}
				}
			})
		}
	}
	time.Sleep(300 * time.Millisecond)
	stop = sync.OnceFunc(func() {
		time.Sleep(300 * time.Millisecond)
		stopped.Store(true)
		running.Wait()
	})
	s.t.Cleanup(stop)
	return stop
}

// expectAnswer calls svc.a at a replica, checks that the answering instance or the error URI is want, and returns how long the call took.
func (s *standbyService) expectAnswer(replica int, want string) time.Duration {
	s.t.Helper()
	caller, began := s.c.Join(replica), time.Now()
	result, err := caller.Call("svc.a", 0)
	got := wamptest.URI(err)
	if err == nil {
		got = result.Args[0].(string)
	}
	if got != want {
		s.t.Errorf("a call at replica %d: %s (%v), want %s", replica, got, err, want)
	}
	return time.Since(began)
}

// expectActiveChanges checks the changes of the active instance of svc.a that a replica reports. Each element of want has the form "instance
// cause".
func (s *standbyService) expectActiveChanges(replica int, want ...string) {
	s.t.Helper()
	var got []string
	for p := range s.c.Router(replica).Procedures {
		for _, c := range p.ActiveChanges {
			if p.URI == "svc.a" {
				got = append(got, c.To+" "+string(c.Cause))
			}
		}
	}
	counted := s.c.Metrics(replica).Sum("procedure_active_changes_total", `"svc.a"`)
	if !slices.Equal(got, want) || int(counted) != len(want) {
		s.t.Errorf("replica %d has the changes %q and counts %v, want %q", replica, got, counted, want)
	}
}

// callMeta calls a meta procedure with svc.a as its argument, and returns the result.
func (s *standbyService) callMeta(by *wamptest.Client, uri string, kwargs map[string]any) map[string]any {
	s.t.Helper()
	got, err := by.CallWith(uri, []any{"svc.a"}, kwargs)
	if err != nil {
		s.t.Fatalf("calling %s: %v", uri, err)
	}
	return got.Args[0].(map[string]any)
}

func (s *standbyService) registrationID(by *wamptest.Client) wamp.ID {
	return wamp.ID(wholeNumber(s.callMeta(by, "wamp.registration.get_active", nil)["registration"]))
}
