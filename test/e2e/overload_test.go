package e2e

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const stockDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: stock}
spec:
  replicas: 2
  selector: {matchLabels: {app: stock}}
  template:
    metadata: {labels: {app: stock}}
    spec:
      readinessGates: [{conditionType: wamp-operator.io/registered}]
      containers:
      - name: stock
        image: shop-stock:dev
        env:
        - {name: WAMP_ADDRESS, value: "ws://shop:8080/ws"}
        - {name: INSTANCE, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
`

const (
	// Each of the two instances of stock sends four catalogs concurrently, and a catalog takes at least 3.2 s.
	catalogPlaces   = 2 * 4
	catalogDuration = 3200 * time.Millisecond
	// catalogTimeout exceeds the longest wait that the manual allows: queue.timeout both before and after a call moves to
	// another router, plus the time for a stopping router's callees to finish their catalogs. On a busy machine a catalog
	// takes 4 s.
	catalogTimeout = 20 * time.Second
	overloadFactor = 5
)

// shopOverloaded asks the shop's pool for five times the catalogs that it can send, and replaces the routers meanwhile.
func shopOverloaded(t *testing.T, ctx context.Context, h *harness) {
	h.Step("The pool of examples/shop at five times its capacity")
	s := &testCluster{harness: h, namespace: "wamp-shop", cluster: "shop"}
	image, archive, err := s.Images.BuildRouter(ctx, s.Cluster, nextImage)
	must.Succeed(t, err)
	_, err = s.Cluster.Kube(ctx, "load", archive)
	must.Succeed(t, err)
	s.startStock(t, ctx)

	load := s.startDownloads(t, ctx)
	// Let the overload settle. Without a queue, the pool's throughput would have collapsed after this time.
	time.Sleep(2 * catalogTimeout)
	s.record(t, overloadUnused, load.unusedDuring(func() { time.Sleep(10 * catalogDuration) }))
	s.record(t, overloadRolloutUnused, load.unusedDuring(func() {
		s.do(t, ctx, "patch", "wampcluster", s.cluster, "--type=merge", "-p", `{"spec":{"image":"`+image+`"}}`)
		s.awaitRouterImage(t, ctx, image, 4*time.Minute)
	}))
	s.record(t, overloadUnused, load.unusedDuring(func() { time.Sleep(10 * catalogDuration) }))
	load.stop()

	s.Say("%d catalogs were sent, and %d refused", load.answered.Load(), load.refused.Load())
	s.record(t, overloadFailed, float64(load.failed.Load()))
	if load.refused.Load() < load.answered.Load() {
		t.Error("the pool was not overloaded")
	}
	_, err = s.Cluster.Kubectl(ctx, "delete", "namespace", s.namespace, "--timeout=90s")
	must.Succeed(t, err)
}

// startStock applies the shop's manifest in a fresh namespace, and returns when its pool serves.
func (s *testCluster) startStock(t *testing.T, ctx context.Context) {
	t.Helper()
	dir := filepath.Join(s.Images.Dir, "stock")
	build := s.Cluster.Command(ctx, "go", "run", "./hack/images", "-out", dir, "-repo", "docker.io/library", "-tag", "dev", "shop-stock=./examples/shop/stock")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building stock: %v\n%s", err, out)
	}
	_, err := s.Cluster.Kube(ctx, "load", filepath.Join(dir, "shop-stock.tar"))
	must.Succeed(t, err)
	s.resetNamespace(t, ctx)
	s.do(t, ctx, "apply", "-f", "examples/shop/wamp.yaml")
	s.awaitHealthy(t, ctx, 3, 90*time.Second)
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, stockDeployment))
	s.kubectl(t, ctx, "rollout", "status", "deployment/stock", "--timeout=90s")
}

// downloads makes calls of the catalog at a fixed rate, whether or not the earlier ones have ended.
type downloads struct {
	answered, refused, failed atomic.Int64
	// stop ends the load, and waits for all open calls.
	stop func()
}

func (s *testCluster) startDownloads(t *testing.T, ctx context.Context) *downloads {
	t.Helper()
	var callers []*client.Client
	// Open several connections, so that the Service spreads the load over the routers.
	for range 6 {
		caller, err := client.Dial(ctx, client.Config{Addresses: []string{"ws://" + s.service(t, ctx) + "/ws"}, Realm: "realm1"})
		must.Succeed(t, err)
		t.Cleanup(caller.Close)
		callers = append(callers, caller)
	}
	offering, cancel := context.WithCancel(ctx)
	var calls sync.WaitGroup
	d := &downloads{stop: func() {
		cancel()
		calls.Wait()
	}}
	t.Cleanup(d.stop)
	calls.Go(func() {
		tick := time.Tick(catalogDuration / catalogPlaces / overloadFactor)
		for i := 0; offering.Err() == nil; i++ {
			calls.Go(func() { d.download(t, ctx, callers[i%len(callers)]) })
			<-tick
		}
	})
	return d
}

func (d *downloads) download(t *testing.T, ctx context.Context, caller *client.Client) {
	began := time.Now()
	var items int
	var firstItem time.Duration
	count := client.Progress(func(*client.Result) {
		if items == 0 {
			firstItem = time.Since(began)
		}
		items++
	})
	_, err := caller.Call(ctx, "com.shop.stock.catalog", count, client.CallOptions{Timeout: catalogTimeout, Retry: true})
	switch {
	case err == nil:
		d.answered.Add(1)
	case errors.Is(err, client.ErrNotExecuted) && errors.Is(err, &client.Error{URI: wamp.ErrTimeout}):
		d.refused.Add(1)
	default:
		d.failed.Add(1)
		t.Logf("a download of %s failed with %d items, the first after %v: %v", began.Format("15:04:05.000"), items, firstItem, err)
	}
}

// unusedDuring returns the percentage of the pool's capacity that no successful call has used during an action.
func (d *downloads) unusedDuring(action func()) float64 {
	before := d.answered.Load()
	began := time.Now()
	action()
	possible := catalogPlaces * time.Since(began).Seconds() / catalogDuration.Seconds()
	return max(0, 100*(1-float64(d.answered.Load()-before)/possible))
}
