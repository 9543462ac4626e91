package load

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

const (
	// learnsAfter is how long the proxy goes on sending new connections to a router that was told to stop.
	learnsAfter = 3 * time.Second
	drainDelay  = 4 * time.Second
	heldLanes   = 12
)

// replica is an in-process router that is started and stopped like a pod.
type replica struct {
	*router.Router
	stop  context.CancelFunc
	ended chan error
}

func startReplica(t *testing.T, name, documents string, others []*replica) *replica {
	t.Helper()
	c := &v1alpha1.RouterConfiguration{
		Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"}, Documents: []string{documents},
		DrainDelay: &metav1.Duration{Duration: drainDelay},
		Cluster: &v1alpha1.RouterClusterConfiguration{
			Name: "late", Replica: name, Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1",
		},
	}
	for _, other := range others {
		c.Cluster.Join = append(c.Cluster.Join, other.GossipAddress())
	}
	started, err := router.Start(router.Config{Configuration: c, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	r := &replica{Router: started, stop: stop, ended: make(chan error, 1)}
	t.Cleanup(func() {
		stop()
		started.Close()
	})
	go func() { r.ended <- started.Run(ctx) }()
	return r
}

// awaitReady waits until the router r is ready and lists all three routers as members. Call it only after all three have been
// started, because a single router lacks a majority and stays unready.
func (r *replica) awaitReady(t *testing.T) {
	t.Helper()
	for end := time.Now().Add(patience); len(r.Missing()) > 0 || len(r.State().Members) != 3; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the replica at %s is not ready after %s: %v, members %v", r.Address(), patience, r.Missing(), r.State().Members)
		}
	}
}

// A load balancer keeps sending clients to routers for seconds after they were told to stop. With drainDelay, a rolling update of three
// replicas still refuses no connection and fails no call.
func TestRollingUpdateBehindALateProxy(t *testing.T) {
	testrun.Need(t, testrun.Long)
	documents := t.TempDir() + "/documents.yaml"
	text := openRealm + "\n---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: dev}, spec: {replicas: 3}}"
	for i := range heldLanes {
		text += fmt.Sprintf("\n---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampProcedure, metadata: {name: lane%d}, spec: {clusterRef: {name: dev}, realm: chaos, uri: %s, invoke: roundrobin, hold: 5s}}",
			i, LaneURI(i))
	}
	if err := os.WriteFile(documents, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	var replicas []*replica
	var targets []string
	for i := range 3 {
		r := startReplica(t, fmt.Sprintf("late-%d", i), documents, replicas)
		replicas = append(replicas, r)
		targets = append(targets, r.Address())
	}
	for _, r := range replicas {
		r.awaitReady(t)
	}
	proxy := testproxy.Start(t, targets...)
	proxy.HalfClose.Store(true)
	address := proxy.Address

	var d net.Dialer
	w := NewWorld([]Router{{Name: "one", Address: address}, {Name: "two", Address: address}, {Name: "three", Address: address}}, d.DialContext, 1)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	lanes, err := w.StartLanes(ctx, LanesConfig{Lanes: heldLanes, Callees: 2, CalleeClients: 4, Rate: 1000})
	if err != nil {
		t.Fatal(err)
	}
	newcomers := startNewcomers(t, address)

	for i := len(replicas) - 1; i >= 0; i-- {
		old := replicas[i]
		old.stop()
		learned := time.AfterFunc(learnsAfter, func() { proxy.Remove(old.Address()) })
		if err := <-old.ended; err != nil {
			t.Error(err)
		}
		if learned.Stop() {
			t.Errorf("replica %d exited before the proxy removed it, want it to wait for drainDelay", i)
			proxy.Remove(old.Address())
		}
		others := append(append([]*replica{}, replicas[:i]...), replicas[i+1:]...)
		replicas[i] = startReplica(t, fmt.Sprintf("late-%d", i), documents, others)
		replicas[i].awaitReady(t)
		proxy.Add(replicas[i].Address())
	}
	awaitCalls(t, w, 10_000)
	joined, refusals := newcomers()
	lanes.Stop()
	r := w.Report()
	lanes.Leave()
	w.Wait()
	t.Logf("%d calls: %d results, errors %v, lost %d, unanswered %d, the longest took %s; %d newcomers joined, %d were refused; %d connections refused",
		r.Calls, r.Results, r.Errors, r.Lost, r.Unanswered, r.Longest, joined, len(refusals), proxy.Failed.Load())
	if failed := r.Failed() + r.Lost + r.Unanswered; failed > 0 || r.Twice > 0 {
		t.Errorf("%d of %d calls failed and %d were delivered twice, want none", failed, r.Calls, r.Twice)
	}
	if proxy.Failed.Load() > 0 || len(refusals) > 0 || joined < 100 {
		t.Errorf("%d connections were refused, and of %d new clients %d could not join; want no refusal and at least 100 clients: %s", proxy.Failed.Load(), joined+len(refusals), len(refusals), errors.Join(refusals...))
	}
}

// startNewcomers keeps opening and closing sessions until the returned function is called.
func startNewcomers(t *testing.T, address string) (stop func() (joined int, refusals []error)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var joined int
	var refusals []error
	running.Go(func() {
		every := time.NewTicker(20 * time.Millisecond)
		defer every.Stop()
		for ctx.Err() == nil {
			<-every.C
			nc, err := net.Dial("tcp", address)
			if err != nil {
				refusals = append(refusals, err)
				continue
			}
			s, err := client.Join(context.WithoutCancel(ctx), nc, "newcomer", Realm, client.Silent{})
			if err != nil {
				refusals = append(refusals, err)
				continue
			}
			joined++
			s.Leave()
			<-s.Ended()
		}
	})
	return func() (int, []error) {
		cancel()
		running.Wait()
		return joined, refusals
	}
}
