package goclient_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests check what other clients and authenticators see of a move.

// moveFixture has three routers, of which router 0 will stop. The application at router 2 admits every authid, and has a
// procedure that never answers.
type moveFixture struct {
	*routertest.Cluster
	t   *testing.T
	app *wamptest.Client
	// extras receives the authextra of each login.
	extras chan any
}

// withMoveFixture runs a test with further fields of the realm, or further documents.
func withMoveFixture(t *testing.T, more string, test func(*moveFixture)) {
	documents := routertest.OpenRealm + "  authenticators: [{methods: [ticket], procedure: auth.login}]\n" + more
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		s := &moveFixture{Cluster: c, t: t, app: c.Join(2), extras: make(chan any, 100)}
		must.Value(s.app.Register("auth.login", nil, func(m *wamptest.Message) {
			s.extras <- m.Args[2].(map[string]any)["authextra"]
			s.app.Yield(m, "all")
		}))
		must.Value(s.app.Register("com.example.hang", nil, func(*wamptest.Message) {}))
		test(s)
	})
}

// tryJoin opens a session that is able to move. It is anonymous if authID is empty. predecessor may be nil.
func (s *moveFixture) tryJoin(router int, authID string, predecessor *wamptest.Client) (*wamptest.Client, error) {
	defer time.Sleep(200 * time.Millisecond)
	extra := map[string]any{wampext.SupportsMovesKey: true}
	if predecessor != nil {
		extra[wampext.ReplacedSessionKey] = uint64(predecessor.ID)
	}
	conn := s.Dial(router, wamp.JSON)
	if authID == "" {
		return wamptest.Enter(s.t, conn, wamptest.HelloWith(routertest.Realm, wamp.JSON, map[string]any{"authextra": extra}), nil)
	}
	login := wamptest.WithTicket(authID, "secret")
	login.Extra = extra
	return wamptest.LogIn(s.t, conn, routertest.Realm, login)
}

func (s *moveFixture) join(router int, authID string, predecessor *wamptest.Client) *wamptest.Client {
	s.t.Helper()
	c, err := s.tryJoin(router, authID, predecessor)
	must.Succeed(s.t, err)
	return c
}

// busy returns a session at router 0 with an open call.
func (s *moveFixture) busy(authID string) *wamptest.Client {
	c := s.join(0, authID, nil)
	c.Expect(wampext.StopSubscription, func(*wamptest.Message) {})
	c.StartCall("com.example.hang")
	return c
}

// drain starts to drain router 0, and returns when the busy sessions have received the notice. finish ends their calls, and
// waits until the router has stopped.
func (s *moveFixture) drain() (finish func()) {
	stopped := s.Drain(0)
	time.Sleep(1500 * time.Millisecond)
	return func() {
		s.app.Kill()
		<-stopped
	}
}

func (s *moveFixture) move(old *wamptest.Client) {
	s.t.Helper()
	must.Value(old.Call(wampext.PrepareMoveProcedure))
	must.Value(old.Call(wampext.MoveProcedure))
}

func (s *moveFixture) isListed(c *wamptest.Client) bool {
	_, err := s.app.Call("wamp.session.get", uint64(c.ID))
	return err == nil
}

// watch returns a function that checks the topics of all events since its last call.
func (s *moveFixture) watch() func(want ...string) {
	topics := make(chan string, 100)
	for name, topic := range map[string]string{"join": "wamp.session.on_join", "leave": "wamp.session.on_leave", "hello": "com.example.hello"} {
		must.Value(s.app.Subscribe(topic, func(*wamptest.Message) { topics <- name }))
	}
	return func(want ...string) {
		s.t.Helper()
		time.Sleep(500 * time.Millisecond)
		var got []string
		for len(topics) > 0 {
			got = append(got, <-topics)
		}
		if !slices.Equal(got, want) {
			s.t.Errorf("got the events %v, want %v", got, want)
		}
	}
}

func TestMoveLooksLikeAReconnect(t *testing.T) {
	for _, idle := range []time.Duration{0, time.Second} {
		withMoveFixture(t, "", func(s *moveFixture) {
			old := s.busy("ann")
			expect := s.watch()
			defer s.drain()()
			next := s.join(1, "ann", old)
			expect()
			s.Net.Cut(s.IP(0), s.IP(2))
			time.AfterFunc(80*time.Millisecond, s.Heal)
			s.move(old)
			time.Sleep(idle)
			if idle > 0 && !s.isListed(next) {
				s.t.Error("an idle successor is not listed")
			}
			must.Value(next.Publish("com.example.hello", nil))
			expect("leave", "join", "hello")
		})
	}
}

func TestOnlyAnUnusedSuccessorIsHidden(t *testing.T) {
	withMoveFixture(t, "", func(s *moveFixture) {
		old := s.busy("ann")
		expect := s.watch()
		s.join(1, "ann", old) // This successor is visible, because the old session's router is not stopping.
		expect("join")
		defer s.drain()()
		s.join(1, "bob", old)
		expect("join")
		must.Value(s.join(1, "ann", old).Publish("com.example.hello", nil))
		expect("join", "hello")
		s.join(1, "ann", old).Kill()
		s.join(1, "ann", old)
		expect()
		old.Kill()
		expect("leave", "join")
	})
}

func TestKillEndsUnlistedSessions(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, moved := range []bool{false, true} {
		for _, by := range []string{"authid", "authrole", "all", "the listed id", "the unlisted id"} {
			t.Run(fmt.Sprint(by, ", moved: ", moved), func(t *testing.T) {
				withMoveFixture(t, "", func(s *moveFixture) {
					listed := s.busy("ann")
					defer s.drain()()
					unlisted := s.join(1, "ann", listed)
					if moved {
						s.move(listed)
						listed, unlisted = unlisted, listed
						time.Sleep(2 * time.Second)
					}
					kill := map[string]struct {
						name string
						args []any
					}{
						"authid":          {"kill_by_authid", []any{"ann"}},
						"authrole":        {"kill_by_authrole", []any{"all"}},
						"all":             {"kill_all", []any{}},
						"the listed id":   {"kill", []any{uint64(listed.ID)}},
						"the unlisted id": {"kill", []any{uint64(unlisted.ID)}},
					}[by]
					must.Value(s.app.CallWith("wamp.session."+kill.name, kill.args, map[string]any{"reason": "com.example.banned", "message": "spam"}))
					if end := unlisted.End(); end == nil || end.URI != "com.example.banned" || wamptest.Details(end)["message"] != "spam" {
						s.t.Errorf("the unlisted session ended with %v, want reason com.example.banned and message spam", end)
					}
					time.Sleep(time.Second)
					if got, want := s.isListed(listed), by == "the unlisted id"; got != want {
						s.t.Errorf("the other session is open: %t, want %t", got, want)
					}
					if _, err := s.app.Call("wamp.session.kill", uint64(unlisted.ID)); wamptest.URI(err) != wamp.ErrNoSuchSession {
						s.t.Errorf("a second kill got %v, want %v", err, wamp.ErrNoSuchSession)
					}
				})
			})
		}
	}
}

func TestKillSparesTheKillerAndOtherUsers(t *testing.T) {
	withMoveFixture(t, "", func(s *moveFixture) {
		old := s.busy("ann")
		open := old.StartCall("com.example.hang")
		defer s.drain()()
		next := s.join(1, "ann", old)
		must.Value(old.Call("wamp.session.kill_by_authid", "ann"))
		s.move(old)
		must.Value(next.Call("wamp.session.kill_by_authid", "ann"))
		must.Value(s.app.Call("wamp.session.kill_by_authid", "bob"))
		must.Value(s.app.Call("wamp.session.kill_by_authid", ""))
		select {
		case <-open:
			s.t.Error("the old session has ended")
		case <-time.After(2 * time.Second):
		}
		must.Value(next.Call("wamp.session.count"))
	})
}

func TestFullRealmAdmitsOneSuccessorOfEachSession(t *testing.T) {
	const threeSessions = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: 3, realmLimits: [{realm: realm1, sessions: 3}]}
`
	for _, user := range []string{"ann", ""} {
		withMoveFixture(t, threeSessions, func(s *moveFixture) {
			refused := func(what string, router int, authID string, predecessor *wamptest.Client) {
				if _, err := s.tryJoin(router, authID, predecessor); wamptest.URI(err) != wamp.ErrUnavailable {
					s.t.Errorf("user %q, %s: got error %v, want %v", user, what, err, wamp.ErrUnavailable)
				}
			}
			one := s.busy(user)
			two := s.busy(user)
			refused("a router that does not stop", 1, user, one)
			defer s.drain()()
			refused("another user", 1, "bob", one)
			first := s.join(1, user, one)
			s.join(1, user, two)
			refused("a second successor", 1, user, one)
			refused("a second successor at another router", 2, user, one)
			first.Kill()
			time.Sleep(200 * time.Millisecond)
			s.join(1, user, one)
			one.Kill()
			two.Kill()
			time.Sleep(20 * time.Millisecond)
			refused("a new client before the successors are listed", 2, "bob", nil)
		})
	}
}

func TestRealmWithoutMovesKeepsABusySession(t *testing.T) {
	for setting, stays := range map[string]bool{"Enabled": false, "Disabled": true} {
		withMoveFixture(t, "  sessionMoves: "+setting, func(s *moveFixture) {
			caller := dial(s.t, virtual(s.Cluster, 0, 1))
			first := caller.Session().ID
			caller.Go(s.t.Context(), func(*client.Result, error) {}, "com.example.hang")
			defer s.drain()()
			time.Sleep(3 * time.Second)
			if _, err := s.app.Call("wamp.session.get", first); (err == nil) != stays {
				s.t.Errorf("%s: looking up the caller's first session returned error %v, want it to be found: %v", setting, err, stays)
			}
		})
	}
}

func TestAuthenticatorDoesNotSeeThatAClientMoves(t *testing.T) {
	withMoveFixture(t, "", func(s *moveFixture) {
		for value, want := range map[any]string{true: "map[instance:a]", "e2-e4": "map[instance:a moves:e2-e4]"} {
			login := wamptest.WithTicket("ann", "secret")
			login.Extra = map[string]any{"instance": "a", wampext.SupportsMovesKey: value}
			must.Value(wamptest.LogIn(s.t, s.Dial(0, wamp.JSON), routertest.Realm, login))
			if got := fmt.Sprint(<-s.extras); got != want {
				s.t.Errorf("the authenticator saw the authextra %s, want %s", got, want)
			}
		}
	})
}
