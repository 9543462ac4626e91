package operations_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestStatusOfAnAuthenticator(t *testing.T) {
	t.Parallel()
	const (
		documents = routertest.OpenRealm + "  authenticators: [{methods: [ticket], procedure: auth.login}]\n"
		missing   = `AuthenticatorMissing: Realm realm1: the authenticator auth.login is not registered\..*`
		silent    = `AuthenticatorSilent: Realm realm1: the authenticator auth.login does not answer\. The last \d+ log-ins .* option concurrency\.`
	)
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		s := &shop{Cluster: c, t: t}
		// Each login's ticket selects how the authenticator responds.
		start := func() *wamptest.Client {
			callee := c.Join(1)
			_, err := callee.Register("auth.login", nil, func(m *wamptest.Message) {
				switch m.Args[2].(map[string]any)["ticket"] {
				case "admit":
					callee.Yield(m, "all")
				case "refuse":
					callee.Fail(m, wamp.ErrNotAuthorized)
				}
			})
			if err != nil {
				t.Fatal(err)
			}
			return callee
		}
		logIn := func(router int, ticket string) {
			var all sync.WaitGroup
			for i := range 12 {
				conn := c.Dial(router, wamp.JSON)
				all.Go(func() {
					_, _ = wamptest.LogIn(t, conn, routertest.Realm, wamptest.WithTicket(fmt.Sprint(ticket, i), ticket))
				})
			}
			all.Wait()
		}
		expect := func(pattern string) {
			t.Helper()
			time.Sleep(2 * time.Second)
			s.expectProblems(pattern)
		}
		expect(missing)

		callee := start()
		expect("")
		logIn(0, "refuse")
		expect("")
		time.Sleep(view.RecentAnswerWindow)
		logIn(0, "hang")
		expect(silent)
		s.expect("notices", describeAll(view.Notices(s.ended(), time.Now())), `(?s:.*)The router said: authenticator auth.login in realm realm1.* option concurrency(?s:.*)`)

		logIn(1, "admit")
		expect("")
		time.Sleep(view.RecentAnswerWindow)
		expect(silent)

		stop(callee)
		expect(missing)
		start()
		expect("")
	})
}

func TestRefusalsOfADeclaredAuthenticatorAreNoProblem(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) { c.Fail(m, wamp.ErrNotAuthorized) })
		s.Declare(routertest.OpenRealm + "  authenticators: [{methods: [ticket], procedure: orders.get}]\n" + routertest.Service("orders", "standbys: 0"))
		began := settled()
		for i := range 30 {
			_, err := wamptest.LogIn(s.t, s.Dial(i/15, wamp.JSON), routertest.Realm, wamptest.WithTicket(fmt.Sprint("device", i), "wrong"))
			if err == nil {
				s.t.Fatal("a wrong ticket was accepted")
			}
		}
		settled()
		s.expectProblems("")
		s.expectIncidents(began, "")
	})
}

func TestAuthenticatorThatIsMissingAtTheStartIsNoIncident(t *testing.T) {
	t.Parallel()
	const documents = routertest.OpenRealm + "  authenticators: [{methods: [ticket], procedure: orders.get}]\n"
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		s := &shop{Cluster: c, t: t}
		began := time.Now().Add(time.Second)
		settled()
		s.expectProblems("AuthenticatorMissing: .*")
		s.expectIncidents(began, "")

		callee := s.instance(0, "one", answers)
		began = settled()
		stop(callee)
		settled()
		s.expectIncidents(began, "failure: .*the authenticator orders.get is not registered.*")
	})
}
