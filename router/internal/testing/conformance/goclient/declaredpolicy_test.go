package goclient_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestHandlersWithoutAPolicyTakeTheDeclaredOne(t *testing.T) {
	t.Parallel()
	const uri = "com.example.who"
	cfg := routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + routertest.Procedure(uri, "invoke: roundrobin")}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		answer := func(name string) client.Handler {
			return func(context.Context, *client.Invocation) (any, error) { return name, nil }
		}
		register(t, dial(t, virtual(c, 0, 1)), uri, answer("Client.Register"))
		declaring := newService(c, "declaring", 0, 1)
		declaring.Procedure(uri, answer("Service.Procedure"))
		startService(t, declaring)
		adding := newService(c, "adding", 0, 1)
		startService(t, adding)
		added, err := adding.Register(uri, answer("Service.Register"))
		must.Succeed(t, err)
		must.Succeed(t, added.Ready(t.Context()))

		caller := dial(t, virtual(c, 2))
		expectAllAnswer := func(when string) {
			names := map[any]bool{}
			for range 3 {
				result, err := caller.Call(t.Context(), uri)
				must.Succeed(t, err)
				names[result.Args()[0]] = true
			}
			if len(names) != 3 {
				t.Errorf("%s, the calls were answered by %v, want all three callees", when, names)
			}
		}
		expectAllAnswer("at first")
		for replica := range 2 {
			c.Restart(replica)
			time.Sleep(30 * time.Second)
		}
		expectAllAnswer("after reconnects")

		_, err = caller.Register(t.Context(), uri, echo, client.RegisterOptions{Invoke: client.InvokeSingle}.Options())
		if !errors.Is(err, &client.Error{URI: wamp.ErrInvocationPolicyMismatch}) {
			t.Errorf("a handler that names single: got error %v, want a policy mismatch", err)
		}
	})
}
