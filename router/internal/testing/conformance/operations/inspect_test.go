package operations_test

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// Every replica reports a direct, established link to each other replica.
func TestLinksAreTold(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for _, r := range dev.Routers {
			links := suite.Inspect[v1alpha1.RouterLinks](t, r, "/v1/links")
			if links.Replica != r.State().Replica || len(links.Links) != len(dev.Routers)-1 {
				t.Errorf("/v1/links = %+v with %d replicas, want this replica's link to each other one", links, len(dev.Routers))
			}
			for _, l := range links.Links {
				if !l.Up || l.Via != "" || l.Since.IsZero() || l.Replica == links.Replica || l.Member == "" {
					t.Errorf("%s has the link %+v, want a direct, established link to another member", links.Replica, l)
				}
			}
		}
	})
}

// Every replica reports the callees of a procedure. The replica that owns the rotation also reports which callee had the last turn.
func TestCalleesAreTold(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		first, _ := suite.Callee(t, dev, 0, "roundrobin")
		second, _ := suite.Callee(t, dev, 1, "roundrobin")
		suite.Who(t, first) // the first turn goes to the first callee
		dealing := 0
		for _, r := range dev.Routers {
			got := suite.Inspect[v1alpha1.RouterCallees](t, r, "/v1/callees?realm=realm1&uri="+suite.URI)
			if len(got.Callees) != 2 || len(got.Sessions) != 2 || got.Callees[0].Session != uint64(first.ID) || got.Callees[1].Session != uint64(second.ID) {
				t.Fatalf("%s: /v1/callees = %+v, want both callees in the order of their registration", r.State().Replica, got)
			}
			for _, s := range got.Sessions {
				if s.AuthRole != "anonymous" || s.AuthID == "" {
					t.Errorf("%s: a callee is %+v, want role anonymous and an authid", r.State().Replica, s)
				}
			}
			if got.Deals {
				dealing++
				if got.LastTurn != got.Callees[0].Stamp {
					t.Errorf("the last turn went to %d, want the first of %+v", got.LastTurn, got.Callees)
				}
			}
			nobody := suite.Inspect[v1alpha1.RouterCallees](t, r, "/v1/callees?realm=realm1&uri=com.example.nobody")
			if len(nobody.Callees) != 0 || nobody.URI != "com.example.nobody" || nobody.Deals {
				t.Errorf("/v1/callees of an unregistered procedure = %+v, want only its URI", nobody)
			}
		}
		if dealing != 1 {
			t.Errorf("%d replicas deal the turns, want one", dealing)
		}
	})
}

func TestActivityCountsOpenHTTPCalls(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + "  http: {}\n"}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		invocations := suite.NewInbox()
		if _, err := callee.Register("shop.get", nil, invocations.Put); err != nil {
			t.Fatal(err)
		}
		c.Join(0).StartCall("shop.get")
		invocations.Next(t)
		answered := make(chan error, 1)
		go func() {
			response, err := c.HTTP().Post("http://"+c.Address(0)+"/realm1/call/shop.get", "application/json", strings.NewReader("{}"))
			if err == nil {
				err = response.Body.Close()
			}
			answered <- err
		}()
		overHTTP := invocations.Next(t)
		if open := decodeAdmin[v1alpha1.RouterActivity](t, c, 0, "/v1/activity").Open; open != 2 {
			t.Errorf("%d calls are open, want 2", open)
		}
		callee.Yield(overHTTP)
		if err := <-answered; err != nil {
			t.Error(err)
		}
	})
}
