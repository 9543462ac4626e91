package access_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestPermissionRemovedDuringARegisterAppliesToQueuedCalls(t *testing.T) {
	t.Parallel()
	for _, removed := range []string{"register", "disclose"} {
		routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
			const procedures = 12 // With this many procedures, each router owns at least one.
			caller := c.Join(0)
			callee := c.Join(1)
			callee.On(wamp.Unregistered, func(*wamptest.Message) {})
			time.Sleep(time.Second)
			c.Net.SetPath(c.IP(2), c.IP(1), memnet.Path{Delay: 300 * time.Millisecond}) // The slow link delays REGISTERED.
			for i := range procedures {
				uri := fmt.Sprint("app.p", i)
				c.Declare(routertest.OpenRealm, 1)
				callee.StartRegister(uri, map[string]any{"disclose_caller": true}, func(m *wamptest.Message) {
					if removed == "register" || wamptest.Details(m)["caller"] != nil {
						t.Errorf("after the %s permission was removed, %s was still invoked with the details %v", removed, uri, wamptest.Details(m))
					}
					callee.Yield(m)
				})
				time.Sleep(100 * time.Millisecond)
				c.Declare(strings.Replace(routertest.OpenRealm, ", "+removed, "", 1), 1)
				_, err := caller.Call(uri)
				if err != nil && wamptest.URI(err) != wamp.ErrNoSuchProcedure {
					t.Errorf("without %s, the call of %s ends with %v, want a result or no_such_procedure", removed, uri, err)
				}
				time.Sleep(2 * time.Second)
			}
		})
	}
}
