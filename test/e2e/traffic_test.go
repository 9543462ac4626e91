package e2e

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

const (
	trafficLanes = 12
	trafficRate  = 400 // calls per second
	// trafficLeast is the minimum number of calls for a run without failures to be meaningful.
	trafficLeast = 500
)

// trafficManifest returns the resources for the background load. It sets a hold that covers a callee's reconnect, as a user
// would in order to lose no call in a rolling update.
func trafficManifest(cluster string) string {
	var m strings.Builder
	fmt.Fprintf(&m, `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: %[1]s}
spec:
  clusterRef: {name: %[2]s}
  realm: %[1]s
  anonymous: {role: all}
  roles:
  - name: all
    permissions:
    - {uri: %[1]s., match: prefix, allow: [call, register]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: backend}
spec: {clusterRef: {name: %[2]s}, realm: %[1]s, uri: %[3]s, invoke: roundrobin, hold: 5s}
`, load.Realm, cluster, load.BackendURI)
	for i := range trafficLanes {
		fmt.Fprintf(&m, `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: lane%d}
spec: {clusterRef: {name: %s}, realm: %s, uri: %s, invoke: roundrobin, hold: 5s}
`, i, cluster, load.Realm, load.LaneURI(i))
	}
	return m.String()
}

// traffic is a continuous load of calls through the Service, which runs while a step changes the cluster. Its callers and callees
// reconnect as well-behaved clients do.
type traffic struct {
	*testCluster
	world *load.World
	lanes *load.Lanes
}

// traffic starts the load, and returns once the callees are registered. If wrap is not nil, it wraps each connection, for example in
// TLS.
func (s *testCluster) traffic(t *testing.T, ctx context.Context, wrap func(context.Context, net.Conn) (net.Conn, error), options ...func(*load.LanesConfig)) *traffic {
	t.Helper()
	address := s.service(t, ctx)
	var routers []load.Router
	// The load starts one caller per entry, so list the Service three times.
	for _, name := range []string{"one", "two", "three"} {
		routers = append(routers, load.Router{Name: name, Address: address})
	}
	return s.trafficAt(t, ctx, routers, wrap, options...)
}

// trafficAt is like traffic, but connects the callers and callees to the given routers.
func (s *testCluster) trafficAt(t *testing.T, ctx context.Context, routers []load.Router, wrap func(context.Context, net.Conn) (net.Conn, error), options ...func(*load.LanesConfig)) *traffic {
	t.Helper()
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		var d net.Dialer
		conn, err := d.DialContext(ctx, network, address)
		if err != nil || wrap == nil {
			return conn, err
		}
		return wrap(ctx, conn)
	}
	tr := &traffic{testCluster: s, world: load.NewWorld(routers, dial, 1)}
	starting, cancel := context.WithTimeoutCause(ctx, 30*time.Second, fmt.Errorf("the callees of the traffic are not registered at %v after 30 s", routers))
	defer cancel()
	config := load.LanesConfig{Lanes: trafficLanes, Callees: 2, CalleeClients: 4, Rate: trafficRate}
	for _, option := range options {
		option(&config)
	}
	lanes, err := tr.world.StartLanes(starting, config)
	if err != nil {
		t.Fatal(context.Cause(starting))
	}
	tr.lanes = lanes
	t.Cleanup(func() {
		tr.lanes.Leave()
		tr.world.Wait()
	})
	sleep(ctx, time.Second)
	return tr
}

// busyServices gives each procedure a single callee, which also makes calls continuously.
func busyServices(c *load.LanesConfig) { c.Callees, c.Services = 1, true }

// end stops the load and records how many calls failed: those that ended in an ERROR, were lost with a connection, or got no answer.
func (tr *traffic) end(t *testing.T, ctx context.Context, figure string) {
	t.Helper()
	sleep(ctx, time.Second)
	tr.lanes.Stop()
	r := tr.world.Report()
	tr.lanes.Leave()
	tr.world.Wait()
	failed := r.Failed() + r.Lost + r.Unanswered
	tr.Say("%d calls: %d results, errors %v, lost with the connection %d, repeated %d, unanswered %d; the longest took %s",
		r.Calls, r.Results, r.Errors, r.Lost, r.Resent+r.Repeated, r.Unanswered, r.Longest.Round(time.Millisecond))
	tr.record(t, figure, float64(failed))
	if failed > 0 {
		for _, op := range tr.world.Failures() {
			t.Logf("%s ended in %s after %s", op.Procedure, op.Error, time.Duration(op.End-op.Start))
		}
	}
	if r.Calls < trafficLeast {
		t.Errorf("there were only %d calls, want %d or more", r.Calls, trafficLeast)
	}
	if r.Twice > 0 {
		t.Errorf("%d calls were delivered twice", r.Twice)
	}
}
