package operations_test

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestProbes(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	for path, want := range map[string]string{"/healthz": "ok\n", "/readyz": "ok\n"} {
		if code, body := suite.Get(t, dev.Routers[0], path); code != 200 || body != want {
			t.Errorf("GET %s returned %d %q, want 200 %q", path, code, body, want)
		}
	}
}

func TestMetrics(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	caller, _ := suite.Callee(t, dev, 0, "first")
	suite.Who(t, caller)
	_, _ = caller.Call("com.example.nobody")
	_, body := suite.Get(t, dev.Routers[0], "/metrics")
	for _, want := range []string{
		`wamp_router_sessions{realm="realm1"} 1`,
		`wamp_router_calls_total{result="ok"} 1`,
		`wamp_router_calls_total{result="error"} 1`,
		`wamp_router_procedures{realm="realm1"} 1`,
		`wamp_router_callees{realm="realm1"} 1`,
		`wamp_router_cluster_members 1`,
		`wamp_router_documents_last_reload_ok 1`,
		`wamp_router_build_info{goversion="` + runtime.Version() + `",version="test"} 1`,
		`wamp_router_ready 1`,
		`wamp_router_messages_total{direction="in"}`,
	} {
		if !strings.Contains(body, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
	caller.Kill()
	suite.Eventually(t, "the session gone", func() bool { return dev.Routers[0].State().Sessions == 0 })
	if _, body := suite.Get(t, dev.Routers[0], "/metrics"); !strings.Contains(body, `wamp_router_calls_total{result="ok"} 1`) {
		t.Error("the count of calls went back when the session ended")
	}
}

// stream reads /v1/state?watch=true.
type stream struct {
	t     *testing.T
	lines *bufio.Scanner
}

func watch(t *testing.T, r *router.Router) *stream { return watchState(t, r, "watch=true") }

func watchState(t *testing.T, r *router.Router, query string) *stream {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.AdminAddress()+"/v1/state?"+query, nil)
	if err != nil {
		t.Fatal(err)
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		response.Body.Close()
	})
	return &stream{t: t, lines: bufio.NewScanner(response.Body)}
}

func (s *stream) next() v1alpha1.RouterState {
	s.t.Helper()
	for s.lines.Scan() {
		if s.lines.Text() == "" {
			continue
		}
		var state v1alpha1.RouterState
		if err := json.Unmarshal(s.lines.Bytes(), &state); err != nil {
			s.t.Fatal(err)
		}
		return state
	}
	s.t.Fatalf("the stream ended: %v", s.lines.Err())
	return v1alpha1.RouterState{}
}

// until reads states until one satisfies wanted, and returns that state.
func (s *stream) until(wanted func(v1alpha1.RouterState) bool) v1alpha1.RouterState {
	s.t.Helper()
	for {
		if state := s.next(); wanted(state) {
			return state
		}
	}
}

// Every replica streams the whole cluster's procedures.
func TestStateStream(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		s := watch(t, dev.Routers[len(dev.Routers)-1])
		first := s.next()
		if !first.Complete || first.Router == nil || !first.Router.Ready || len(first.Router.Members) != len(dev.Routers) || len(first.Procedures) != 0 {
			t.Fatalf("first state = %+v, want a complete, ready state with all members and no procedures", first)
		}
		var callees []*wamptest.Client
		for i := range 2 {
			c, _ := suite.Callee(t, dev, i, "first")
			callees = append(callees, c)
		}
		with := func(n int) func(v1alpha1.RouterState) bool {
			return func(state v1alpha1.RouterState) bool {
				return !state.Complete && len(state.Procedures) == 1 && len(state.Procedures[0].Callees) == n
			}
		}
		p := s.until(with(2)).Procedures[0]
		if p.Realm != "realm1" || p.URI != suite.URI || p.Invoke != "first" || p.Match != "exact" || p.Callees[0].Session != uint64(callees[0].ID) || p.Callees[0].Replica != "dev-0" {
			t.Errorf("procedure with two callees = %+v, want the exact URI with policy first, and the callee at dev-0 first", p)
		}
		callees[0].Kill()
		p = s.until(with(1)).Procedures[0]
		if p.Callees[0].Session != uint64(callees[1].ID) {
			t.Errorf("procedure with one callee = %+v, want the second callee", p)
		}
		callees[1].Kill()
		if gone := s.until(with(0)).Procedures[0]; gone.URI != suite.URI || gone.Match != "exact" {
			t.Errorf("procedure without callees = %+v, want its URI and match policy", gone)
		}
		again := watch(t, dev.Routers[0]).next()
		if len(again.Procedures) != 0 {
			t.Errorf("a new stream begins with %+v, want no procedures", again.Procedures)
		}
	})
}

// With procedures=declared, the state stream includes a procedure only from the moment that a WampProcedure declares it.
func TestStateStreamOfDeclaredProcedures(t *testing.T) {
	t.Parallel()
	suite.Declared(t, "", func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		const query = "watch=true&procedures=declared"
		s := watchState(t, dev.Routers[0], query)
		if first := s.next(); !first.Complete || first.Router == nil {
			t.Fatalf("first state = %+v, want a complete state of the router", first)
		}
		suite.Callee(t, dev, 0, "single")
		changed := s.until(func(state v1alpha1.RouterState) bool { return state.Router != nil && state.Router.ListHash != "" })
		if len(changed.Procedures) != 0 {
			t.Errorf("procedures without a declaration = %+v, want none", changed.Procedures)
		}
		if later := watchState(t, dev.Routers[0], query).next(); len(later.Procedures) != 0 {
			t.Errorf("without a declaration a new stream begins with %+v, want no procedures", later.Procedures)
		}
		rewrite(suite.Declaration("invoke: single"))
		state := s.until(func(state v1alpha1.RouterState) bool { return len(state.Procedures) > 0 })
		if p := state.Procedures[0]; p.URI != suite.URI || len(p.Callees) != 1 {
			t.Errorf("declared procedure = %+v, want %s with one callee", p, suite.URI)
		}
		if later := watchState(t, dev.Routers[0], query).next(); len(later.Procedures) != 1 {
			t.Errorf("a new stream begins with %+v, want one procedure", later.Procedures)
		}
	})
}
