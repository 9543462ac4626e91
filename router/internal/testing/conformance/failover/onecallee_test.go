package failover_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const contestedURI = "com.example.contested"

// recordingCallee is a callee of contestedURI that records when its calls arrive.
type recordingCallee struct {
	*wamptest.Client
	mu          sync.Mutex
	first, last time.Time
}

func (c *recordingCallee) register(invoke string) error {
	_, err := c.Register(contestedURI, map[string]any{"invoke": invoke}, func(m *wamptest.Message) {
		c.mu.Lock()
		c.last = time.Now()
		if c.first.IsZero() {
			c.first = c.last
		}
		c.mu.Unlock()
		c.Yield(m)
	})
	return err
}

// served returns when the callee got its first and its last call. Both times are zero if it got none.
func (c *recordingCallee) served() (first, last time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.first, c.last
}

// contest has an active callee at replica 0, a standby at replica 1, and a caller at each replica.
type contest struct {
	active, standby *recordingCallee
	callers         []*wamptest.Client
	invoke          string
	standbyIsListed bool
}

func newContest(t *testing.T, c *routertest.Cluster, invoke string) *contest {
	t.Helper()
	s := &contest{active: &recordingCallee{Client: c.Join(0)}, standby: &recordingCallee{Client: c.Join(1)}, invoke: invoke}
	order := []*recordingCallee{s.active, s.standby}
	switch invoke {
	case "single":
		order = order[:1]
	case "last":
		order = []*recordingCallee{s.standby, s.active}
	}
	for _, callee := range order {
		if err := callee.register(invoke); err != nil {
			t.Fatal(err)
		}
	}
	s.standbyIsListed = len(order) == 2
	for i := range c.Size() {
		s.callers = append(s.callers, c.Join(i))
	}
	return s
}

// callFor calls at every replica for the duration d. Meanwhile a standby that was refused keeps asking for the procedure.
func (s *contest) callFor(d time.Duration) {
	end := time.Now().Add(d)
	var registering sync.WaitGroup
	registering.Go(func() {
		for !s.standbyIsListed && time.Now().Before(end) {
			s.standbyIsListed = s.standby.register(s.invoke) == nil
			time.Sleep(10 * time.Millisecond)
		}
	})
	for time.Now().Before(end) {
		for _, caller := range s.callers {
			caller.StartCall(contestedURI)
		}
		time.Sleep(10 * time.Millisecond)
	}
	registering.Wait()
}

// overlap returns for how long the former active callee got calls after the standby's first one.
func (s *contest) overlap() (time.Duration, error) {
	_, last := s.active.served()
	first, _ := s.standby.served()
	if last.IsZero() || first.IsZero() {
		return 0, errors.New("one of the callees got no call")
	}
	return last.Sub(first), nil
}

func TestSplitLeavesOneServingCalleeByDefault(t *testing.T) {
	t.Parallel()
	const withoutElection = 500 * time.Millisecond
	for name, procedure := range map[string]struct {
		invoke, declared string
		allowed          time.Duration
	}{
		"undeclared single":    {invoke: "single"},
		"undeclared first":     {invoke: "first", allowed: withoutElection},
		"undeclared last":      {invoke: "last", allowed: withoutElection},
		"declared first":       {invoke: "first", declared: "invoke: first", allowed: withoutElection},
		"first with failover":  {invoke: "first", declared: "invoke: first, failover: {}"},
		"single with failover": {invoke: "single", declared: "invoke: single, failover: {}"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			documents := routertest.OpenRealm
			if procedure.declared != "" {
				documents += routertest.Procedure(contestedURI, procedure.declared)
			}
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				s := newContest(t, c, procedure.invoke)
				s.callFor(2 * time.Second)
				c.Split(0)
				s.callFor(5 * time.Second)
				if overlap, err := s.overlap(); err != nil || overlap > procedure.allowed {
					t.Errorf("both callees got calls for %v (error %v), want at most %v", overlap, err, procedure.allowed)
				}
				if goodbye := s.active.End(); goodbye == nil || goodbye.Type != wamp.Goodbye {
					t.Errorf("the session of the callee in the minority ended with %v, want GOODBYE", goodbye)
				}
			})
		})
	}
}

// The split ends before the minority has noticed it, and after the majority has given the procedure to another callee. The
// calls that have waited in the minority must go to that callee.
func TestShortSplitLeavesOneServingCalleeOfSingle(t *testing.T) {
	t.Parallel()
	for split := 1500 * time.Millisecond; split <= 2500*time.Millisecond; split += 250 * time.Millisecond {
		routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
			s := newContest(t, c, "single")
			s.active.On(wamp.Unregistered, func(*wamptest.Message) {})
			s.callFor(2 * time.Second)
			c.Split(0)
			time.AfterFunc(split, c.Heal)
			s.callFor(7 * time.Second)
			if overlap, err := s.overlap(); err == nil && overlap > 0 {
				t.Errorf("after a split of %v, both callees got calls for %v, want no overlap", split, overlap)
			}
		})
	}
}

// Two routers that cannot reach each other are relayed by the third, and both belong to a majority.
func TestBrokenPathGivesTheStandbyNoCalls(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		s := newContest(t, c, "first")
		s.callFor(2 * time.Second)
		c.Net.Split([]string{c.IP(0)}, []string{c.IP(1)})
		s.callFor(10 * time.Second)
		if first, last := s.standby.served(); !first.IsZero() {
			t.Errorf("the standby got calls for %v beside the active callee, want none", last.Sub(first))
		}
	})
}

// Replica 4 reaches only the standby's router, which has lost its path to the active callee's. So no router tells replica 4
// that the active callee still serves. The routers of both callees have a majority. Replica 4 then drops the active callee's
// list, and regains a majority through relays, which do not lead as far as that callee.
func TestStandbyGetsNoCallsFromARouterThatIsFarFromTheActiveCallee(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"first", "last"} {
		t.Run(invoke, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 5}, func(t *testing.T, c *routertest.Cluster) {
				s := newContest(t, c, invoke)
				s.callFor(500 * time.Millisecond)
				c.Net.Split([]string{c.IP(0)}, []string{c.IP(1)})
				c.Net.Split([]string{c.IP(4)}, []string{c.IP(0), c.IP(2), c.IP(3)})
				s.callFor(6 * time.Second)
				c.Heal()
				s.callFor(5 * time.Second)
				if first, last := s.standby.served(); last.Sub(first) > 500*time.Millisecond {
					t.Errorf("the standby got calls for %v beside the active callee, want at most 500ms", last.Sub(first))
				}
				if _, err := c.Join(4).Call(contestedURI); err != nil {
					t.Errorf("call at replica 4 after the heal: %v", err)
				}
			})
		})
	}
}

// With enforcement Require, running callees keep their policy when their procedure is declared as a pool.
func TestSplitLeavesOneServingCalleeOfAProcedureThatIsToBecomeAPool(t *testing.T) {
	t.Parallel()
	for name, declared := range map[string]string{
		"WampProcedure": routertest.Procedure(contestedURI, "invoke: roundrobin, enforcement: Require, failover: {}"),
		"WampService":   routertest.Service("com.example", "invoke: roundrobin, enforcement: Require"),
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
				s := newContest(t, c, "first")
				c.Declare(routertest.OpenRealm + declared)
				s.callFor(2 * time.Second)
				c.Split(0)
				s.callFor(5 * time.Second)
				if overlap, err := s.overlap(); err != nil || overlap > 0 {
					t.Errorf("both callees got calls for %v (error %v), want no overlap", overlap, err)
				}
			})
		})
	}
}

func TestBothSidesOfASplitServeOnlyIfThatIsStated(t *testing.T) {
	t.Parallel()
	for name, documents := range map[string]string{
		"AllSides":                  routertest.AllSides,
		"AllSides with exclusive":   routertest.AllSides + routertest.Procedure(contestedURI, "invoke: first, failover: {exclusive: true}"),
		"failover is not exclusive": routertest.Procedure(contestedURI, "invoke: first, failover: {exclusive: false}"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + documents}, func(t *testing.T, c *routertest.Cluster) {
				s := newContest(t, c, "first")
				s.callFor(2 * time.Second)
				c.Split(0)
				s.callFor(6 * time.Second)
				for _, callee := range []*recordingCallee{s.active, s.standby} {
					if _, last := callee.served(); time.Since(last) > 100*time.Millisecond {
						t.Errorf("callee %d got its last call %v ago, want that it still serves its side", callee.ID, time.Since(last))
					}
				}
			})
		})
	}
}

// Each replica is lost in turn, so that one of the runs loses the owner of the rotation.
func TestCallsOfAPoolWaitAfterARouterIsLost(t *testing.T) {
	t.Parallel()
	for lost := range 3 {
		for _, killed := range []bool{true, false} {
			routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
				for i := range c.Size() {
					worker := &recordingCallee{Client: c.Join(i)}
					if err := worker.register("roundrobin"); err != nil {
						t.Fatal(err)
					}
				}
				caller := c.Join(lost + 1)
				time.Sleep(2 * time.Second)
				if killed {
					c.Kill(lost)
					time.Sleep(10 * time.Millisecond)
				} else {
					c.PowerOff(lost)
					time.Sleep(600 * time.Millisecond) // until the links count as silent
				}
				var replies []<-chan *wamptest.Message
				for range 100 {
					replies = append(replies, caller.StartCall(contestedURI))
					time.Sleep(30 * time.Millisecond)
				}
				for i, reply := range replies {
					if _, err := caller.Await(reply); err != nil {
						t.Fatalf("replica %d is lost (killed: %t): call %d failed: %v", lost, killed, i, err)
					}
				}
			})
		}
	}
}

func TestStandbyAnswersSoonAfterItsRouterIsKilled(t *testing.T) {
	t.Parallel()
	for _, declared := range []string{"invoke: first", "invoke: first, failover: {}"} {
		documents := routertest.OpenRealm + routertest.Procedure(contestedURI, declared)
		routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
			s := newContest(t, c, "first")
			s.callFor(2 * time.Second)
			c.Kill(0)
			killed := time.Now()
			s.callFor(3 * time.Second)
			first, _ := s.standby.served()
			if first.IsZero() || first.Sub(killed) > 1300*time.Millisecond {
				t.Errorf("%s: the standby got its first call %v after the kill, want at most 1.3s", declared, first.Sub(killed))
			}
		})
	}
}

// A router that has stopped in order decides nothing any more, so the others do not wait for its majority to expire.
func TestRegistrationDoesNotWaitAfterARouterHasStopped(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		callee := &recordingCallee{Client: c.Join(1)}
		time.Sleep(2 * time.Second)
		<-c.Drain(0)
		began := time.Now()
		if err := callee.register("single"); err != nil || time.Since(began) > 200*time.Millisecond {
			t.Errorf("REGISTER returned the error %v after %v, want success within 200ms", err, time.Since(began))
		}
	})
}
