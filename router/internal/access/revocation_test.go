package access_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const mayListen = "permissions: [{uri: a.news, allow: [subscribe]}]"

func TestStreamsEndWithTheirAccess(t *testing.T) {
	t.Parallel()
	edit := func(from, to string) func(*fixture) {
		return func(s *fixture) { s.Declare(strings.ReplaceAll(documents(mayListen), from, to)) }
	}
	call := func(procedure string, args ...any) func(*fixture) {
		return func(s *fixture) { s.must(s.backend.Call(procedure, args...)) }
	}
	subscriber := func(s *fixture) (subscription, id any) {
		found, err := s.backend.Call("wamp.subscription.lookup", "a.news")
		s.must(found, err)
		list, err := s.backend.Call("wamp.subscription.list_subscribers", found.Args[0])
		s.must(list, err)
		return found.Args[0], list.Args[0].([]any)[0]
	}
	for name, c := range map[string]struct {
		role   string
		change func(*fixture)
		ends   bool
	}{
		"permission removed":    {mayListen, edit("a.news", "a.other"), true},
		"http removed":          {mayListen, edit("  http: {}\n", ""), true},
		"principal removed":     {mayListen, edit("authid: ann", "authid: bob"), true},
		"realm removed":         {mayListen, edit("realm1", "realm2"), true},
		"unrelated change":      {mayListen, edit("a.push", "a.pull"), false},
		"authorizer takes over": {mayListen, edit(mayListen, withAuthorizer), false},
		"authorizer refuses":    {withAuthorizer, func(s *fixture) { s.answer(func(question) any { return false }) }, true},
		"authorizer confirms":   {withAuthorizer, func(s *fixture) { s.answer(func(question) any { return true }) }, false},
		"authorizer fails":      {withAuthorizer, func(s *fixture) { s.answer(func(question) any { return 7 }) }, false},
		"authorizer refuses after failing": {withAuthorizer, func(s *fixture) {
			s.answer(func(question) any { return 7 })
			time.Sleep(3 * access.Timeout)
			refuse := func(question) any { return false }
			s.decide.Store(&refuse)
		}, true},
		"kill_by_authid":                   {mayListen, call("wamp.session.kill_by_authid", "ann"), true},
		"kill_by_authid of another authid": {mayListen, call("wamp.session.kill_by_authid", "bob"), false},
		"kill_by_authrole":                 {mayListen, call("wamp.session.kill_by_authrole", "user"), true},
		"kill_all":                         {mayListen, call("wamp.session.kill_all"), true},
		"kill": {mayListen, func(s *fixture) {
			_, id := subscriber(s)
			call("wamp.session.kill", id)(s)
		}, true},
		"remove_subscriber": {mayListen, func(s *fixture) {
			subscription, id := subscriber(s)
			call("wamp.subscription.remove_subscriber", subscription, id)(s)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, c.role, func(t *testing.T, s *fixture) {
				in := s.stream("a.news")
				c.change(s)
				time.Sleep(settle)
				if !in.admitted || in.ended.Load() != c.ends {
					t.Fatalf("the stream was admitted: %t, ended: %t, want true and %t", in.admitted, in.ended.Load(), c.ends)
				}
				if !c.ends {
					s.must(s.backend.Publish("a.news", nil, "more"))
					s.Eventually("the next event arrives", func() bool { return len(in.take()) == 1 })
				}
			})
		})
	}
}

// Revoking access stops a running batch of CloudEvents. This matters because a rate limit can make a batch last a long time.
func TestBatchEndsWithItsAccess(t *testing.T) {
	t.Parallel()
	const mayPublish = "permissions: [{uri: a.news, allow: [publish]}]"
	slow := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.MessagesPerSecond, c.Limits.MessageBurst = new(int32(5)), new(int32(5))
	}
	for name, revoke := range map[string]func(*fixture){
		"kill_by_authid":     func(s *fixture) { s.must(s.backend.Call("wamp.session.kill_by_authid", "ann")) },
		"principal removed":  func(s *fixture) { s.Declare(strings.Replace(documents(mayPublish), "authid: ann", "authid: bob", 1)) },
		"permission removed": func(s *fixture) { s.Declare(documents(mayListen)) },
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents(mayPublish), Configure: slow}, func(t *testing.T, c *routertest.Cluster) {
				s, status := &fixture{Cluster: c, t: t, backend: c.Join(0)}, make(chan int, 1)
				in := subscribe(s.backend, "a.news", nil)
				go func() {
					defer close(status)
					status <- s.status(http.MethodPost, "publish/a.news?webhook", "["+strings.Repeat("{},", 99)+"{}]", asAnn,
						"Content-Type: application/cloudevents-batch+json")
				}()
				s.Eventually("the batch begins", func() bool { return len(in.take()) > 0 })
				revoke(s)
				time.Sleep(settle)
				in.take()
				if got, late := <-status, in.take(); got < http.StatusBadRequest || late != nil {
					t.Errorf("status %d, and later the events %v, want an error status and no events", got, late)
				}
			})
		})
	}
}

func TestCallOfRemovedPrincipalEnds(t *testing.T) {
	t.Parallel()
	withFixture(t, withAuthorizer, func(t *testing.T, s *fixture) {
		s.must(s.backend.Register("a.slow", nil, func(*wamptest.Message) {
			s.Declare(strings.Replace(documents(withAuthorizer), "authid: ann", "authid: bob", 1))
		}))
		s.backend.On(wamp.Interrupt, func(*wamptest.Message) {})
		if got := s.status(http.MethodPost, "call/a.slow", "", asAnn); got != http.StatusBadGateway {
			t.Errorf("status %d, want 502", got)
		}
	})
}

func TestAuthorizedTestamentOutlivesItsReplica(t *testing.T) {
	t.Parallel()
	withFixture(t, withAuthorizer, func(_ *testing.T, s *fixture) {
		in := subscribe(s.backend, "a.gone", nil)
		s.must(s.ann().Call("wamp.session.add_testament", "a.gone", []any{1}, map[string]any{}))
		time.Sleep(settle)
		s.Kill(1)
		s.Eventually("the testament is published", func() bool { return len(in.take()) == 1 })
	})
}

func TestOptionsForAuthorizersAreBounded(t *testing.T) {
	t.Parallel()
	withFixture(t, withAuthorizer, func(t *testing.T, s *fixture) {
		for size, want := range map[int]int{200 << 10: http.StatusOK, 300 << 10: http.StatusRequestEntityTooLarge} {
			if got := s.status(http.MethodPost, "publish/a", `{"options": {"x": "`+strings.Repeat("x", size)+`"}}`, asAnn); got != want {
				t.Errorf("%d bytes: status %d, want %d", size, got, want)
			}
		}
	})
}

func TestEligibleOptionsOfThruway(t *testing.T) {
	t.Parallel()
	withFixture(t, mayListen, func(t *testing.T, s *fixture) {
		ann, stream, other := subscribe(s.ann(), "a.news", nil), s.stream("a.news"), subscribe(s.Join(0), "a.news", nil)
		for name, options := range map[string]map[string]any{
			"her name": {"_thruway_eligible_authids": []any{"ann"}},
			"her role": {"_thruway_eligible_authroles": []any{"user"}},
			"bob":      {"_thruway_eligible_authids": []any{"bob"}},
			"empty":    {"_thruway_eligible_authroles": []any{}},
			"disjoint": {"_thruway_eligible_authids": []any{"ann"}, "eligible_authid": []any{"bob"}},
			"reversed": {"_thruway_eligible_authids": []any{"bob"}, "eligible_authid": []any{"ann"}},
		} {
			s.must(s.backend.Publish("a.news", options, name))
		}
		time.Sleep(settle)
		for _, in := range []*inbox{ann, stream, s.history(s.Join(1), question{match: "exact", uri: "a.news"}), other} {
			var want []string
			if in == ann || in == stream {
				want = []string{"her name", "her role"}
			}
			if got := in.take(); !slices.Equal(got, want) {
				t.Errorf("received the events %q, want %q", got, want)
			}
		}
	})
}

// A progressive call ends when its permission is removed. The role's authorizer does not keep the call alive, because it was never
// asked about the call.
func TestProgressiveCallEndsWithItsPermission(t *testing.T) {
	t.Parallel()
	withFixture(t, "permissions: [{uri: a.feed, allow: [call]}], "+withAuthorizer, func(t *testing.T, s *fixture) {
		s.must(s.backend.Register("a.feed", nil, func(m *wamptest.Message) {
			s.Declare(documents(withAuthorizer))
			s.backend.YieldOptions(m, map[string]any{"progress": true}, "private")
		}))
		s.backend.On(wamp.Interrupt, func(*wamptest.Message) {})
		ann := s.ann()
		_, reply := ann.StartOptions("a.feed", map[string]any{"receive_progress": true}, func(m *wamptest.Message) {
			t.Errorf("got the progressive result %v after the permission was removed", m.Args)
		})
		if _, err := ann.Await(reply); wamptest.URI(err) != wamp.ErrNotAuthorized {
			t.Errorf("the call ended with %v, want not_authorized", err)
		}
	})
}

func TestRevocationEndsARefusedRegistration(t *testing.T) {
	t.Parallel()
	withFixture(t, withAuthorizer, func(t *testing.T, s *fixture) {
		ann := s.ann()
		for _, uri := range []string{"a.kept", "a.revoked"} {
			s.must(ann.Register(uri, nil, func(m *wamptest.Message) { ann.Yield(m) }))
		}
		s.answer(func(question) any { return 7 })
		time.Sleep(settle)
		s.must(s.backend.Call("a.revoked")) // a failing authorizer revokes nothing
		s.answer(func(q question) any { return q.uri == "a.kept" })
		time.Sleep(settle)
		s.must(s.backend.Call("a.kept"))
		if _, err := s.backend.Call("a.revoked"); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
			t.Errorf("the call of the revoked callee ended with %v, want no_such_procedure", err)
		}
	})
}

func TestRevocationEndsARefusedStreamOfResults(t *testing.T) {
	t.Parallel()
	for _, calleeAt := range []int{0, 1} {
		for _, allowed := range []bool{true, false} {
			withFixture(t, withAuthorizer, func(t *testing.T, s *fixture) {
				callee := s.Join(calleeAt)
				callee.On(wamp.Interrupt, func(*wamptest.Message) {})
				invocations := make(chan *wamptest.Message, 2)
				s.must(callee.Register("a.feed", nil, func(m *wamptest.Message) {
					callee.YieldOptions(m, map[string]any{"progress": true}, "early")
					invocations <- m
				}))
				items := &inbox{}
				s.ann().StartOptions("a.feed", map[string]any{"receive_progress": true}, func(m *wamptest.Message) { items.add(m.Args[0]) })
				response, err := s.send(t.Context(), http.MethodPost, "call/a.feed?stream=true", "", asAnn)
				s.must(response, err)
				defer response.Body.Close()
				s.answer(func(question) any { return allowed })
				time.Sleep(settle)
				for range cap(invocations) {
					m := wamptest.Receive(t, invocations)
					callee.YieldOptions(m, map[string]any{"progress": true}, "late")
					callee.Yield(m)
				}
				body, err := io.ReadAll(response.Body)
				s.must(body, err)
				time.Sleep(settle)
				if got := items.take(); slices.Contains(got, "late") != allowed || strings.Contains(string(body), "late") != allowed {
					t.Errorf("callee at router %d, still allowed: %t: the session got %q, and the HTTP client %s", calleeAt, allowed, got, body)
				}
			})
		}
	}
}

func TestRevocationEndsAWaitingHTTPCall(t *testing.T) {
	t.Parallel()
	withFixture(t, withAuthorizer, func(t *testing.T, s *fixture) {
		work := make(chan *wamptest.Message, 2)
		s.must(s.backend.Register("a.work", map[string]any{"concurrency": 1}, func(m *wamptest.Message) {
			if len(m.Args) > 0 {
				work <- m
				return
			}
			s.backend.Yield(m)
		}))
		s.Join(1).StartCall("a.work", "blocks the callee")
		first := wamptest.Receive(t, work)
		status := make(chan int, 1)
		go func() { status <- s.status(http.MethodPost, "call/a.work", "", asAnn) }()
		time.Sleep(settle)
		s.answer(func(question) any { return false })
		time.Sleep(settle)
		s.backend.Yield(first)
		if got := <-status; got != http.StatusForbidden {
			t.Errorf("status %d, want 403", got)
		}
	})
}

// An authorizer in a removed realm is not called, even if it is still registered at a replica that has not seen the removal.
// Otherwise another realm could reach it without a grant.
func TestAuthorizerOfARemovedRealmIsNotAsked(t *testing.T) {
	t.Parallel()
	const lab = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: lab}
spec:
  clusterRef: {name: dev}
  realm: lab
  anonymous: {role: user}
  roles: [{name: user, authorizer: {procedure: z.ask, realm: realm1}}]
`
	withFixture(t, mayListen, func(t *testing.T, s *fixture) {
		s.Declare(lab+"---"+documents(mayListen), 1)
		c, err := wamptest.Enter(t, s.Dial(1, wamp.JSON), wamptest.Hello("lab", wamp.JSON), nil)
		s.must(c, err)
		s.must(c.Publish("a", nil))
		s.Declare(lab, 1)
		if allowed(c.Publish("a", nil)) {
			t.Error("the callee of the removed realm has answered")
		}
	})
}

// A prefix subscription is admitted by a permission, while the authorizer refuses its other topics. After that refusal is cleared
// and the authorizer allows everything, the subscription must survive the removal of the permission.
func TestClearedRefusalRevokesNoSubscription(t *testing.T) {
	t.Parallel()
	const permitted = "permissions: [{uri: a, allow: [subscribe]}]"
	withFixture(t, permitted+", "+withAuthorizer, func(t *testing.T, s *fixture) {
		s.answer(func(question) any { return false })
		events := subscribe(s.ann(), "a", map[string]any{"match": "prefix"})
		s.Declare(documents(permitted))
		s.answer(allowAll)
		time.Sleep(settle)
		s.Declare(documents(withAuthorizer))
		time.Sleep(settle)
		s.must(s.backend.Publish("a.b", nil, "event"))
		time.Sleep(settle)
		if got := events.take(); len(got) != 1 {
			t.Errorf("received the events %q, want one", got)
		}
	})
}

// A revocation also applies to a request that the authorizer has already allowed, but that still waits behind calls that need
// memory.
func TestRevocationReachesRequestsThatWait(t *testing.T) {
	t.Parallel()
	config := routertest.Config{
		Documents: documents(withAuthorizer + ", permissions: [{uri: a.work, allow: [call]}]"),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.CallMemory = new(resource.MustParse("64Ki")) },
	}
	for name, want := range map[string]string{"confirmed": "", "revoked": wamp.ErrNotAuthorized} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
				s := newFixture(t, c)
				work := make(chan *wamptest.Message, 3)
				s.must(s.backend.Register("a.work", map[string]any{"concurrency": 1}, func(m *wamptest.Message) { work <- m }))
				ann := s.ann()
				for range cap(work) {
					ann.StartCall("a.work", strings.Repeat("x", 100<<10))
				}
				subscribed := ann.Start(&wamp.Message{Type: wamp.Subscribe, URI: "a.news"})
				registered := ann.StartRegister("a.other", nil, func(*wamptest.Message) {})
				time.Sleep(settle)
				s.answer(func(question) any { return want == "" })
				time.Sleep(3 * access.Timeout)
				if len(subscribed) > 0 {
					t.Fatal("the SUBSCRIBE did not wait")
				}
				for range cap(work) {
					s.backend.Yield(wamptest.Receive(t, work))
				}
				for request, reply := range map[string]<-chan *wamptest.Message{"SUBSCRIBE": subscribed, "REGISTER": registered} {
					if got := wamptest.Receive(t, reply); got.URI != want {
						t.Errorf("%s got %v %q, want the error %q", request, got.Type, got.URI, want)
					}
				}
			})
		})
	}
}
