//go:build unix

package oracle

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// CallAll reaches workers at routers of both releases. A router of the previous release forwards a call that addresses one worker.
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
		t.Fatalf("CallAll = %+v, %v; want %d outcomes", outcomes, err, len(clients))
	}
	for _, o := range outcomes {
		if o.Err != nil || o.Result.Args()[0] != o.Instance {
			t.Errorf("outcome = %+v, want the instance's name as its result", o)
		}
	}
	for _, o := range outcomes {
		for _, address := range []any{client.Instance(o.Instance), client.Options{"x_callee": o.Session}} {
			result, err := clients[1].Call(t.Context(), uri, address)
			if err != nil || result.Args()[0] != o.Instance {
				t.Errorf("calling %v through the previous release: got %v, %v; want %s", address, result, err, o.Instance)
			}
		}
	}
	if int(executed.Load()) != 3*len(clients) {
		t.Errorf("the workers have executed %d calls, want %d", executed.Load(), 3*len(clients))
	}
}
