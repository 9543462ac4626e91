package router_test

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
	"github.com/wamp-operator/wamp-operator/internal/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/eventloop/looptest"
	"github.com/wamp-operator/wamp-operator/router/internal/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) {
	if path := os.Getenv(childConfig); path != "" {
		if err := serveAsChild(path); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	testrun.Parallel(6)
	// memberlist does not wait for a probe under way when it shuts down; it ends by itself
	// within the timeout of a connection.
	goleak.VerifyTestMain(looptest.Main{M: m}, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

// patience is how long a test waits for what has to happen. No outcome depends on it, so it is long enough for a
// machine that is busy.
const patience = time.Minute

func logger() *slog.Logger {
	if os.Getenv("ROUTER_TEST_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// start starts replicas and waits until they have met.
func start(t testing.TB, replicas int, change ...func(*router.DevConfig)) *router.Dev {
	t.Helper()
	cfg := router.DevConfig{Replicas: replicas, Listen: "127.0.0.1:0", Version: "test", Logger: logger()}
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
			c.Limits.HandshakeTimeout = &metav1.Duration{Duration: patience}
		}
	}
	dev, err := router.StartDev(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := dev.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	return dev
}

// everywhere runs a test on one replica and on three: a client must not notice the difference.
func everywhere(t *testing.T, test func(t *testing.T, dev *router.Dev)) {
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) { test(t, start(t, replicas)) })
	}
}

func rawsocket(r *router.Router) string { return "tcp://" + r.Address() }
func websocket(r *router.Router) string { return "ws://" + r.Address() + "/ws" }

// join gives a client on replica i modulo the number of replicas.
func join(t testing.TB, dev *router.Dev, i int) *wamptest.Client {
	t.Helper()
	if c, ok := virtualClusters.Load(dev); ok {
		return c.(*routertest.Cluster).Join(i)
	}
	return wamptest.Join(t, rawsocket(dev.Routers[i%len(dev.Routers)]), "realm1", wamp.MessagePack)
}

func dial(t testing.TB, r *router.Router, f wamp.Format) transport.Conn {
	t.Helper()
	return wamptest.Dial(t, rawsocket(r), f)
}

// eventually waits for a condition that other goroutines bring about.
func eventually(t testing.TB, what string, condition func() bool) {
	t.Helper()
	for began := time.Now(); !condition(); {
		waited := time.Since(began)
		if waited > patience {
			t.Fatalf("not within %v: %s", patience, what)
		}
		time.Sleep(min(time.Millisecond+waited/4, 50*time.Millisecond))
	}
}
