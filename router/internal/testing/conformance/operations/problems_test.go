package operations_test

import (
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// shop is a cluster with the service orders, and a caller at the last router.
type shop struct {
	*routertest.Cluster
	t      *testing.T
	log    *logbuffer.Buffer
	caller *wamptest.Client
}

func runShop(t *testing.T, cfg routertest.Config, fields string, test func(*shop)) {
	t.Helper()
	t.Parallel()
	log := &logbuffer.Buffer{}
	cfg.Documents = routertest.OpenRealm + routertest.Service("orders", fields)
	cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		time.Sleep(time.Second) // The routers start recording shortly after they start serving.
		caller := c.JoinWith(c.Size()-1, map[string]any{"authextra": map[string]any{"instance": "front"}})
		test(&shop{Cluster: c, t: t, log: log, caller: caller})
	})
}

// instance registers orders.get with a handler.
func (s *shop) instance(router int, name string, handle func(*wamptest.Client, *wamptest.Message)) *wamptest.Client {
	s.t.Helper()
	callee := s.JoinWith(router, map[string]any{"authextra": map[string]any{"instance": name}})
	if _, err := callee.Register("orders.get", map[string]any{"invoke": "first"}, func(m *wamptest.Message) { handle(callee, m) }); err != nil {
		s.t.Fatal(err)
	}
	return callee
}

func answers(c *wamptest.Client, m *wamptest.Message) { c.Yield(m) }
func raises(c *wamptest.Client, m *wamptest.Message)  { c.Fail(m, wamp.ErrRuntime, "secret argument") }
func hangs(*wamptest.Client, *wamptest.Message)       {}

func stop(c *wamptest.Client) {
	_ = c.Send(&wamp.Message{Type: wamp.Goodbye, URI: "wamp.close.normal"})
}

func askAll[T any](s *shop, path string) map[string]*T {
	answers := map[string]*T{}
	for _, router := range s.Running() {
		answers[fmt.Sprint(router)] = decodeAdmin[T](s.t, s.Cluster, router, path)
	}
	return answers
}

func (s *shop) ended() *view.EndedCalls {
	ended := view.MergeEndedCalls(askAll[view.EndedCalls](s, "/v1/ended"))
	view.FillInCallees(ended.Groups, askAll[view.Deliveries](s, "/v1/deliveries?"+view.DeliveriesQuery(ended.Groups).Encode()))
	return ended
}

func (s *shop) expect(what, got, pattern string) {
	s.t.Helper()
	if !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		s.t.Errorf("%s:\ngot  %s\nwant %s", what, got, pattern)
	}
}

func describeAll(found []view.Problem) string {
	var lines []string
	for i := range found {
		lines = append(lines, fmt.Sprintf("%s: %s. %s", found[i].Reason, found[i].Title(), found[i].Text))
	}
	return strings.Join(lines, "\n")
}

func (s *shop) expectProblems(pattern string) {
	s.t.Helper()
	s.expect("problems", describeAll(view.MergeProblems(askAll[view.Problems](s, "/v1/problems")).Problems), pattern)
}

func (s *shop) expectIncidents(after time.Time, pattern string) {
	s.t.Helper()
	s.expect("incidents", incidentsAfter(s.t, s.Cluster, after), pattern)
}

// settled waits until earlier changes can no longer join a new incident, and returns the current time.
func settled() time.Time {
	time.Sleep(afterIncident)
	return time.Now()
}

func TestBrokenReleaseIsOneFailure(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		old := s.instance(0, "old", answers)
		s.instance(0, "new", raises)
		began := settled()
		stop(old)
		time.Sleep(time.Second)
		callFor(s.caller, "orders.get", 40*time.Second)
		s.expectProblems(`CallsFail: .* 400 got an error from the callee \(wamp.error.runtime_error\)\. They include calls of orders.get\..*`)
		s.caller.StartOptions("orders.get", map[string]any{"_traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}, nil)
		time.Sleep(2 * time.Minute)

		summary := `orders moved from old to new \(the instance stopped\); orders: calls of orders.get fail with wamp.error.runtime_error; 401 calls failed`
		s.expectIncidents(began, "failure: "+summary)
		s.expect("the log", s.log.String(), `(?s).*level=WARN msg=incident[^\n]*`+summary+`.*`)
		group := s.ended().Groups[0]
		call := group.Latest[0]
		s.expect("the call", fmt.Sprintln(group.Cause, group.URI, group.Count, call.Caller, call.Instance, call.TraceID), "RuntimeError orders.get 401 front new 0af7651916cd43dd8448eb211c80319c\n")
		if strings.Contains(s.Admin(1, "/v1/ended")+s.log.String(), "secret argument") {
			s.t.Error("a call's argument appears in /v1/ended or in the log")
		}
	})
}

func TestIncidentNamesEachWayInWhichCallsFail(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0, timeout: 1s", func(s *shop) {
		var raising atomic.Bool
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) {
			if raising.Load() {
				raises(c, m)
			}
		})
		began := settled()
		callFor(s.caller, "orders.get", 30*time.Second)
		raising.Store(true)
		callFor(s.caller, "orders.get", 10*time.Second)
		settled()
		s.expectIncidents(began, `failure: orders: calls of orders.get get no answer in time; orders: calls .* wamp.error.runtime_error; 400 calls failed`)
	})
}

func TestCallersThatGiveUp(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", hangs)
		began := settled()
		giveUp := func(after time.Duration) {
			for range 6 {
				request, _ := s.caller.StartOptions("orders.get", nil, nil)
				time.AfterFunc(after, func() { s.caller.Cancel(request, nil) })
			}
			time.Sleep(after + 6*time.Second)
		}
		giveUp(300 * time.Millisecond)
		s.expectProblems("")
		giveUp(10 * time.Second)
		s.expectProblems(`CallsFail: .* 6 were given up by their callers\..*`)
		s.expectIncidents(began, "failure: orders: calls of orders.get get no answer in time; 6 calls failed")
		call := s.ended().Groups[0].Latest[0]
		if call.Instance != "one" || call.RanSeconds < 9.9 || call.WaitedSeconds > 0.1 {
			s.t.Errorf("the call is listed as %+v, want instance one, about 10 s of running and no wait", call)
		}
	})
}

func TestSlowCallIsListed(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) {
			time.AfterFunc(3*time.Second, func() { c.Yield(m) })
		})
		s.caller.StartCall("orders.get")
		time.Sleep(5 * time.Second)
		group := s.ended().Groups[0]
		s.expect("the call", fmt.Sprintf("%s %s %.0f", group.Cause, group.Latest[0].Instance, group.Latest[0].RanSeconds), "Slow one 3")
	})
}

func TestTimedOutCallThatIsSaidNotToHaveRunReachesNoCallee(t *testing.T) {
	t.Parallel()
	invocations := make(chan *wamptest.Message, 2)
	var callee atomic.Pointer[wamptest.Client]
	// Free the callee's concurrency slot at the moment when the router logs the timeout.
	freePlace := func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.String() == "call timed out while it waited for a callee" {
			callee.Load().Yield(<-invocations)
			time.Sleep(100 * time.Millisecond)
		}
		return a
	}
	logger := slog.New(slog.NewTextHandler(&logbuffer.Buffer{}, &slog.HandlerOptions{ReplaceAttr: freePlace}))
	routertest.Run(t, routertest.Config{Logger: logger}, func(t *testing.T, c *routertest.Cluster) {
		callee.Store(c.Join(0))
		if _, err := callee.Load().Register("com.busy", map[string]any{"concurrency": 1}, func(m *wamptest.Message) { invocations <- m }); err != nil {
			t.Fatal(err)
		}
		caller := c.Join(0)
		caller.StartCall("com.busy")
		_, reply := caller.StartOptions("com.busy", map[string]any{"timeout": 1000}, nil)
		_, err := caller.Await(reply)
		if !strings.Contains(fmt.Sprint(err), "did not run") || len(invocations) > 0 {
			t.Errorf("the callee has %d calls after the error %v, want no call and an error that says \"did not run\"", len(invocations), err)
		}
	})
}

func TestSlowCallNamesItsCalleeAfterTheProcedureGotItsOwnTarget(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) {
			time.AfterFunc(200*time.Millisecond, func() { c.Yield(m) })
		})
		s.Declare(routertest.OpenRealm + routertest.Service("orders", "standbys: 0") +
			routertest.Procedure("orders.get", "invoke: first, latencyTarget: 100ms"))
		s.caller.StartCall("orders.get")
		time.Sleep(5 * time.Second)
		group := s.ended().Groups[0]
		s.expect("the call", fmt.Sprintf("%s %s", group.Cause, group.Latest[0].Instance), "Slow one")
	})
}

func TestRefusedResultsAreListedWithTheirError(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) {
			c.YieldOptions(m, map[string]any{"progress": m.Args[0], "ppt_scheme": "x_own"}, []byte{1})
		})
		caller := s.JoinWith(0, map[string]any{"roles": wamptest.Roles("caller.payload_passthru_mode")})
		for _, progress := range []bool{false, true} {
			caller.StartOptions("orders.get", map[string]any{"receive_progress": true}, nil, progress)
		}
		time.Sleep(5 * time.Second)
		group := s.ended().Groups[0]
		s.expect("the calls", fmt.Sprintf("%d %s", group.Count, group.Error), "2 "+wamp.ErrFeatureNotSupported)
	})
}

// Calls of wrong or forbidden URIs and failed logins are reported as notices, never as problems or incidents.
func TestMistakesOfClientsAreNotices(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	runShop(t, routertest.Config{}, "standbys: 0, latencyTarget: 1s", func(s *shop) {
		s.Declare(strings.Replace(routertest.OpenRealm, "      permissions:\n", "      permissions:\n        - {uri: orders.purge, allow: [register]}\n", 1) +
			routertest.Service("orders", "standbys: 0, latencyTarget: 1s"))
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) { c.Fail(m, "orders.error.sold_out") })
		time.Sleep(time.Hour + time.Minute) // Wait until the router forgets that the role was once allowed to call orders.purge.
		began := time.Now()
		for _, uri := range []string{"orders.gte", "odrers.get", "orders.purge", "orders.get"} {
			callFor(s.caller, uri, time.Second)
		}
		hello := &wamp.Message{Type: wamp.Hello, URI: routertest.Realm, Dict: wamp.MustDict(wamp.JSON, map[string]any{
			"roles": map[string]any{"caller": map[string]any{}}, "authid": "eve", "authmethods": []any{"ticket"},
		})}
		if _, err := wamptest.Enter(s.t, s.Dial(0, wamp.JSON), hello, nil); err == nil {
			s.t.Error("the log-in has succeeded")
		}
		time.Sleep(20 * time.Second)
		s.expectProblems("")
		s.expectIncidents(began, "")
		notices := describeAll(view.Notices(s.ended(), time.Now()))
		for _, want := range []string{
			`orders.gte is not registered\. 10 calls .* nearest registered URI is orders.get\.`, `odrers.get is not registered.* is orders.get\.`,
			`orders.purge is denied.* The role all lacks the permission \{uri: orders.purge, allow: \[call\]\}`,
			`orders.get answers with an error\. 10 calls got orders.error.sold_out`, `log-ins fail.* as "eve"`,
		} {
			s.expect("notices", notices, "(?s:.*)"+want+"(?s:.*)")
		}
	})
}

func TestTypoWhoseCallerLeavesBeforeTheHoldEnds(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0, hold: 10s", func(s *shop) {
		s.instance(0, "one", answers)
		began := settled()
		for range 10 {
			s.caller.StartOptions("orders.gte", map[string]any{"timeout": 1000}, nil)
			request, _ := s.caller.StartOptions("orders.egt", nil, nil)
			time.AfterFunc(3*time.Second, func() { s.caller.Cancel(request, nil) })
		}
		time.Sleep(20 * time.Second)
		s.expectProblems("")
		s.expectIncidents(began, "")
		notices := describeAll(view.Notices(s.ended(), time.Now()))
		for _, uri := range []string{"orders.gte", "orders.egt"} {
			s.expect("notices", notices, "(?s:.*)"+uri+` is not registered\. 10 calls(?s:.*)`)
		}
	})
}

func TestDroppedProcedureIsNoTypo(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0, hold: 0s", func(s *shop) {
		old := startInstance(s.t, s.Cluster, 0, "old", "orders.get", "orders.list")
		s.instance(0, "new", answers)
		began := settled()
		stop(old)
		time.Sleep(time.Second)
		callFor(s.caller, "orders.list", 2*time.Second)
		time.Sleep(10 * time.Second)
		s.expectProblems(`CallsUnserved: .* They include calls of orders.list\.`)
		s.expectIncidents(began, `failure: orders moved .*; orders: calls of orders.list find no callee; 20 calls failed`)
	})
}

func TestRemovedPermission(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", answers)
		began := settled()
		service := routertest.Service("orders", "standbys: 0")
		s.Declare(strings.Replace(routertest.OpenRealm, "[call, register,", "[register,", 1) + service)
		callFor(s.caller, "orders.get", 10*time.Second)
		s.expectProblems(`CallsDenied: .* Restore the permission \{uri: orders.get, allow: \[call\]\} .*`)
		if got := s.Metrics().Sum("procedure_calls_total"); got != 100 {
			s.t.Errorf("the metric counts %v calls, want 100", got)
		}
		time.Sleep(10 * time.Second)
		s.expectIncidents(began, `failure: WampRealm realm1 changed; orders: calls are denied \(the role all may no longer call orders.get\); 100 calls failed`)
		s.Declare(routertest.OpenRealm + service)
		s.expectProblems("")
	})
}

func TestDenialsOfARoleWithOwnURIs(t *testing.T) {
	realm := func(allow string) string {
		return `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  principals: [{authid: d7, role: device, ticket: {secretRef: {name: tickets, key: d7}}}]
  roles:
  - name: device
    permissions:
    - {uri: "device.{authid}.", match: prefix, allow: [` + allow + `]}
---
{apiVersion: v1, kind: Secret, metadata: {name: tickets}, stringData: {d7: sesame}}
`
	}
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: realm("call")}, func(t *testing.T, c *routertest.Cluster) {
		s := &shop{Cluster: c, t: t}
		hello := wamptest.HelloWith(routertest.Realm, wamp.JSON, map[string]any{"authid": "d7", "authmethods": []any{"ticket"}})
		device, err := wamptest.Enter(t, c.Dial(0, wamp.JSON), hello, func(*wamptest.Message) *wamp.Message {
			return &wamp.Message{Type: wamp.Authenticate, Text: "sesame"}
		})
		if err != nil {
			t.Fatal(err)
		}
		callFor(device, "device.d8.reboot", time.Second)
		s.expect("another device's URI", s.ended().Groups[0].Hint(), `.* the URI does not name a proven authid of the caller\.`)
		s.expectProblems("")

		s.Declare(realm("register"))
		callFor(device, "device.d7.reboot", 2*time.Second)
		s.expectProblems(`CallsDenied: .* Restore the permission \{uri: "device.\{authid\}.reboot", allow: \[call\]\} .*`)
		s.Declare(realm("call"))
		s.expectProblems("")
	})
}

// A router adds its failed calls to an incident even if they are too few for it to report a problem itself.
func TestFewFailuresAtAnotherRouterCount(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", raises)
		rare := s.Join(0)
		began := settled()
		for range 3 {
			rare.StartCall("orders.get")
			callFor(s.caller, "orders.get", 20*time.Second)
		}
		settled()
		rare.StartCall("orders.get") // one failure by itself is no incident
		settled()
		s.expectIncidents(began, `failure: orders: calls of orders.get fail with wamp.error.runtime_error; 603 calls failed`)
	})
}

func TestEarlierFailureDoesNotCountForACleanStop(t *testing.T) {
	for _, lead := range []time.Duration{time.Second, 4 * time.Second, 9 * time.Second} {
		t.Run(lead.String(), func(t *testing.T) {
			runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
				old := s.instance(0, "old", raises)
				s.instance(0, "new", answers)
				began := settled()
				s.caller.StartCall("orders.get")
				time.Sleep(lead)
				stop(old)
				time.Sleep(time.Second)
				callFor(s.caller, "orders.get", time.Second)
				settled()
				s.expectIncidents(began, `routine: orders moved from old to new \(the instance stopped\); no call failed`)
				if lines := strings.Count(s.log.String(), "orders moved"); lines != 1 {
					s.t.Errorf("the move has %d lines in the log, want 1:\n%s", lines, s.log)
				}
			})
		})
	}
}

func TestAllInstancesAreEjected(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "timeout: 1s, outlierDetection: {}", func(s *shop) {
		s.instance(0, "one", hangs)
		s.instance(1, "two", hangs)
		began := settled()
		callFor(s.caller, "orders.get", 15*time.Second)
		s.expectProblems(`NoUsableCallee: .*one is ejected after failed calls, two is ejected after failed calls.*\nCallsFail: .*`)
		s.expectIncidents(began, `failure: .*orders: no usable callee.*`)
	})
}

func TestFailuresCountAcrossEditsOfTheirDeclaration(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", raises)
		began := settled()
		service := routertest.OpenRealm + routertest.Service("orders", "standbys: 0")
		s.Declare(service + routertest.Procedure("orders.get", "invoke: first"))
		callFor(s.caller, "orders.get", 12*time.Second)
		s.Declare(service)
		callFor(s.caller, "orders.get", 2*time.Second)
		s.expectProblems(`CallsFail: .* They include calls of orders.get\..*`)
		settled()
		s.expectIncidents(began, `(?s:.*)failure: [^\n]*; 140 calls failed(?s:.*)`)
	})
}

func streams(c *wamptest.Client, m *wamptest.Message) {
	c.YieldOptions(m, map[string]any{"progress": true})
}

func TestStreamThatOutlastsItsRouterHasFailed(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", streams)
		began := settled()
		s.caller.StartOptions("orders.get", map[string]any{"receive_progress": true}, func(*wamptest.Message) {})
		time.Sleep(time.Second)
		<-s.Drain(1)
		settled()
		s.expectIncidents(began, `failure: \S+1 stopped; 1 call failed`)
	})
}

func TestStreamThatEndsLongAfterItsHandoverHasFailed(t *testing.T) {
	const fields = "standbys: 0, failover: {finishWithin: 60s}"
	runShop(t, routertest.Config{Replicas: 2}, fields, func(s *shop) {
		one := s.instance(0, "one", streams)
		one.On(wamp.Interrupt, func(m *wamptest.Message) { one.Fail(m, wamp.ErrCanceled) })
		s.instance(1, "two", answers)
		began := settled()
		s.caller.StartOptions("orders.get", map[string]any{"receive_progress": true}, func(*wamptest.Message) {})
		time.Sleep(time.Second)
		s.Declare(routertest.OpenRealm + routertest.Service("orders", fields+", traffic: [{instances: one, percent: 0}]"))
		time.Sleep(3 * time.Minute) // The stream continues at the replaced instance until it is three times finishWithin old.
		settled()
		s.expectIncidents(began, `(?s:.*)failure: .*orders: routers ended open calls; .*1 call failed(?s:.*)`)
	})
}

func TestCleanRolloutIsRoutine(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 3}, "", func(s *shop) {
		old := []*wamptest.Client{s.instance(0, "old-0", answers), s.instance(1, "old-1", answers)}
		began := settled()
		for i, instance := range old {
			s.instance(i, fmt.Sprint("new-", i), answers)
			stop(instance)
			time.Sleep(time.Second)
			callFor(s.caller, "orders.get", 3*time.Second)
		}
		time.Sleep(afterIncident)
		s.expectIncidents(began, `(routine: [^\n]*\n?)+`)
		s.expect("the log", s.log.String(), `(?s).*level=INFO msg=incident[^\n]*orders moved.*`)
		if strings.Contains(s.log.String(), "severity=failure") {
			s.t.Errorf("a router has logged a failure:\n%s", s.log)
		}
	})
}

func TestEachTakeOverOfAnIncidentIsLoggedAtOnce(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		first := s.instance(0, "first", answers)
		second := s.instance(1, "second", answers)
		s.instance(0, "third", answers)
		settled()
		first.Kill()
		time.Sleep(5 * time.Second)
		second.Kill()
		time.Sleep(3 * time.Second)
		s.expect("the log", s.log.String(), `(?s).*msg=incident[^\n]*from first to second.*msg=incident[^\n]*from second to third.*`)
	})
}

func TestInstanceThatKeepsCrashing(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
		s.instance(0, "stable", answers)
		began := settled()
		for i := range 5 {
			time.Sleep(10 * time.Second)
			instance := s.instance(i, "shaky", answers)
			time.Sleep(10 * time.Second)
			instance.Kill()
		}
		time.Sleep(6 * time.Second)
		s.expectProblems(`CalleeCrashes: .* The connection of shaky has ended 5 times .* blocked its event loop .*`)
		time.Sleep(time.Minute)
		s.expectProblems("")
		s.expectIncidents(began, `failure: [^\n]*orders: an instance keeps crashing\nroutine: orders gained shaky`)
	})
}

func TestDeletedServiceHasNoCrashes(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 1}, "standbys: 0", func(s *shop) {
		for range 3 {
			instance := s.instance(0, "shaky", answers)
			time.Sleep(3 * time.Second)
			instance.Kill()
			time.Sleep(3 * time.Second)
		}
		s.expectProblems(`CalleeCrashes: .*`)
		s.Declare(routertest.OpenRealm)
		s.expectProblems("")
	})
}

func TestDeletedRealmHasNoFailingCalls(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 1}, "standbys: 0", func(s *shop) {
		s.instance(0, "broken", raises)
		for range 10 {
			<-s.caller.Start(&wamp.Message{Type: wamp.Call, URI: "orders.get"})
		}
		time.Sleep(2 * time.Second)
		s.expectProblems(`CallsFail: .*`)
		s.Declare(strings.ReplaceAll(routertest.OpenRealm, routertest.Realm, "realm2"))
		s.expectProblems("")
	})
}

// askLease makes one call about a lease, and waits for the answer.
func askLease(callee *wamptest.Client, procedure, uri string, keywords map[string]any) {
	<-callee.Start(&wamp.Message{Type: wamp.Call, URI: procedure, Payload: wamp.MustPayload(wamp.JSON, []any{uri}, keywords)})
}

func TestJobs(t *testing.T) {
	const lease, release = "wamp.service.lease", "wamp.service.release"
	for name, tc := range map[string]struct {
		// second runs once a second on the active instance, while the standby waits for the lease.
		second func(active *wamptest.Client)
		want   string
	}{
		"runs": {func(active *wamptest.Client) { askLease(active, lease, "orders.get", nil) }, ""},
		"job returns at once, and runs again": {func(active *wamptest.Client) {
			askLease(active, lease, "orders.get", nil)
			askLease(active, release, "orders.get", nil)
		}, ""},
		"job fails at each start": {func(active *wamptest.Client) {
			askLease(active, lease, "orders.get", nil)
			askLease(active, release, "orders.get", map[string]any{"failed": true})
		}, `JobFails: .* failed 15 times, last at one\..*`},
		"job is missing": {func(*wamptest.Client) {}, `JobNotRunning: .* two waits for the lease, .*`},
		"job belongs to no service": {func(active *wamptest.Client) {
			_, _ = active.Register("unlisted.work", nil, nil)
			askLease(active, lease, "unlisted.work", nil)
		}, `JobNotRunning: Realm realm1: .* one asks for the lease of unlisted.work, .*\n.*two waits.*`},
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 2}, "", func(s *shop) {
				active, standby := s.instance(0, "one", answers), s.instance(1, "two", answers)
				time.Sleep(6 * time.Second)
				for range 15 {
					tc.second(active)
					askLease(standby, lease, "orders.get", nil)
					askLease(s.caller, lease, "orders.get", map[string]any{"failed": true}) // This report must be ignored, because the caller is not an instance of the service.
					time.Sleep(time.Second)
				}
				s.expectProblems(tc.want)
				if calls := s.Router(0).Activity(nil).Calls; calls != 0 {
					s.t.Errorf("%d requests about leases count as calls", calls)
				}
			})
		})
	}
}

func TestJobOfAPoolRuns(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "invoke: roundrobin", func(s *shop) {
		instances := []*wamptest.Client{s.Join(0), s.Join(1)}
		for _, instance := range instances {
			if _, err := instance.Register("orders.get", map[string]any{"invoke": "roundrobin"}, nil); err != nil {
				s.t.Fatal(err)
			}
		}
		time.Sleep(6 * time.Second)
		for range 20 {
			for _, instance := range instances {
				askLease(instance, "wamp.service.lease", "orders.get", nil)
			}
			time.Sleep(time.Second)
		}
		s.expectProblems("")
	})
}

func TestFullRouter(t *testing.T) {
	few := func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.Connections = new(int32(2)) }
	runShop(t, routertest.Config{Configure: few}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", answers)
		began := settled()
		response, err := s.HTTP().Get("http://" + s.Address(0) + "/")
		if err == nil {
			_ = response.Body.Close()
		}
		time.Sleep(6 * time.Second)
		s.expectProblems(`RouterFull: \S+ is full\. The router has refused 1 connection because of limits.connections\..*`)
		s.expectIncidents(began, `failure: \S+ is full \(limits.connections\)`)
		time.Sleep(2 * view.ProblemShownFor)
		s.expectProblems("")
	})
}

func TestHistorySurvivesARollingRestart(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
		one := s.instance(0, "one", hangs)
		two := s.instance(1, "two", answers)
		began := settled()
		callFor(s.caller, "orders.get", 2*time.Second)
		one.Kill()
		settled()
		stop(two)
		stop(s.caller)
		for router := range s.Size() {
			s.Restart(router)
			s.Settle()
			time.Sleep(time.Second)
		}
		s.expectIncidents(began, `(?s:.*)\nfailure: orders moved from one to two \(the instance crashed or lost its connection\); 20 calls failed`)
	})
}

func TestCountOfALostRouterIsMissed(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
		one := s.instance(0, "one", hangs)
		s.instance(1, "two", answers)
		began := settled()
		callFor(s.caller, "orders.get", 2*time.Second)
		one.Kill()
		callFor(s.Join(1), "orders.get", time.Second)
		settled()
		s.Kill(2)
		time.Sleep(10 * time.Second)
		s.expectIncidents(began, `failure: \S+2 lost\nfailure: orders moved .*, not counting callers at \S+2`)
	})
}

func TestStateLeavesUndeclaredProceduresOut(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "", func(s *shop) {
		var uris []string
		for i := range 25 {
			uris = append(uris, fmt.Sprintf("device.d%02d", i))
		}
		startInstance(s.t, s.Cluster, 0, "devices", uris...)
		s.instance(1, "one", answers)
		s.Settle()
		read := func(selection view.Selection) (string, *view.Totals) {
			state := decodeAdmin[view.State](s.t, s.Cluster, 1, "/v1/state?"+selection.Query().Encode())
			var listed []string
			for i := range state.Procedures {
				listed = append(listed, state.Procedures[i].URI)
			}
			return strings.Join(listed, " "), state.Totals
		}
		listed, totals := read(view.Selection{})
		s.expect("no selection", fmt.Sprint(listed, *totals), `orders.get\{25 1 0 <nil>\}`)
		listed, _ = read(view.Selection{URI: "device.d07"})
		s.expect("one URI", listed, "orders.get device.d07")
		var pages []string
		for next := &view.FirstPageCursor; next != nil; next = totals.Next {
			listed, totals = read(view.Selection{Text: "D1 dev", Limit: 4, After: *next})
			pages = append(pages, fmt.Sprint(totals.Matching, ": ", strings.ReplaceAll(listed, "device.d", "")))
		}
		s.expect("pages", strings.Join(pages, ", "), "10: 10 11 12 13, 6: 14 15 16 17, 2: 18 19")

		s.Declare(routertest.OpenRealm + routertest.Service("device", ""))
		_, totals = read(view.Selection{})
		s.expect("undeclared after an edit", fmt.Sprint(totals.Undeclared), "1")
	})
}
