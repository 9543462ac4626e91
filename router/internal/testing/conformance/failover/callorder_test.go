package failover_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// In these tests, the calls of one caller to several procedures wait, and are released together.

var shopProcedures = []string{"shop.create", "shop.pay", "shop.ship"}

// shop is an application with one caller, which numbers its calls. The callees record the order in which these arrive.
type shop struct {
	t      *testing.T
	c      *routertest.Cluster
	caller *wamptest.Client
	// replica is the caller's router.
	replica int
	// replies has the reply of each call, by its number.
	replies []<-chan *wamptest.Message

	mu      sync.Mutex
	arrived map[*wamptest.Client][]int
}

// withShop runs a test on three replicas, once with the caller at each.
func withShop(t *testing.T, documents string, test func(*shop)) {
	t.Helper()
	t.Parallel()
	for replica := range 3 {
		t.Run(fmt.Sprint("caller at ", replica), func(t *testing.T) {
			cfg := routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + documents}
			routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				test(&shop{t: t, c: c, caller: c.Join(replica), replica: replica, arrived: map[*wamptest.Client][]int{}})
			})
		})
	}
}

// startRegistering sends the REGISTERs of a callee together.
func (s *shop) startRegistering(callee *wamptest.Client, options map[string]any, uris ...string) (replies []<-chan *wamptest.Message) {
	for _, uri := range uris {
		replies = append(replies, callee.StartRegister(uri, options, func(m *wamptest.Message) {
			s.mu.Lock()
			s.arrived[callee] = append(s.arrived[callee], int(wholeNumber(m.Args[0])))
			s.mu.Unlock()
			callee.Yield(m)
		}))
	}
	return replies
}

// register registers procedures together, and returns the ids of the registrations.
func (s *shop) register(callee *wamptest.Client, options map[string]any, uris ...string) (ids []wamp.ID) {
	s.t.Helper()
	for _, reply := range s.startRegistering(callee, options, uris...) {
		registered, err := callee.Await(reply)
		must.Succeed(s.t, err)
		ids = append(ids, registered.ID)
	}
	return ids
}

// startInstance starts an instance of the service shop. Its procedure shop.slow calls shop.pay after 400 ms, and then answers.
func (s *shop) startInstance(replica int) (*wamptest.Client, []wamp.ID) {
	s.t.Helper()
	callee := s.c.Join(replica)
	ids := s.register(callee, nil, shopProcedures...)
	slow, err := callee.Register("shop.slow", nil, func(m *wamptest.Message) {
		time.AfterFunc(400*time.Millisecond, func() {
			if len(m.Args) > 0 {
				_, err := callee.Call("shop.pay", -1)
				must.Succeed(s.t, err)
			}
			callee.Yield(m)
		})
	})
	must.Succeed(s.t, err)
	return callee, append(ids, slow)
}

// call makes n calls of the procedures in turn, with a pause after each.
func (s *shop) call(n int, pause time.Duration, padding string) {
	for i := range n {
		s.replies = append(s.replies, s.caller.StartCall(shopProcedures[i%len(shopProcedures)], len(s.replies), padding))
		time.Sleep(pause)
	}
}

// expectInOrder waits until all calls have succeeded, and checks that a callee has got at least some of them, in order.
func (s *shop) expectInOrder(callee *wamptest.Client, atLeast int) {
	s.t.Helper()
	for _, reply := range s.replies {
		_, err := s.caller.Await(reply)
		must.Succeed(s.t, err)
	}
	s.expectArrivedInOrder(callee, atLeast)
}

func (s *shop) expectArrivedInOrder(callee *wamptest.Client, atLeast int) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	got := s.arrived[callee]
	if len(got) < atLeast || !slices.IsSorted(got) {
		s.t.Errorf("the callee got %d calls, want at least %d in order: %.400s", len(got), atLeast, fmt.Sprint(got))
	}
}

// beginSwitchover starts two instances, and a switchover that waits 400 ms for an open call. It returns the successor.
func (s *shop) beginSwitchover(slowArgs ...any) *wamptest.Client {
	s.startInstance(0)
	successor, _ := s.startInstance(1)
	time.Sleep(2 * time.Second)
	other := s.c.Join(2)
	other.StartCall("shop.slow", slowArgs...)
	time.Sleep(20 * time.Millisecond)
	other.StartCall(switchoverURI, "shop.create")
	time.Sleep(80 * time.Millisecond)
	return successor
}

// The caller goes on calling until well after the switchover.
func TestSwitchoverKeepsTheOrderOfCallsAcrossProcedures(t *testing.T) {
	withShop(t, routertest.Service("shop", ""), func(s *shop) {
		successor := s.beginSwitchover()
		s.call(600, time.Millisecond, "")
		s.expectInOrder(successor, 600)
	})
}

// The open call of the old instance calls that instance, while the calls of the other caller are held.
func TestNestedCallPassesTheCallsThatASwitchoverHolds(t *testing.T) {
	withShop(t, routertest.Service("shop", ""), func(s *shop) {
		began := time.Now()
		successor := s.beginSwitchover("nested")
		s.call(30, time.Millisecond, "")
		s.expectInOrder(successor, 30)
		if took := time.Since(began); took > 3*time.Second {
			s.t.Errorf("the test took %v, want at most 3s: the switchover has waited for a held call", took)
		}
	})
}

// The backlog is larger than one credit. It must not take a round trip between the routers for each change of procedure.
func TestLargeBacklogKeepsItsOrderAndIsReleasedQuickly(t *testing.T) {
	withShop(t, routertest.Service("shop", ""), func(s *shop) {
		successor := s.beginSwitchover()
		began := time.Now()
		s.call(1500, 0, strings.Repeat("x", 400))
		s.expectInOrder(successor, 1500)
		if took := time.Since(began); took > 400*time.Millisecond {
			s.t.Errorf("the calls took %v, of which the switchover explains 320ms", took)
		}
	})
}

func TestLargeBacklogOfAPoolKeepsItsOrderAndIsReleasedQuickly(t *testing.T) {
	withShop(t, routertest.Service("shop", "invoke: roundrobin"), func(s *shop) {
		s.call(1500, 0, strings.Repeat("x", 400))
		time.Sleep(250 * time.Millisecond)
		callee := s.c.Join(1)
		began := time.Now()
		s.register(callee, nil, shopProcedures...)
		s.expectInOrder(callee, 1500)
		if took := time.Since(began); took > 100*time.Millisecond {
			s.t.Errorf("the released calls took %v, want at most 100ms", took)
		}
	})
}

// The other caller's calls take the owner's path, and the released ones bypass it. Neither must wait for the other at each call.
func TestLargeBacklogOfAPoolDoesNotDelayAnotherCaller(t *testing.T) {
	withShop(t, routertest.Service("shop", "invoke: roundrobin"), func(s *shop) {
		s.call(3000, 0, "")
		time.Sleep(250 * time.Millisecond)
		other := s.c.Join(s.replica)
		s.register(s.c.Join(1), nil, shopProcedures...)
		began := time.Now()
		for i := range 30 {
			s.replies = append(s.replies, other.StartCall(shopProcedures[i%len(shopProcedures)], -1))
			time.Sleep(time.Millisecond)
		}
		for _, reply := range s.replies[3000:] {
			must.Value(other.Await(reply))
		}
		if took := time.Since(began); took > 200*time.Millisecond {
			s.t.Errorf("the other caller's calls took %v, want at most 200ms", took)
		}
	})
}

func TestUnregistrationKeepsTheOrderOfCallsAcrossProcedures(t *testing.T) {
	withShop(t, routertest.Service("shop", ""), func(s *shop) {
		old, ids := s.startInstance(0)
		successor, _ := s.startInstance(1)
		time.Sleep(2 * time.Second)
		s.c.Join(2).StartCall("shop.slow")
		time.Sleep(20 * time.Millisecond)
		for _, id := range ids {
			must.Succeed(s.t, old.Unregister(id))
		}
		s.call(60, 3*time.Millisecond, "")
		s.expectInOrder(successor, 60)
	})
}

// The only callee restarts, and registers its procedures in another order than the caller uses them.
func TestRestartKeepsTheOrderOfHeldCallsAcrossProcedures(t *testing.T) {
	t.Parallel()
	procedures := func(fields string) (documents string) {
		for _, uri := range shopProcedures {
			documents += routertest.Procedure(uri, fields+", hold: 10s")
		}
		return documents
	}
	for _, test := range []struct {
		name, documents string
		options         map[string]any
	}{
		{"service", routertest.Service("shop", ""), nil},
		{"service with single", routertest.Service("shop", "invoke: single"), nil},
		{"pool", routertest.Service("shop", "invoke: roundrobin"), nil},
		{"patterns", routertest.Service("shop", ""), map[string]any{"match": "prefix"}},
		{"single", procedures("invoke: single"), nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			withShop(t, test.documents, func(s *shop) {
				old := s.c.Join(0)
				s.register(old, test.options, shopProcedures...)
				time.Sleep(time.Second)
				old.Kill()
				time.Sleep(100 * time.Millisecond)
				s.call(60, time.Millisecond, "")
				callee := s.c.Join(1)
				s.register(callee, test.options, "shop.ship", "shop.pay", "shop.create")
				s.expectInOrder(callee, 60)
			})
		})
	}
}

// Without a hold, calls fail until their procedure has a callee. Some reach the callee's router before it has written
// REGISTERED.
func TestCallsThatArriveBeforeRegisteredKeepTheirOrderAcrossProcedures(t *testing.T) {
	withShop(t, "", func(s *shop) {
		callee := s.c.Join(1)
		done := make(chan struct{})
		go func() {
			defer close(done)
			s.call(300, 20*time.Microsecond, "")
		}()
		s.register(callee, nil, "shop.ship", "shop.pay", "shop.create")
		<-done
		time.Sleep(time.Second)
		s.expectArrivedInOrder(callee, 30)
	})
}

// A call of a procedure that stays without a callee delays no call that is released.
func TestReleasedCallsDoNotWaitForOneThatIsStillHeld(t *testing.T) {
	withShop(t, routertest.Service("shop", ""), func(s *shop) {
		s.caller.StartCall("shop.missing")
		s.call(30, time.Millisecond, "")
		began := time.Now()
		callee, _ := s.startInstance(1)
		s.expectInOrder(callee, 30)
		if took := time.Since(began); took > 100*time.Millisecond {
			s.t.Errorf("the released calls took %v, want at most 100ms", took)
		}
	})
}

// In a pool, calls that a stalled callee has returned wait for it, since later calls have gone to another callee. They go on
// waiting when it reads again and reaches its concurrency limit.
func TestCallsStayWithAStalledCalleeThatReachesItsLimit(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		s := &shop{t: t, c: c, caller: c.Join(2), arrived: map[*wamptest.Client][]int{}}
		stalled := c.Join(0)
		_, err := stalled.Register("shop.pay", map[string]any{"invoke": "roundrobin", "concurrency": 1}, func(m *wamptest.Message) {
			time.AfterFunc(50*time.Millisecond, func() { stalled.Yield(m) })
		})
		must.Succeed(t, err)
		other := c.Join(1)
		s.register(other, map[string]any{"invoke": "roundrobin"}, "shop.pay")
		reads := make(chan struct{})
		_, err = stalled.Register("shop.upload", nil, func(*wamptest.Message) { <-reads })
		must.Succeed(t, err)
		uploader := c.Join(0)
		for range 30 {
			uploader.StartCall("shop.upload", strings.Repeat("x", 100_000))
			time.Sleep(time.Millisecond)
		}

		for number := range 10 {
			s.replies = append(s.replies, s.caller.StartCall("shop.pay", number))
		}
		time.Sleep(200 * time.Millisecond)
		close(reads)
		s.expectInOrder(other, 1)
	})
}

// The callee's router delivers no call of single while no majority answers it. After the longer splits, it refuses the calls.
func TestShortSplitKeepsTheOrderOfCallsAcrossProcedures(t *testing.T) {
	t.Parallel()
	for split := 700 * time.Millisecond; split <= 1200*time.Millisecond; split += 50 * time.Millisecond {
		routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
			s := &shop{t: t, c: c, caller: c.Join(0), arrived: map[*wamptest.Client][]int{}}
			callee := c.Join(0)
			s.register(callee, nil, shopProcedures...)
			time.Sleep(2 * time.Second)
			c.Split(0)
			time.AfterFunc(split, c.Heal)
			s.call(300, 10*time.Millisecond, "")
			time.Sleep(time.Second)
			s.expectArrivedInOrder(callee, 50)
		})
	}
}

// A callee gets REGISTERED although the path from its router to the caller's is broken, and not yet relayed. The caller has
// calls that wait for a stalled callee.
func TestCallerWithWaitingCallsReachesANewCalleeBehindABrokenPath(t *testing.T) {
	t.Parallel()
	for name, documents := range map[string]string{"Majority": "", "AllSides": routertest.AllSides} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + documents}, func(t *testing.T, c *routertest.Cluster) {
				caller, callee := c.Join(0), c.Join(1)
				reads := make(chan struct{})
				defer close(reads)
				_, err := c.Join(0).Register("shop.upload", nil, func(*wamptest.Message) { <-reads })
				must.Succeed(t, err)
				time.Sleep(2 * time.Second)
				for range 30 {
					caller.StartCall("shop.upload", strings.Repeat("x", 100_000))
					time.Sleep(time.Millisecond)
				}

				c.Net.Split([]string{c.IP(0)}, []string{c.IP(1)})
				var calls sync.WaitGroup
				for i := range 12 { // enough for each router to own some
					calls.Go(func() {
						uri := fmt.Sprint("shop.new", i)
						_, err := callee.Register(uri, nil, func(m *wamptest.Message) { callee.Yield(m) })
						if err == nil {
							_, err = caller.Call(uri)
						}
						if err != nil {
							t.Errorf("registering and calling %s failed: %v", uri, err)
						}
					})
				}
				calls.Wait()
			})
		})
	}
}

// withSlowPaths runs a test once for each seed, with roundrobin procedures that hold calls. Such a call normally passes its
// procedure's owner, whereas one with a credit goes straight to the callee's router. Each seed makes other paths slow.
func withSlowPaths(t *testing.T, fields string, test func(s *shop, callee *wamptest.Client, random *rand.Rand)) {
	t.Helper()
	t.Parallel()
	documents := routertest.OpenRealm
	for _, uri := range shopProcedures {
		documents += routertest.Procedure(uri, "invoke: roundrobin, hold: 10s"+fields)
	}
	for _, seed := range testrun.Seeds(t, 30, 30, 300) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			replay := testrun.Replay(t, seed)
			defer func() {
				if t.Failed() {
					t.Log(replay)
				}
			}()
			cfg := routertest.Config{Replicas: 3, Documents: documents, Seed: seed}
			routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				replica := int(seed % 3)
				s := &shop{t: t, c: c, caller: c.Join(replica), replica: replica, arrived: map[*wamptest.Client][]int{}}
				callee := c.Join(int(seed / 3 % 3))
				random := rand.New(rand.NewPCG(seed, 0))
				for from := range 3 {
					for to := range 3 {
						delay := time.Duration(random.IntN(2)) * 20 * time.Millisecond
						c.Net.SetPath(c.IP(from), c.IP(to), memnet.Path{Delay: delay})
					}
				}
				test(s, callee, random)
			})
		})
	}
}

func TestReleasedCallsKeepTheirOrderAcrossRotations(t *testing.T) {
	withSlowPaths(t, "", func(s *shop, callee *wamptest.Client, _ *rand.Rand) {
		s.call(6, 0, "")
		time.Sleep(250 * time.Millisecond)
		s.register(callee, map[string]any{"invoke": "roundrobin"}, shopProcedures...)
		s.expectInOrder(callee, 6)
	})
}

// The first released call of a queue makes it wait for a probe. The other callers' calls in that queue must keep their places
// meanwhile.
func TestReleasedCallsKeepTheirOrderBehindAnotherCallersCall(t *testing.T) {
	withSlowPaths(t, "", func(s *shop, callee *wamptest.Client, random *rand.Rand) {
		var mu sync.Mutex
		var got []int
		other := s.c.Join(s.replica)
		first := random.IntN(len(shopProcedures))
		other.StartCall(shopProcedures[first], -1)
		other.StartCall(shopProcedures[(first+1)%len(shopProcedures)], -1)
		time.Sleep(10 * time.Millisecond)
		s.call(6, 0, "")
		time.Sleep(250 * time.Millisecond)
		for _, uri := range shopProcedures {
			callee.StartRegister(uri, map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) {
				mu.Lock()
				defer mu.Unlock()
				if len(m.Args) > 1 {
					got = append(got, int(wholeNumber(m.Args[0])))
				}
				callee.Yield(m)
			})
		}
		time.Sleep(time.Second)
		mu.Lock()
		defer mu.Unlock()
		if want := []int{0, 1, 2, 3, 4, 5}; !slices.Equal(got, want) {
			s.t.Errorf("the callee got the calls %v, want %v", got, want)
		}
	})
}

// A new call can reach the callee's router before the released ones. If it is refused there, the earlier calls must still pass, or
// the same could happen at each attempt. It must not take the capacity that they need either.
func TestCallsDuringAReleaseAreAnsweredAndKeepEachProceduresOrder(t *testing.T) {
	t.Parallel()
	t.Run("unlimited", func(t *testing.T) { withSlowPaths(t, "", callDuringRelease) })
	t.Run("with concurrency", func(t *testing.T) { withSlowPaths(t, ", concurrency: 2", callDuringRelease) })
}

func callDuringRelease(s *shop, callee *wamptest.Client, random *rand.Rand) {
	s.call(12, 0, "")
	time.Sleep(250 * time.Millisecond)
	s.register(callee, map[string]any{"invoke": "roundrobin"}, shopProcedures...)
	s.call(3+3*random.IntN(12), time.Duration(random.IntN(8))*time.Millisecond, "")
	time.Sleep(5 * time.Second)
	s.mu.Lock()
	defer s.mu.Unlock()
	got := s.arrived[callee]
	if len(got) != len(s.replies) {
		s.t.Errorf("the callee got %d of %d calls within 5 s: %v", len(got), len(s.replies), got)
	}
	for i, uri := range shopProcedures {
		own := slices.DeleteFunc(slices.Clone(got), func(n int) bool { return n%len(shopProcedures) != i })
		if !slices.IsSorted(own) {
			s.t.Errorf("the calls of %s arrived in the order %v", uri, own)
		}
	}
}
