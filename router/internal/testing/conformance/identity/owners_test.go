package identity_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// realmOf returns the realm as a team declares it in its namespace. All teams happen to use the same names.
func realmOf(namespace string) string {
	return strings.Replace(routertest.OpenRealm, "metadata: {", "metadata: {namespace: "+namespace+", ", 1) + `  eventHistory: [{uri: open., match: prefix}]
  principals: [{authid: app, role: all, ticket: {secretRef: {name: s, key: k}}}]
---
{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {k: ticket}}
`
}

func TestNextOwnerOfARealmInheritsNothing(t *testing.T) {
	for name, handOver := range map[string]func(*routertest.Cluster){
		"in one edit": func(c *routertest.Cluster) { c.Declare(realmOf("lab")) },
		"one router after the other": func(c *routertest.Cluster) {
			c.Declare(realmOf("lab"), 1)
			time.Sleep(time.Second)
			c.Declare(realmOf("lab"), 0)
		},
		"right after a deletion": func(c *routertest.Cluster) {
			c.Declare(strings.ReplaceAll(realmOf("shop"), "realm1", "other"))
			c.Declare(realmOf("lab"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, routertest.Config{Replicas: 2, Documents: realmOf("shop")}, func(t *testing.T, c *routertest.Cluster) {
				host := c.ClientHost("10.9.0.1")
				shop := must.Value(wamptest.LogIn(t, c.DialFrom(host, "ws://"+c.Address(0)+"/ws", wamp.JSON), routertest.Realm, wamptest.WithTicket("app", "ticket")))
				provide(shop, "pay", nil, func(*wamptest.Message) any { return nil })
				must.Value(shop.Publish("open.t", dict{"retain": true}, "order"))
				must.Value(shop.CallWith("wamp.session.add_testament", []any{"open.t2", []any{"testament"}, dict{}}, dict{"publish_options": dict{"retain": true}}))

				c.Declare(strings.Replace(realmOf("shop"), "  principals:", "  http: {}\n  principals:", 1))
				if retained, history := stored(c.Join(1)); len(retained) != 1 || len(history) != 1 || !isOpen(shop) {
					t.Fatalf("after an edit, the realm has %q and %q, want the order and an open session", retained, history)
				}

				host.Pause() // so that the session ends after the realm has been opened again
				handOver(c)
				host.Resume()
				if end := shop.End(); end.URI != wamp.CloseRealm {
					t.Errorf("the former owner's session has ended with %s, want %s", end.URI, wamp.CloseRealm)
				}
				must.Value(c.Join(0).Publish("open.t3", dict{"retain": true}, "sample"))
				time.Sleep(5 * time.Second)
				for i := range c.Size() {
					lab := c.Join(i)
					retained, history := stored(lab)
					if want := []string{"sample"}; !slices.Equal(retained, want) || !slices.Equal(history, want) {
						t.Errorf("router %d has the retained events %q and the history %q, want %q", i, retained, history, want)
					}
					if err := errorOf(lab.Call("pay")); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
						t.Errorf("calling the former owner's procedure at router %d: got error %v, want %s", i, err, wamp.ErrNoSuchProcedure)
					}
				}
			})
		})
	}
}

func TestLoginThatSpansAChangeOfOwnerIsRefused(t *testing.T) {
	run(t, routertest.Config{Documents: realmOf("shop")}, func(t *testing.T, c *routertest.Cluster) {
		login := wamptest.WithTicket("app", "ticket")
		login.Answer = func(transport.Conn, *wamptest.Message) (string, map[string]any) {
			c.Declare(realmOf("lab"))
			return "ticket", nil
		}
		if err := errorOf(wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, login)); wamptest.URI(err) != wamp.ErrNoSuchRealm {
			t.Errorf("got error %v, want %s", err, wamp.ErrNoSuchRealm)
		}
	})
}
