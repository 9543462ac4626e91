package calls_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const queuedURI = "jobs.work"

// withJobs runs a test on two replicas with the service jobs. realm is appended to the spec of the WampRealm.
func withJobs(t *testing.T, realm, fields string, test func(*testing.T, *routertest.Cluster)) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: routertest.OpenRealm + realm + routertest.Service("jobs", fields)}, test)
}

// manualWorker registers a callee and returns it with an inbox of its invocations. The test must answer the invocations itself.
func manualWorker(t *testing.T, c *routertest.Cluster, replica int, uris ...string) (*wamptest.Client, suite.Inbox) {
	worker := c.Join(replica)
	invocations := suite.NewInbox()
	for _, uri := range uris {
		mustRegister(t, worker, uri, nil, invocations.Put)
	}
	return worker, invocations
}

// wantPending waits for messages in transit, and then checks how many messages the channel holds.
func wantPending(t *testing.T, messages <-chan *wamptest.Message, want int, what string) {
	t.Helper()
	time.Sleep(30 * time.Millisecond)
	if len(messages) != want {
		t.Fatalf("%s: got %d, want %d", what, len(messages), want)
	}
}

func TestQueueRefusesEachKindOfCaller(t *testing.T) {
	for dialect, uri := range map[string]string{"WAMP": wamp.ErrTimeout, "Crossbar": wampext.CrossbarOverloaded} {
		t.Run(dialect, func(t *testing.T) {
			realm := "  http: {}\n  dialect: " + dialect
			withJobs(t, realm, "invoke: first, concurrency: 1, queue: {timeout: 200ms}", func(t *testing.T, c *routertest.Cluster) {
				worker, invocations := manualWorker(t, c, 0, queuedURI)
				caller := c.Join(1)
				running := caller.StartCall(queuedURI)
				invocation := invocations.Next(t)

				began := time.Now()
				refusal := wamptest.Receive(t, caller.StartCall(queuedURI))
				took := time.Since(began).Truncate(50 * time.Millisecond)
				if refusal.URI != uri || refusal.Kwargs[wampext.NotExecutedKey] != true || took != 200*time.Millisecond {
					t.Errorf("the call ended with %s %v %v after %v, want %s marked as not executed after 200 ms", refusal.URI, refusal.Args, refusal.Kwargs, took, uri)
				}
				response, err := c.HTTP().Post("http://"+c.Address(0)+"/realm1/call/"+queuedURI, "application/json", strings.NewReader("{}"))
				if err != nil {
					t.Fatal(err)
				}
				defer response.Body.Close()
				if response.StatusCode != http.StatusServiceUnavailable || response.Header.Get("Retry-After") == "" {
					t.Errorf("the HTTP call returned %s with the headers %v, want 503 with Retry-After", response.Status, response.Header)
				}

				payload := wamp.MustPayload(wamp.MessagePack, refusal.Args, refusal.Kwargs)
				_ = worker.Send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: invocation.Request, URI: uri, Payload: payload})
				if passedOn := wamptest.Receive(t, running); passedOn.Kwargs[wampext.NotExecutedKey] != nil {
					t.Error("a refusal that a callee passes on claims that its call did not run")
				}
				wantPending(t, invocations, 0, "invocations of refused calls")
			})
		})
	}
}

func TestQueueWithoutAWaitUsesEveryPlace(t *testing.T) {
	for _, policy := range []string{"random", "roundrobin", "random, selection: {by: LeastBusy}"} {
		t.Run(policy, func(t *testing.T) {
			withJobs(t, "", "concurrency: 1, queue: {timeout: 0s}, invoke: "+policy, func(t *testing.T, c *routertest.Cluster) {
				const workers = 12
				for range workers {
					manualWorker(t, c, 0, queuedURI)
				}
				caller := c.Join(1)
				for range workers {
					wantPending(t, caller.StartCall(queuedURI), 0, "refusals beside an idle worker")
				}
				wantPending(t, caller.StartCall(queuedURI), 1, "refusals of a full pool")
			})
		})
	}
}

func TestInterruptedCallKeepsItsPlace(t *testing.T) {
	for name, test := range map[string]struct {
		fields, mode string
		// answers is when the callee answers the INTERRUPT, or 0 for never. freed is when the callee can get the next call.
		answers, freed time.Duration
	}{
		"slot is kept without a queue":                  {fields: "concurrency: 1", mode: "kill", answers: 2 * time.Second, freed: 2 * time.Second},
		"slot is kept for 30 seconds without a queue":   {fields: "concurrency: 1", mode: "kill", freed: 30 * time.Second},
		"slot is freed at once without a limit":         {fields: "queue: {}", mode: "killnowait"},
		"slot is kept until the callee answers":         {fields: "concurrency: 1, queue: {}", mode: "kill", answers: 2 * time.Second, freed: 2 * time.Second},
		"slot is kept for 30 seconds without an answer": {fields: "instanceConcurrency: 1, queue: {}", mode: "kill", freed: 30 * time.Second},
		"slot is kept for a longer declared timeout":    {fields: "concurrency: 1, queue: {}, timeout: 40s", mode: "kill", freed: 40 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withJobs(t, "", "invoke: random, "+test.fields, func(t *testing.T, c *routertest.Cluster) {
				worker, invocations := manualWorker(t, c, 0, queuedURI)
				interrupts := suite.NewInbox()
				worker.On(wamp.Interrupt, interrupts.Put)
				caller := c.Join(1)
				answer := callWithin(caller, queuedURI, time.Second)
				first := invocations.Next(t)
				if mode := wamptest.Details(interrupts.Next(t))["mode"]; mode != test.mode {
					t.Errorf("INTERRUPT has the mode %v, want %v", mode, test.mode)
				}
				began := time.Now()
				if test.answers > 0 {
					time.AfterFunc(test.answers, func() { worker.Yield(first) })
				}
				wantPending(t, answer, 1, "answers at the timeout")
				time.Sleep(test.freed - time.Second)
				caller.StartCall(queuedURI)
				invocations.Next(t)
				if freed := time.Since(began).Round(200 * time.Millisecond); freed != test.freed {
					t.Errorf("the place was free after %v, want %v", freed, test.freed)
				}
			})
		})
	}
}

const queueTenants = `  principals:
    - {authid: a, role: all, ticket: {secretRef: {name: login, key: ticket}}, attributes: {values: {tenant: acme}}}
    - {authid: b, role: all, ticket: {secretRef: {name: login, key: ticket}}, attributes: {values: {tenant: acme}}}
    - {authid: c, role: all, ticket: {secretRef: {name: login, key: ticket}}, attributes: {values: {tenant: globex}}}
---
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {ticket: ticket of the test}
`

// joinAsTenant returns a session at replica 1. It logs in with a ticket if authID is a principal of queueTenants, and joins
// anonymously with that authid if not.
func joinAsTenant(t *testing.T, c *routertest.Cluster, authID string) *wamptest.Client {
	if !strings.Contains("abc", authID) {
		return c.JoinWith(1, map[string]any{"authid": authID})
	}
	client, err := wamptest.LogIn(t, c.Dial(1, wamp.MessagePack), routertest.Realm, wamptest.WithTicket(authID, "ticket of the test"))
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func TestFlowsTakeTurns(t *testing.T) {
	for by, want := range map[string]string{
		"Session":                      "aabcxyaabcxy",
		"AuthID":                       "abcxabcxayay",
		"Attribute, attribute: tenant": "acxacxayaybb",
		"Attribute, attribute: absent": "aaaabbccxxyy",
	} {
		t.Run(by, func(t *testing.T) {
			withJobs(t, queueTenants, "invoke: roundrobin, concurrency: 1, queue: {fairness: {by: "+by+"}}", func(t *testing.T, c *routertest.Cluster) {
				worker, invocations := manualWorker(t, c, 0, queuedURI)
				c.Join(0).StartCall(queuedURI)
				running := invocations.Next(t)
				for authID := range strings.SplitSeq("aabcxy", "") {
					caller := joinAsTenant(t, c, authID)
					caller.StartCall(queuedURI, authID)
					caller.StartCall(queuedURI, authID)
					wantPending(t, invocations, 0, "invocations of a busy worker")
				}
				got := ""
				for range want {
					worker.Yield(running)
					running = invocations.Next(t)
					got += fmt.Sprint(running.Args[0])
				}
				if got != want {
					t.Errorf("the calls ran as %s, want %s", got, want)
				}
			})
		})
	}
}

// When memory runs short, the router slows down the largest flow and keeps reading the small one. One tenant fills the memory
// through many sessions, none of which reaches limits.callMemory.
func TestLargestFlowLacksMemoryFirst(t *testing.T) {
	withSmallLimits(t, smallMemory, "invoke: random", func(t *testing.T, c *routertest.Cluster) {
		c.Declare(routertest.OpenRealm + queueTenants + routertest.Service("jobs", "invoke: random, concurrency: 1, queue: {fairness: {by: AuthID}}"))
		worker, invocations := manualWorker(t, c, 0, queuedURI)
		modest := joinAsTenant(t, c, "c")
		var imports []<-chan *wamptest.Message
		for range 20 {
			importer := joinAsTenant(t, c, "a")
			for range 10 {
				imports = append(imports, importer.StartCall(queuedURI, strings.Repeat("x", 20_000)))
			}
		}
		time.Sleep(time.Second)
		for range 3 {
			modest.StartCall(queuedURI, strings.Repeat("x", 40_000))
		}
		promptly(t, "a request behind the calls of a small flow", func() { _, _ = modest.Call("wamp.session.count") })
		for range len(imports) + 3 {
			worker.Yield(invocations.Next(t))
		}
		for _, answer := range imports {
			if m := wamptest.Receive(t, answer); m.Type != wamp.Result {
				t.Fatalf("a call of the large flow got %s %v, want RESULT", m.URI, m.Args)
			}
		}
	})
}

func TestProceduresShareTheInstanceConcurrency(t *testing.T) {
	service := func(limit int) string {
		declared := routertest.Service("jobs", fmt.Sprint("invoke: roundrobin, instanceConcurrency: ", limit))
		return routertest.OpenRealm + routertest.Service("other", "invoke: random, instanceConcurrency: 1") +
			strings.Replace(declared, "prefix}", "prefix}, {uri: jobs.lookup, exempt: true}", 1)
	}
	withJobs(t, "", "invoke: roundrobin", func(t *testing.T, c *routertest.Cluster) {
		worker, invocations := manualWorker(t, c, 0, "jobs.a", "jobs.b", "jobs.c", "jobs.first", "jobs.lookup", "other.work")
		c.Join(0).StartCall("jobs.first")
		running := invocations.Next(t)
		c.Declare(service(1))
		for i, name := range []string{"a", "b", "c"} {
			caller := c.Join(i)
			for range 5 {
				caller.StartCall("jobs."+name, name)
			}
			wantPending(t, invocations, 0, "invocations beside a call that began before the limit")
		}
		for _, uri := range []string{"jobs.lookup", "other.work"} {
			worker.StartCall(uri)
			invocations.Next(t)
		}
		got := ""
		for range 9 {
			worker.Yield(running)
			wantPending(t, invocations, 1, "invocations for one free place")
			running = invocations.Next(t)
			got += fmt.Sprint(running.Args[0])
		}
		if got != "abcabcabc" {
			t.Errorf("the procedures ran in the order %s, want %q", got, "abcabcabc")
		}
		c.Declare(service(3))
		wantPending(t, invocations, 2, "invocations after the limit was raised")
		c.Declare(routertest.OpenRealm + routertest.Service("jobs", "invoke: roundrobin"))
		wantPending(t, invocations, 6, "invocations after the limit was removed")
	})
}

// A router finds the busy workers of a pool with a selection key by offering them the call. That must not take a round trip for
// each worker.
func TestLargeKeyedPoolRefusesInTime(t *testing.T) {
	const (
		workers   = 100
		roundTrip = 2 * time.Millisecond
		wait      = 10 * time.Millisecond
	)
	fields := "invoke: random, selection: {by: Key}, concurrency: 1, queue: {timeout: 10ms}"
	withJobs(t, "", fields, func(t *testing.T, c *routertest.Cluster) {
		for range workers {
			manualWorker(t, c, 0, queuedURI)
		}
		neighbor := c.Join(0)
		for range workers {
			neighbor.StartCall(queuedURI)
		}
		caller := c.Join(1)
		time.Sleep(time.Second)
		c.Net.SetDelay(roundTrip/2, 0)

		began := time.Now()
		_, answer := caller.StartOptions(queuedURI, map[string]any{"rkey": "customer"}, nil)
		refusal := wamptest.Receive(t, answer)
		took := time.Since(began)
		if most := wait + 12*roundTrip; refusal.Kwargs[wampext.NotExecutedKey] != true || took > most {
			t.Errorf("the call ended with %s %v after %v, want a refusal within %v", refusal.URI, refusal.Args, took, most)
		}
	})
}
