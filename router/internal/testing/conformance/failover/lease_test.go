package failover_test

import (
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// leaseHolder renews the lease of a callee, as the helpers of the examples do.
type leaseHolder struct {
	mu sync.Mutex
	// first is when the callee first got the lease. until is when its last renewal expires, by the callee's clock.
	first, until time.Time
	recalledAt   time.Time
	// term is the lease's term while the lease is held. losses counts the leases that ended without a release.
	term   int64
	losses int
}

// keepLease renews the lease of svc.a until the session ends. If the router recalls the lease, it is released after the duration
// finishing.
func keepLease(callee *wamptest.Client, finishing time.Duration) *leaseHolder {
	return keepLeaseOf(callee, "svc.a", finishing)
}

func keepLeaseOf(callee *wamptest.Client, procedure string, finishing time.Duration) *leaseHolder {
	h := &leaseHolder{}
	go func() {
		for {
			sent := time.Now()
			result, err := callee.CallWith("wamp.service.lease", []any{procedure}, map[string]any{"wait": true})
			if wamptest.URI(err) == wamp.ErrInvalidArgument { // No service declares the procedure at the moment.
				h.recordAnswer(sent, nil, finishing)
				time.Sleep(100 * time.Millisecond)
				continue
			}
			if err != nil {
				return
			}
			if h.recordAnswer(sent, result.Args[0].(map[string]any), finishing) {
				_, _ = callee.Call("wamp.service.release", procedure) // after an error the next renewal fails too, which ends the loop
			}
		}
	}()
	return h
}

func (h *leaseHolder) recordAnswer(sent time.Time, lease map[string]any, finishing time.Duration) (release bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	term := wholeNumber(lease["term"])
	if h.term != 0 && (term != h.term || time.Now().After(h.until)) {
		h.losses++
	}
	h.term = term
	if lease["held"] != true {
		return false
	}
	if h.first.IsZero() {
		h.first = time.Now()
	}
	h.until = sent.Add(time.Duration(wholeNumber(lease["duration"])) * time.Millisecond)
	if lease["release"] == true && h.recalledAt.IsZero() {
		h.recalledAt = time.Now()
	}
	release = lease["release"] == true && time.Since(h.recalledAt) >= finishing
	if release {
		h.until = time.Now()
		h.term = 0
	}
	return release
}

// expectEndedBefore checks that next got the lease only after the lease of h had ended.
func (h *leaseHolder) expectEndedBefore(t *testing.T, next *leaseHolder) {
	t.Helper()
	time.Sleep(100 * time.Millisecond)
	h.mu.Lock()
	defer h.mu.Unlock()
	next.mu.Lock()
	defer next.mu.Unlock()
	if h.first.IsZero() || next.first.Before(h.until) {
		t.Errorf("one lease lasted from %v until %v, the next one began at %v, want no overlap", h.first, h.until, next.first)
	}
}

func TestStandbyWaitsForTheLeaseOfAFailedInstanceToExpire(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"callee killed", "callee frozen", "router killed", "router cut off"} {
		t.Run(fault, func(t *testing.T) {
			withService(t, "first", "", func(t *testing.T, s *standbyService) {
				active, host := s.startOnHost("10.0.2.1", 0, "a")
				old := keepLease(active, 0)
				next := keepLease(s.start(1, "b"), 0)
				time.Sleep(8 * time.Second)
				s.expectAnswer(2, "a")
				map[string]func(){
					"callee killed": active.Kill, "callee frozen": host.Pause,
					"router killed": func() { s.c.Kill(0) }, "router cut off": func() { s.c.Split(0) },
				}[fault]()
				time.Sleep(6500 * time.Millisecond)
				if took := s.expectAnswer(2, "b"); took > 100*time.Millisecond {
					t.Errorf("the standby served %v after leaseDuration + 1.5s, want at most 100 ms", took)
				}
				old.expectEndedBefore(t, next)
			})
		})
	}
}

func TestPlannedHandoverWaitsUntilTheJobReleasesItsLease(t *testing.T) {
	t.Parallel()
	for _, planned := range []string{"switchover", "failback", "drain"} {
		t.Run(planned, func(t *testing.T) {
			withService(t, "first", "failover: {returnWithin: 1s}", func(t *testing.T, s *standbyService) {
				old := keepLease(s.start(0, "a"), 3*time.Second)
				next := keepLease(s.start(1, "b"), 0)
				time.Sleep(3 * time.Second)
				switch planned {
				case "switchover":
					s.c.Join(2).StartCall(switchoverURI, "svc.a")
				case "failback":
					s.c.Declare(routertest.OpenRealm + majorityOfThree + routertest.Service("svc", "failover: {prefer: [b], failbackAfter: 0s}"))
				default:
					s.c.Drain(0)
				}
				time.Sleep(2 * time.Second)
				if took := s.expectAnswer(2, "a"); took > 100*time.Millisecond {
					t.Errorf("a call waited %v for the lease, want at most 100 ms", took)
				}
				time.Sleep(10 * time.Second)
				s.expectAnswer(2, "b")
				old.expectEndedBefore(t, next)
				if old.recalledAt.IsZero() || next.first.Sub(old.until) > 2*time.Second {
					t.Errorf("the lease was recalled at %v, released at %v and taken at %v, want a recall and a take-over within 2 s of the release", old.recalledAt, old.until, next.first)
				}
			})
		})
	}
}

func TestSwitchoverTimesOutIfTheJobDoesNotReleaseItsLease(t *testing.T) {
	withService(t, "first", "failover: {finishWithin: 2s}", func(t *testing.T, s *standbyService) {
		old := keepLease(s.start(0, "a"), time.Hour)
		next := keepLease(s.start(1, "b"), 0)
		time.Sleep(3 * time.Second)
		admin := s.c.Join(2)
		if _, err := admin.Call(switchoverURI, "svc.a"); wamptest.URI(err) != wamp.ErrTimeout {
			t.Errorf("switchover while the holder keeps the lease: got error %v, want %v", err, wamp.ErrTimeout)
		}
		s.expectAnswer(2, "a")
		s.callMeta(admin, switchoverURI, map[string]any{"force": true})
		old.expectEndedBefore(t, next)
		if _, err := admin.Call("wamp.service.lease", "svc.a"); wamptest.URI(err) != wamp.ErrNoSuchRegistration {
			t.Errorf("lease request from a session that is not a callee: got error %v, want %v", err, wamp.ErrNoSuchRegistration)
		}
	})
}

// A callee can take and release a lease without any permission below "wamp.", because a lease concerns only its own registrations.
func TestCalleeTakesAndReleasesALeaseWithoutMetaAPIPermission(t *testing.T) {
	t.Parallel()
	const realm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  anonymous: {role: callee}
  roles:
  - {name: callee, permissions: [{uri: svc., match: prefix, allow: [register]}]}
`
	routertest.Run(t, routertest.Config{Documents: realm + routertest.Service("svc", "")}, func(t *testing.T, c *routertest.Cluster) {
		s := &standbyService{t: t, c: c, invoke: "first", uris: []string{"svc.a"}}
		callee := s.start(0, "a")
		result, err := callee.CallWith("wamp.service.lease", []any{"svc.a"}, map[string]any{"wait": true})
		must.Succeed(s.t, err)
		if lease := result.Args[0].(map[string]any); lease["held"] != true {
			t.Errorf("lease = %v, want held", lease)
		}
		_, err = callee.Call("wamp.service.release", "svc.a")
		must.Succeed(s.t, err)
		if _, err := callee.Call("wamp.registration.get_active", "svc.a"); wamptest.URI(err) != wamp.ErrNotAuthorized {
			t.Errorf("calling another meta procedure without a permission: got error %v, want %v", err, wamp.ErrNotAuthorized)
		}
	})
}

func TestPendingLeaseRenewalAnswersNotHeldWhenTheCalleeReleasesTheLease(t *testing.T) {
	withService(t, "first", "", func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		time.Sleep(2 * time.Second)
		wait := map[string]any{"wait": true}
		for range 2 {
			began := time.Now()
			taken, err := active.CallWith("wamp.service.lease", []any{"svc.a"}, wait)
			must.Succeed(s.t, err)
			open := active.Start(&wamp.Message{
				Type: wamp.Call, URI: "wamp.service.lease", Payload: wamp.MustPayload(wamp.MessagePack, []any{"svc.a"}, wait),
			})
			_, err = active.Call("wamp.service.release", "svc.a")
			must.Succeed(s.t, err)
			renewed, err := active.Await(open)
			must.Succeed(s.t, err)
			if taken.Args[0].(map[string]any)["held"] != true || renewed.Args[0].(map[string]any)["held"] != false {
				t.Errorf("the answers before and after the release are %v and %v, want held and then not held", taken.Args, renewed.Args)
			}
			if took := time.Since(began); took > 100*time.Millisecond {
				t.Errorf("taking and releasing the lease took %v, want at most 100 ms", took)
			}
		}
	})
}

// A holder whose router briefly lost the majority gets a new term only after the lease of its old term has ended. A call in the new
// term would make a fenced database refuse the job that still runs in the old term.
func TestNewTermStartsOnlyAfterTheLeaseOfTheOldTermEnds(t *testing.T) {
	withService(t, "first", "failover: {leaseDuration: 20s}", func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		time.Sleep(2 * time.Second)
		result, err := active.CallWith("wamp.service.lease", []any{"svc.a"}, map[string]any{"wait": true})
		must.Succeed(s.t, err)
		leased := wholeNumber(result.Args[0].(map[string]any)["term"])
		activeTerm := func() int64 { return wholeNumber(s.callMeta(active, "wamp.registration.get_active", nil)["term"]) }

		// Restarting the other routers voids their votes. A pause long enough to break the links would also end the session.
		s.c.Kill(1)
		s.c.Kill(2)
		s.c.Start(1)
		s.c.Start(2)
		time.Sleep(5 * time.Second)
		if term := activeTerm(); term > leased {
			t.Errorf("the term is %d while the lease of the term %d lasts", term, leased)
		}

		_, err = active.Call("wamp.service.release", "svc.a")
		must.Succeed(s.t, err)
		if took := s.expectAnswer(2, "a"); took > time.Second {
			t.Errorf("a call waited %v after the release, want at most 1 s", took)
		}
		if term := activeTerm(); term <= leased {
			t.Errorf("the term is %d after the term %d was lost, want a larger term", term, leased)
		}
	})
}

// An open lease request gets no answer after GOODBYE. A standby always has such a request, and Autobahn|Python treats a RESULT after
// GOODBYE as a protocol error.
func TestOpenLeaseRequestIsNotAnsweredAfterGoodbye(t *testing.T) {
	withService(t, "first", "", func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		standby := s.c.DialFrom(s.c.ClientHost("10.9.0.1"), "ws://"+s.c.Address(1)+"/ws?instance=b", wamp.MessagePack)
		defer standby.Close()
		welcome := suite.Request(t, standby, wamptest.Hello(routertest.Realm, wamp.MessagePack))
		first := wamp.MustDict(wamp.MessagePack, map[string]any{"invoke": "first"})
		registered := suite.Request(t, standby, &wamp.Message{Type: wamp.Register, Request: 1, URI: "svc.a", Dict: first})
		if registered.Type != wamp.Registered {
			t.Fatalf("the answer to REGISTER is %v, want REGISTERED", registered.Type)
		}
		wait := wamp.MustPayload(wamp.MessagePack, []any{"svc.a"}, map[string]any{"wait": true})
		must.Succeed(s.t, standby.Send(&wamp.Message{Type: wamp.Call, Request: 2, URI: "wamp.service.lease", Payload: wait}))
		synctest.Wait()

		_, err := active.Call("wamp.session.kill", welcome.ID)
		must.Succeed(s.t, err)
		farewell := wamptest.Read(t, standby)
		if farewell.Type != wamp.Goodbye {
			t.Fatalf("the standby got %v instead of GOODBYE", farewell.Type)
		}
		// The standby does not answer, so the router closes the connection after a while.
		message, err := standby.ReadMessage()
		if err == nil {
			t.Errorf("the standby got %x after GOODBYE", message)
		}
	})
}

func TestReleasingTheLeaseOfOneServiceKeepsThoseOfOtherServices(t *testing.T) {
	withFenced(t, "first", routertest.Service("svc", "")+routertest.Service("mail", ""), func(t *testing.T, f *fenced) {
		holder := f.start(0, "a", "svc.a", "mail.a")
		time.Sleep(time.Second)
		for _, uri := range []string{"svc.a", "mail.a"} {
			_, err := holder.Call("wamp.service.lease", uri)
			must.Succeed(f.t, err)
		}
		standby := f.start(1, "b", "svc.a", "mail.a")
		kept := standby.runJob("svc.a", 0)
		released := standby.runJob("mail.a", 0)
		for range 2 { // The second release finds no lease, and must be harmless.
			_, err := holder.CallWith("wamp.service.release", nil, map[string]any{"service": "mail"})
			must.Succeed(f.t, err)
		}
		holder.Kill()
		time.Sleep(2 * time.Second)
		kept.expectTerm(0)
		if released.state().term == 0 {
			t.Error("the standby has not got the released lease")
		}
	})
}

// A holder that releases its lease just before the expiry keeps its session. That includes a RawSocket client that has sent no ping,
// which the router therefore does not ping.
func TestCalleeThatReleasesItsLeaseJustBeforeExpiryKeepsItsSession(t *testing.T) {
	t.Parallel()
	for scheme, path := range map[string]string{"ws": "/ws", "tcp": ""} {
		t.Run(scheme, func(t *testing.T) {
			withService(t, "first", "failover: {leaseDuration: 2s}", func(t *testing.T, s *standbyService) {
				conn := s.c.DialFrom(s.c.ClientHost("10.0.2.1"), scheme+"://"+s.c.Address(0)+path, wamp.MessagePack)
				holder, err := wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.MessagePack), nil)
				must.Succeed(s.t, err)
				must.Succeed(s.t, s.register(holder, "a"))
				s.expectAnswer(2, "a")
				s.start(1, "b")
				_, err = holder.Call("wamp.service.lease", "svc.a")
				must.Succeed(s.t, err)
				time.Sleep(1700 * time.Millisecond)
				_, err = holder.Call("wamp.service.release", "svc.a")
				must.Succeed(s.t, err)
				time.Sleep(time.Second)
				s.expectOpen(holder, true)
			})
		})
	}
}

// maxJobs is how many jobs one session may run at once under URIs that it has not registered as procedures.
const maxJobs = 1024

// A session can run at most maxJobs jobs without a registration. The limit is needed because any URI that a pattern of the service
// matches can name a job, and the router remembers each running job.
func TestLeaseIsRefusedIfASessionRunsTooManyJobsUnderURIsItHasNotRegistered(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withService(t, "first", "", func(t *testing.T, s *standbyService) {
		callee := s.start(0, "a")
		keepLease(callee, 0)
		time.Sleep(3 * time.Second)
		ask := func(job string) error {
			_, err := callee.Call("wamp.service.lease", job)
			return err
		}
		for job := range maxJobs - 1 {
			must.Succeed(s.t, ask("svc.job"+strconv.Itoa(job)))
		}
		if err := ask("svc.further"); wamptest.URI(err) != wamp.ErrUnavailable {
			t.Errorf("a further job got %v, want %s", err, wamp.ErrUnavailable)
		}
		must.Succeed(s.t, ask("svc.job0"))
		must.Succeed(s.t, ask("svc.b")) // svc.b is registered, so the limit does not apply
		time.Sleep(6 * time.Second)     // Wait for the leases of these jobs to expire.
		must.Succeed(s.t, ask("svc.further"))
	})
}

func TestFinishedJobsDoNotCountTowardTheJobLimitOfASession(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withService(t, "first", "", func(t *testing.T, s *standbyService) {
		callee := s.start(0, "a")
		lasting := keepLease(callee, 0)
		time.Sleep(3 * time.Second)
		for order := range maxJobs + 10 {
			job := "svc.order" + strconv.Itoa(order)
			registration, err := callee.Register(job, map[string]any{"invoke": "first"}, nil)
			must.Succeed(s.t, err)
			for _, step := range []string{"lease", "release", "release"} {
				_, err = callee.Call("wamp.service."+step, job)
				must.Succeed(s.t, err)
			}
			must.Succeed(s.t, callee.Unregister(registration))
		}
		lasting.mu.Lock()
		defer lasting.mu.Unlock()
		if lasting.term == 0 || lasting.losses > 0 {
			t.Errorf("another job has the term %d after %d losses, want it to keep its lease", lasting.term, lasting.losses)
		}
	})
}
