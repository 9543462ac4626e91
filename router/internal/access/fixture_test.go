package access_test

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// documents returns a realm in which ann has the role "user". The argument holds that role's fields in YAML. Anonymous clients may
// do everything.
func documents(user string) string {
	return `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  http: {}
  anonymous: {role: all}
  eventHistory: [{uri: a, match: prefix, limit: 100}, {uri: b, match: prefix, limit: 100}]
  principals:
  - authid: ann
    role: user
    ticket: {secretRef: {name: s, key: one}}
    attributes: {values: {tenant: a, invalid: 'a#b', list: '["a"]'}}
  - {authid: shared, role: all, wampcra: {secretRef: {name: s, key: one}}}
  - authid: hook
    role: all
    http:
      signatures:
      - {scheme: GitHub, action: publish, uri: a.push, secretRef: {name: s, key: one}}
      - {scheme: Crossbar, action: call, secretRef: {name: s, key: two}}
  roles:
  - {name: all, permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe]}]}
  - {name: user, ` + user + `}
---
apiVersion: v1
kind: Secret
metadata: {name: s}
stringData: {one: first, two: second}
`
}

const (
	withAuthorizer = "authorizer: {procedure: z.ask}"
	asAnn          = "Authorization: Basic YW5uOmZpcnN0"
	// settle is the virtual time in which messages arrive and a revocation has to take effect.
	settle = time.Second
)

// fixture is a cluster with a backend at one replica and clients at another.
type fixture struct {
	*routertest.Cluster
	t       *testing.T
	backend *wamptest.Client
	decide  atomic.Pointer[func(question) any] // computes the authorizer's answers
}

// question is a request as the authorizer sees it.
type question struct{ action, match, uri string }

func withFixture(t *testing.T, user string, test func(t *testing.T, s *fixture)) {
	t.Helper()
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents(user)}, func(t *testing.T, c *routertest.Cluster) {
		test(t, newFixture(t, c))
	})
}

// newFixture connects the backend, and registers an authorizer that initially allows everything.
func newFixture(t *testing.T, c *routertest.Cluster) *fixture {
	s := &fixture{Cluster: c, t: t, backend: c.Join(0)}
	s.answer(allowAll)
	s.must(s.backend.Register("z.ask", nil, func(m *wamptest.Message) {
		match, _ := m.Args[3].(map[string]any)["match"].(string)
		s.backend.Yield(m, (*s.decide.Load())(question{m.Args[2].(string), cmp.Or(match, "exact"), m.Args[1].(string)}))
	}))
	return s
}

func allowAll(q question) any { return map[string]any{"allow": true, "match": q.match} }

func (s *fixture) must(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// answer replaces the authorizer, and clears the routers' cache of its answers.
func (s *fixture) answer(decide func(question) any) {
	s.decide.Store(&decide)
	s.must(s.backend.Publish("z.ask.clear", nil))
}

func (s *fixture) ann() *wamptest.Client {
	s.t.Helper()
	c, err := wamptest.LogIn(s.t, s.Dial(1, wamp.JSON), routertest.Realm, wamptest.WithTicket("ann", "first"))
	s.must(c, err)
	c.On(wamp.Unsubscribed, func(*wamptest.Message) {})
	c.On(wamp.Unregistered, func(*wamptest.Message) {})
	return c
}

// send sends an HTTP request. Headers are "Name: value".
func (s *fixture) send(ctx context.Context, method, path, body string, headers ...string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+s.Address(1)+"/realm1/"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		request.Header.Set(name, value)
	}
	return s.HTTP().Do(request)
}

// status returns the status of the answer to a request.
func (s *fixture) status(method, path, body string, headers ...string) int {
	s.t.Helper()
	response, err := s.send(s.t.Context(), method, path, body, headers...)
	s.must(response, err)
	defer response.Body.Close()
	return response.StatusCode
}

// inbox collects the first arguments of the events of a subscription or stream.
type inbox struct {
	admitted bool
	ended    atomic.Bool // set when an event stream has ended

	mu     sync.Mutex
	events []string
}

func (in *inbox) add(arg any) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.events = append(in.events, fmt.Sprint(arg))
}

// take returns the distinct events since the last call, sorted.
func (in *inbox) take() []string {
	in.mu.Lock()
	defer in.mu.Unlock()
	events := in.events
	in.events = nil
	slices.Sort(events)
	return slices.Compact(events)
}

func subscribe(c *wamptest.Client, uri string, options map[string]any) *inbox {
	in := &inbox{}
	_, err := c.SubscribeWith(uri, options, func(m *wamptest.Message) { in.add(m.Args[0]) })
	in.admitted = err == nil
	return in
}

// stream opens an event stream as ann.
func (s *fixture) stream(path string, headers ...string) *inbox {
	s.t.Helper()
	response, err := s.send(s.t.Context(), http.MethodGet, "events/"+path, "", append(headers, asAnn)...)
	s.must(response, err)
	in := &inbox{admitted: response.StatusCode == http.StatusOK}
	go func() {
		defer in.ended.Store(true)
		defer response.Body.Close()
		for text := bufio.NewScanner(response.Body); text.Scan(); {
			var event struct{ Args []any }
			if data, ok := strings.CutPrefix(text.Text(), "data: "); ok && json.Unmarshal([]byte(data), &event) == nil && len(event.Args) > 0 {
				in.add(event.Args[0])
			}
		}
	}()
	return in
}
