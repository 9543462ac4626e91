package access_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// catchUp is the virtual time in which a router that returns has to apply the revocations that it has missed.
const catchUp = 10 * time.Second

// outages keep router 1, to which ann connects, from getting the revocation that revoke makes at router 0.
var outages = map[string]func(s *fixture, revoke func()){
	"pause": func(s *fixture, revoke func()) {
		s.Pause(1)
		time.Sleep(2 * time.Second)
		revoke()
		time.Sleep(time.Second)
		s.Resume(1)
	},
	"split that is not noticed yet": func(s *fixture, revoke func()) {
		s.Split(1)
		revoke()
		time.Sleep(time.Minute)
		s.Heal()
	},
	"link that gets a relay": func(s *fixture, revoke func()) {
		s.Net.Cut(s.IP(0), s.IP(1))
		s.Net.Cut(s.IP(1), s.IP(0))
		revoke()
	},
	"sender crashes before its link gets a relay": func(s *fixture, revoke func()) {
		s.Net.Cut(s.IP(0), s.IP(1))
		revoke()
		s.Kill(0)
	},
	"all other routers are replaced during a split": func(s *fixture, revoke func()) {
		s.Split(1)
		time.Sleep(5 * time.Second)
		revoke()
		for _, i := range []int{0, 2} {
			s.Kill(i)
			s.Start(i)
			time.Sleep(settle)
		}
		s.Heal()
	},
}

func withThreeRouters(t *testing.T, user string, test func(t *testing.T, s *fixture)) {
	t.Helper()
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents(user)}, func(t *testing.T, c *routertest.Cluster) {
		test(t, newFixture(t, c))
	})
}

// getsNews reports whether a new event reaches a subscriber at router 1.
func (s *fixture) getsNews(in *inbox) bool {
	s.must(s.Join(1).Publish("a.news", nil, "news"))
	time.Sleep(settle)
	return len(in.take()) > 0
}

func TestKillReachesARouterThatReturns(t *testing.T) {
	t.Parallel()
	for name, outage := range outages {
		for procedure, args := range map[string][]any{"kill_by_authid": {"ann"}, "kill_by_authrole": {"user"}, "kill_all": nil} {
			t.Run(name+", "+procedure, func(t *testing.T) {
				withThreeRouters(t, mayListen, func(t *testing.T, s *fixture) {
					session := subscribe(s.ann(), "a.news", nil)
					stream := s.stream("a.news")
					time.Sleep(settle)
					outage(s, func() { s.must(s.backend.Call("wamp.session."+procedure, args...)) })
					time.Sleep(catchUp)
					if got := s.getsNews(session); got || !stream.ended.Load() {
						t.Errorf("the session gets events: %t, the stream has ended: %t, want false and true", got, stream.ended.Load())
					}
				})
			})
		}
	}
}

func TestRevocationReachesARouterThatReturns(t *testing.T) {
	t.Parallel()
	for name, outage := range outages {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents(withAuthorizer)}, func(t *testing.T, c *routertest.Cluster) {
				s := &fixture{Cluster: c, t: t, backend: c.Join(0)}
				var revoked atomic.Bool
				authorizer := c.Join(1)
				s.must(authorizer.Register("z.ask", map[string]any{"invoke": "random"}, func(m *wamptest.Message) {
					authorizer.Yield(m, !revoked.Load() || m.Args[1] == "a.news")
				}))
				ann := s.ann()
				kept := subscribe(ann, "a.news", nil)
				lost := subscribe(ann, "a.board", nil)
				outage(s, func() {
					revoked.Store(true)
					s.must(s.backend.Publish("z.ask.clear", nil))
				})
				time.Sleep(catchUp)
				s.must(c.Join(1).Publish("a.board", nil, "confidential"))
				if !s.getsNews(kept) || !lost.admitted || lost.take() != nil {
					t.Error("want events for the subscription that is still allowed, and none for the revoked one")
				}
			})
		})
	}
}

func TestLateKillSparesLaterClients(t *testing.T) {
	t.Parallel()
	withThreeRouters(t, mayListen, func(t *testing.T, s *fixture) {
		s.Split(1)
		time.Sleep(5 * time.Second)
		s.must(s.backend.Call("wamp.session.kill_by_authid", "ann"))
		time.Sleep(settle)
		session := subscribe(s.ann(), "a.news", nil)
		stream := s.stream("a.news")
		s.Heal()
		time.Sleep(catchUp)
		if !s.getsNews(session) || stream.ended.Load() {
			t.Error("a client that connected after the kill has been ended")
		}
	})
}

func TestOnlyARouterThatHasMissedARevocationRechecks(t *testing.T) {
	t.Parallel()
	withThreeRouters(t, withAuthorizer, func(t *testing.T, s *fixture) {
		var asked atomic.Int32
		s.answer(func(question) any {
			asked.Add(1)
			return true
		})
		subscribe(s.ann(), "a.news", nil)
		s.Restart(2)
		s.Kill(2)
		s.Start(2)
		outages["pause"](s, func() {})
		time.Sleep(time.Minute)
		if got := asked.Load(); got != 1 {
			t.Errorf("the authorizer was asked %d times without a revocation, want once", got)
		}
		s.Split(2)
		s.must(s.backend.Publish("z.ask.clear", nil))
		time.Sleep(time.Minute)
		s.Heal()
		time.Sleep(time.Minute)
		if got := asked.Load(); got != 2 {
			t.Errorf("the authorizer was asked %d times in all, want once more for one revocation", got)
		}
	})
}

func TestRevocationThatMayBeLostFails(t *testing.T) {
	t.Parallel()
	for name, revoke := range map[string]func(backend *wamptest.Client, session, registration, subscription wamp.ID) (any, error){
		"kill": func(backend *wamptest.Client, session, _, _ wamp.ID) (any, error) {
			return backend.Call("wamp.session.kill", uint64(session))
		},
		"kill_by_authid": func(backend *wamptest.Client, _, _, _ wamp.ID) (any, error) {
			return backend.Call("wamp.session.kill_by_authid", "ann")
		},
		"clear": func(backend *wamptest.Client, _, _, _ wamp.ID) (any, error) {
			return backend.Publish("z.ask.clear", nil)
		},
		"remove_callee": func(backend *wamptest.Client, session, registration, _ wamp.ID) (any, error) {
			return backend.Call("wamp.registration.remove_callee", uint64(registration), uint64(session))
		},
		"remove_subscriber": func(backend *wamptest.Client, session, _, subscription wamp.ID) (any, error) {
			return backend.Call("wamp.subscription.remove_subscriber", uint64(subscription), uint64(session))
		},
	} {
		t.Run(name, func(t *testing.T) {
			withThreeRouters(t, withAuthorizer, func(t *testing.T, s *fixture) {
				ann := s.ann()
				registration, err := ann.Register("a.work", nil, nil)
				s.must(registration, err)
				subscription, err := ann.Subscribe("a.news", func(*wamptest.Message) {})
				s.must(subscription, err)
				backend := s.Join(0)
				s.Split(0)
				if _, err := revoke(backend, ann.ID, registration, subscription); wamptest.URI(err) != wamp.ErrUnavailable {
					t.Errorf("at a router that is cut off: got the error %v, want unavailable", err)
				}
			})
		})
	}
}

func TestRechecksYieldToLogins(t *testing.T) {
	t.Parallel()
	const work = 10 * time.Millisecond
	realm := strings.Replace(documents(withAuthorizer), "  http: {}\n", "  authenticators: [{methods: [ticket], procedure: z.login}]\n", 1)
	routertest.Run(t, routertest.Config{Documents: realm}, func(t *testing.T, c *routertest.Cluster) {
		s := &fixture{Cluster: c, t: t, backend: c.Join(0)}
		var asked atomic.Int32
		// The backend handles one call at a time, as with one database connection.
		s.must(s.backend.Register("z.ask", nil, func(m *wamptest.Message) {
			time.Sleep(work)
			asked.Add(1)
			s.backend.Yield(m, true)
		}))
		s.must(s.backend.Register("z.login", nil, func(m *wamptest.Message) {
			time.Sleep(work)
			s.backend.Yield(m, "user")
		}))
		const subscriptions = 300
		ann := s.ann()
		for i := range subscriptions {
			subscribe(ann, fmt.Sprint("a.", i), nil)
		}
		s.must(s.backend.Publish("z.ask.clear", nil))
		c.Eventually("the rechecks begin", func() bool { return asked.Load() > subscriptions })
		var logins atomic.Int32
		done := make(chan struct{})
		for range 4 {
			go func() {
				defer func() { done <- struct{}{} }()
				for range 20 {
					if _, err := wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, wamptest.WithTicket("bob", "any")); err == nil {
						logins.Add(1)
					}
				}
			}()
		}
		for range 4 {
			<-done
		}
		if rechecks := asked.Load() - subscriptions; logins.Load() != 80 || rechecks > subscriptions*2/3 {
			t.Errorf("%d log-ins have succeeded behind %d rechecks, want 80 ahead of a third of them", logins.Load(), rechecks)
		}
		c.Eventually("all subscriptions are checked again", func() bool { return asked.Load() == 2*subscriptions })
	})
}
