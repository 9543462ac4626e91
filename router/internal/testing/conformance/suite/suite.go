// Package suite starts routers and clients for the conformance tests in the sibling packages. Those tests use a router as clients
// and administrators do, on one replica and on three.
package suite

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop/looptest"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Main is the TestMain of each conformance package. It fails if a goroutine leaks or if code blocks the event loop.
func Main(m *testing.M) {
	if path := os.Getenv(childConfig); path != "" {
		if err := serveAsChild(path); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	testrun.Parallel(6)
	// memberlist does not wait for a running probe when it shuts down. The probe ends within the connection timeout.
	goleak.VerifyTestMain(looptest.Main{M: m}, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

// Patience is how long a test waits for an expected event. No outcome depends on the value, so it is long enough for a busy machine.
const Patience = time.Minute

func Logger() *slog.Logger {
	if os.Getenv("ROUTER_TEST_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// Start starts replicas in this process and waits until they form a ready cluster. They stop at the end of the test.
func Start(t testing.TB, replicas int, change ...func(*router.DevConfig)) *router.Dev {
	t.Helper()
	cfg := router.DevConfig{Replicas: replicas, Listen: "127.0.0.1:0", Version: "test", Logger: Logger()}
	for _, f := range change {
		f(&cfg)
	}
	configure := cfg.Configure
	cfg.Configure = func(i int, c *v1alpha1.RouterConfiguration) {
		c.Cluster.Name = wamptest.Cluster(t)
		if c.EventLoop = v1alpha1.EventLoopDisabled; looptest.Enabled() {
			c.EventLoop = v1alpha1.EventLoopEnabled
		}
		if configure != nil {
			configure(i, c)
		}
		if c.Limits.HandshakeTimeout == nil {
			c.Limits.HandshakeTimeout = &metav1.Duration{Duration: Patience}
		}
	}
	dev, err := router.StartDev(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	ctx, cancel := context.WithTimeout(t.Context(), Patience)
	defer cancel()
	if err := dev.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	return dev
}

// Everywhere runs a test on one replica and on three: a client must not notice the difference.
func Everywhere(t *testing.T, test func(t *testing.T, dev *router.Dev)) {
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) { test(t, Start(t, replicas)) })
	}
}

func RawSocket(r *router.Router) string { return "tcp://" + r.Address() }

func WebSocket(r *router.Router) string { return "ws://" + r.Address() + "/ws" }

// Join returns an anonymous session of realm1 on replica i modulo the number of replicas.
func Join(t testing.TB, dev *router.Dev, i int) *wamptest.Client {
	t.Helper()
	if c, ok := virtualClusters.Load(dev); ok {
		return c.(*routertest.Cluster).Join(i)
	}
	return wamptest.Join(t, RawSocket(dev.Routers[i%len(dev.Routers)]), "realm1", wamp.MessagePack)
}

func Dial(t testing.TB, r *router.Router, f wamp.Format) transport.Conn {
	t.Helper()
	return wamptest.Dial(t, RawSocket(r), f)
}

// Eventually polls condition until it is true, and fails the test after Patience.
func Eventually(t testing.TB, what string, condition func() bool) {
	t.Helper()
	for began := time.Now(); !condition(); {
		waited := time.Since(began)
		if waited > Patience {
			t.Fatalf("not within %v: %s", Patience, what)
		}
		time.Sleep(min(time.Millisecond+waited/4, 50*time.Millisecond))
	}
}

// LateReplica starts one more replica, which joins the running cluster dev.
func LateReplica(t *testing.T, dev *router.Dev, name string, log *slog.Logger, change func(*v1alpha1.RouterConfiguration)) *router.Router {
	t.Helper()
	var join []string
	for _, r := range dev.Routers {
		join = append(join, r.GossipAddress())
	}
	c := &v1alpha1.RouterConfiguration{
		Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"},
		Cluster: &v1alpha1.RouterClusterConfiguration{
			Name: wamptest.Cluster(t), Replica: name, Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1", Join: join,
		},
	}
	change(c)
	r, err := router.Start(router.Config{Logger: log, Version: "test", Configuration: c, PeersFile: routertest.WritePeers(t, len(dev.Routers))})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

// Limited starts one replica with the given limits.
func Limited(t *testing.T, limits v1alpha1.RouterLimits) *router.Dev {
	t.Helper()
	return Start(t, 1, func(c *router.DevConfig) {
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits = limits }
	})
}
