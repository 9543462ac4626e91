//go:build unix

package oracle

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A call of all workers reaches those at routers of both releases. Through a router of 0.9.0, which would ignore the
// address, the client sends nothing.
func TestMixedReleasesCallAll(t *testing.T) {
	needReleases(t)
	const uri = "app.version"
	cluster := startProcesses(t, programs([]release{current, previous, previous}), routertest.OpenRealm, nil)
	defer cluster.stop()
	var executed atomic.Int32
	var clients []*client.Client
	for i := range cluster.Size() {
		name := fmt.Sprint("worker-", i)
		c, err := client.Dial(t.Context(), client.Config{Addresses: []string{"tcp://" + cluster.Address(i)}, Realm: routertest.Realm, Instance: name})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		clients = append(clients, c)
		if _, err := c.Register(t.Context(), uri, func(context.Context, *client.Invocation) (any, error) {
			executed.Add(1)
			return name, nil
		}, client.Options{"invoke": "roundrobin"}); err != nil {
			t.Fatal(err)
		}
	}
	outcomes, err := clients[0].CallAll(t.Context(), uri)
	if err != nil || len(outcomes) != len(clients) {
		t.Fatalf("%+v, %v", outcomes, err)
	}
	for _, o := range outcomes {
		if o.Err != nil || o.Result.Args()[0] != o.Instance {
			t.Errorf("%+v", o)
		}
	}
	for _, address := range []any{client.Instance("worker-0"), client.Options{"x_callee": outcomes[0].Session}} {
		_, err := clients[1].Call(t.Context(), uri, address)
		if !errors.Is(err, &client.Error{URI: wamp.ErrFeatureNotSupported}) || !errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("%v through the previous release: %v", address, err)
		}
	}
	if int(executed.Load()) != len(clients) {
		t.Errorf("the workers have executed %d calls", executed.Load())
	}
}
