package http_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// serviceYAML declares suite.URI as an HTTP service. fields are added to spec.http, and the lines of spec to the spec itself.
func serviceYAML(b *httpBackend, fields string, spec ...string) string {
	return loopbackEgress + suite.Declaration(append(spec, "invoke: roundrobin", "http: {"+b.target()+", "+fields+"}")...)
}

func awaitCallees(t *testing.T, n int, routers ...*router.Router) {
	t.Helper()
	for _, r := range routers {
		suite.Eventually(t, fmt.Sprint(n, " callees"), func() bool { return len(suite.Listed(r)) == n })
	}
}

// serviceTest holds the backend of an HTTP service and a client that calls the service.
type serviceTest struct {
	*httpBackend
	caller *wamptest.Client
}

// exchange makes a call whose attempts the backend answers with these statuses. The call's answer must begin with want.
func (s serviceTest) exchange(want, body string, statuses ...int) {
	s.t.Helper()
	answer, ids := s.caller.StartCall(suite.URI, 1, "ü"), map[string]bool{}
	for _, status := range statuses {
		r := s.next()
		if ids[r.id()] = true; len(ids) != 1 || r.body != `{"procedure":"`+suite.URI+`","args":[1,"ü"],"kwargs":{}}` {
			s.t.Errorf("the request is %s with the ids %v, want the call's arguments and one ID for all attempts", r.body, ids)
		}
		r.answer(status, body)
	}
	s.want(answer, want)
}

func (s serviceTest) want(answer <-chan *wamptest.Message, want string) {
	s.t.Helper()
	m, err := s.caller.Await(answer)
	got := fmt.Sprint(err)
	if err == nil {
		got = fmt.Sprint(m.Args)
	}
	if !strings.HasPrefix(got, want) {
		s.t.Errorf("the answer is %s, want %s", got, want)
	}
}

func TestHTTPServiceAnswers(t *testing.T) {
	t.Parallel()
	suite.Declared(t, "", func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		s := serviceTest{newHTTPBackend(t), suite.Join(t, dev, 0)}
		rewrite(serviceYAML(s.httpBackend, "retries: 1, maxResponseBytes: 60"))
		awaitCallees(t, len(dev.Routers), dev.Routers...)
		s.exchange("[map[sum:9007199254740993]]", "\ufeff{\"sum\": 9007199254740993}\n", 200)
		s.exchange("[]", "", 204)
		s.exchange("[3]", "3", retryLater, 200)
		suite.Metric(t, dev.Routers[0], `wamp_router_service_requests_total{match="exact",procedure="`+suite.URI+`",realm="realm1",result="2xx"} 3`)
		s.exchange(wamp.ErrUnavailable, "", 429, retryLater)
		s.exchange(wamp.ErrUnavailable, "", 503)
		s.exchange("com.example.sold_out [7]", `{"error": "com.example.sold_out", "args": [7]}`, 409)
		s.exchange(wamp.ErrNotAuthorized, `{"error": "Forbidden"}`, 403)
		s.exchange(wamp.ErrInvalidArgument, "[]", 400)
		s.exchange(wamp.ErrRuntime, "<html>", 500)
		s.exchange(wamp.ErrRuntime, "1, 2", 200)
		s.exchange(wamp.ErrPayloadSizeExceeded, strings.Repeat("1", 61), 200)
		s.exchange(wamp.ErrTimeout, "", 504)
		s.exchange(wamp.ErrNetworkFailure, "", 0)

		for _, mode := range []string{"kill", "killnowait"} {
			request, answer := s.caller.StartOptions(suite.URI, nil, nil)
			r := s.next()
			s.caller.Cancel(request, map[string]any{"mode": mode})
			s.want(answer, wamp.ErrCanceled)
			suite.Eventually(t, "the request aborted", func() bool { return r.Context().Err() != nil })
		}

		rewrite(serviceYAML(s.httpBackend, "", "idempotent: true"))
		s.exchange("[3]", "3", 0, 502, 200)
		s.exchange("[3]", "3", 503, 200)

		rewrite(serviceYAML(s.httpBackend, "format: Request"))
		answer := s.caller.StartCall(suite.URI, "PUT", "orders/7", "paid", map[string]any{"Authorization": "own", "X-A": []any{"b"}}, map[string]any{"q": "a&b"})
		r := s.next()
		if got := fmt.Sprintln(r.Method, r.URL, r.body, r.Header["X-A"]); got != "PUT /v1/orders/7?q=a%26b paid [b]\n" {
			t.Errorf("the backend got the request %q, want PUT /v1/orders/7?q=a%%26b paid [b]", got)
		}
		r.answer(404, "none")
		s.want(answer, "[map[code:404 content:none headers:map[Content-Length:[4]")

		// On a busy machine the timeout can expire before the connection is established.
		rewrite(serviceYAML(s.httpBackend, "timeout: 50ms, retries: 0"))
		suite.Eventually(t, "a timeout", func() bool {
			_, err := s.caller.Call(suite.URI)
			return wamptest.URI(err) == wamp.ErrTimeout
		})
		rewrite("")
		// After the last callee has left, the router keeps the round-robin position for a minute, and counts it as client memory.
		const savedRotation = 200 + len(suite.URI)
		suite.Eventually(t, "the memory returned", func() bool {
			used := int(suite.ClientMemory(t, dev.Routers[0]))
			return used == 0 || used == savedRotation
		})
	})
}

func TestHTTPServiceRegistration(t *testing.T) {
	t.Parallel()
	suite.Declared(t, "", func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		s := serviceTest{newHTTPBackend(t), suite.Join(t, dev, 0)}
		documents := strings.Replace(serviceYAML(s.httpBackend, "", "concurrency: 1"), "Override", "Require", 1)

		// The HTTP service takes over once the existing single callee has left.
		former, _ := suite.Callee(t, dev, 1, "single")
		rewrite(documents)
		s.exchange("["+suite.Name(1)+"]", "")
		former.Kill()
		suite.Eventually(t, "the former callee removed", func() bool {
			now := suite.Listed(dev.Routers[0])
			return len(now) > 0 && now[0] != uint64(former.ID)
		})
		awaitCallees(t, len(dev.Routers), dev.Routers...)

		// Each replica takes one call, and must still answer it after the backend's host is removed from the egress allowlist.
		var answers []<-chan *wamptest.Message
		var requests []*backendRequest
		for i := range dev.Routers {
			answers = append(answers, suite.Join(t, dev, i).StartCall(suite.URI))
			requests = append(requests, s.next())
		}
		queued := s.caller.StartCall(suite.URI)
		suite.Eventually(t, "a call beyond the concurrency queued", func() bool { return suite.LoadOf(t, dev).Waiting == 1 })
		rewrite(strings.Replace(documents, "host: 127.0.0.1", "host: a.test", 1))
		awaitCallees(t, 0, dev.Routers...)
		s.exchange(wamp.ErrNoSuchProcedure, "")
		for i, r := range requests {
			r.answer(200, "1")
			s.want(answers[i], "[1]")
		}
		s.want(queued, wamp.ErrNoSuchProcedure)
	})
}

// A draining replica finishes the HTTP calls that it makes for other replicas. Idempotent calls also survive a replica that stops
// without draining.
func TestHTTPServiceWhileReplicasStop(t *testing.T) {
	t.Parallel()
	b := newHTTPBackend(t)
	dev := suite.Start(t, 3, suite.Documents(t, suite.RealmYAML("realm1", suite.Everything)+serviceYAML(b, "", "idempotent: true", "selection: {by: LeastBusy}")))
	awaitCallees(t, 3, dev.Routers...)
	s := serviceTest{b, suite.Join(t, dev, 0)}
	var answers []<-chan *wamptest.Message
	var requests []*backendRequest
	for _, r := range dev.Routers {
		for r.Load().Procedures[0].Running == 0 {
			answers = append(answers, s.caller.StartCall(suite.URI))
			requests = append(requests, b.next())
		}
	}
	stopped := stopInBackground(t, dev.Routers[1])
	awaitCallees(t, 2, dev.Routers[0])
	lost := dev.Routers[2].Load().Procedures[0].Running
	dev.Routers[2].Close()
	for range lost {
		requests = append(requests, b.next())
	}
	for _, r := range requests {
		r.answer(200, "1")
	}
	for _, answer := range answers {
		s.want(answer, "[1]")
	}
	<-stopped
}
