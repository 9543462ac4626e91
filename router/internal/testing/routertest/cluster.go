// Package routertest runs whole routers on a network in memory, in the virtual time of
// testing/synctest. A test of a drain or a timeout takes milliseconds, and its outcome does not depend
// on the speed of the machine.
//
// The event loop needs sockets, so it is not used here.
package routertest

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// Config configures a Cluster.
type Config struct {
	// Replicas is the number of routers. Default 1.
	Replicas int
	// Unstarted is how many of the replicas Run does not start, counted from the last. The test starts them with Launch.
	Unstarted int
	// Documents holds the YAML documents that the routers serve. Default OpenRealm.
	Documents string
	// Configure changes the configuration of a replica before each start.
	Configure func(replica int, c *v1alpha1.RouterConfiguration)
	// PeersFile is the path of a peers file that each replica reads when it starts. By default it gives only the number of
	// replicas, so that a WampCluster in Documents may give another cluster size.
	PeersFile string
	// Seed decides the delays of the network.
	Seed uint64
	// Logger receives the routers' logs. By default they are discarded, or written to stderr if ROUTER_TEST_LOG is set.
	Logger *slog.Logger
}

// Cluster is a set of routers and their network. Replicas are numbered from 0, and a number is taken
// modulo their count, so that one test fits one replica and three. All methods may be called from any
// goroutine of the test.
type Cluster struct {
	Net *memnet.Net

	t       *testing.T
	cfg     Config
	clients *memnet.Host
	// tokenFile holds adminToken.
	tokenFile string
	running   sync.WaitGroup

	mu        sync.Mutex
	documents string
	replicas  []*replica // the most recently started router of each replica, or nil
}

// beginning is the virtual time at which a test starts. Routers measure time from the real start of the process, so the virtual
// clock must be later than that.
var beginning = time.Date(2080, time.January, 1, 0, 0, 0, 0, time.UTC)

// Run starts a cluster in a bubble of testing/synctest, runs the test when all replicas are ready, and stops them. A leaked
// goroutine fails the test.
func Run(t *testing.T, cfg Config, test func(t *testing.T, c *Cluster)) {
	t.Helper()
	if cfg.Documents == "" {
		cfg.Documents = OpenRealm
	}
	if cfg.Logger == nil {
		cfg.Logger = defaultLogger()
	}
	if cfg.PeersFile == "" {
		cfg.PeersFile = WritePeers(t, max(1, cfg.Replicas))
	}
	tokenFile := filepath.Join(t.TempDir(), "admin-token")
	if err := os.WriteFile(tokenFile, []byte(adminToken), 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(beginning))
		c := &Cluster{Net: memnet.New(cfg.Seed), t: t, cfg: cfg, tokenFile: tokenFile, documents: cfg.Documents, replicas: make([]*replica, max(1, cfg.Replicas))}
		c.clients = c.ClientHost(ClientIP)
		t.Cleanup(c.stop)
		for i := range c.Size() - cfg.Unstarted {
			c.Launch(i, Pod{})
		}
		c.Settle()
		test(t, c)
	})
}

// Everywhere runs a test on one replica and on three.
func Everywhere(t *testing.T, cfg Config, test func(t *testing.T, c *Cluster)) {
	t.Helper()
	for _, cfg.Replicas = range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", cfg.Replicas), func(t *testing.T) { Run(t, cfg, test) })
	}
}

// WritePeers writes a peers file with the number of replicas, and returns its path.
func WritePeers(t *testing.T, replicas int) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), v1alpha1.RouterPeersFile)
	content := fmt.Sprintf("{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: %d}", replicas)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func defaultLogger() *slog.Logger {
	if os.Getenv("ROUTER_TEST_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

func (c *Cluster) stop() {
	for _, i := range c.Running() {
		c.Kill(i)
	}
	c.clients.Kill(false)
	c.running.Wait()
	// Let memberlist's probes and the transports' watchers end, because shutdown does not wait for them.
	time.Sleep(2 * time.Minute)
}

// Size returns the number of replicas, including those that have stopped.
func (c *Cluster) Size() int { return len(c.replicas) }

// Running returns the replicas that have neither exited nor been killed.
func (c *Cluster) Running() []int {
	var running []int
	for i := range c.Size() {
		if r := c.replica(i); r != nil && !r.ended.Load() {
			running = append(running, i)
		}
	}
	return running
}

// Ready returns the replicas to which a Service would send clients.
func (c *Cluster) Ready() []int {
	return slices.DeleteFunc(c.Running(), func(i int) bool {
		r := c.replica(i)
		return r.paused.Load() || len(r.Missing()) > 0
	})
}

// Settle waits until the running replicas are ready, list only each other as members, and agree on the registrations.
func (c *Cluster) Settle() {
	c.t.Helper()
	c.Eventually("the replicas are one cluster", func() bool {
		running := c.Running()
		return !slices.ContainsFunc(running, func(i int) bool {
			state := c.Router(i).State()
			return !state.Ready || len(state.Members) != len(running) || state.ListHash != c.Router(running[0]).State().ListHash
		})
	})
}

// Eventually waits for a condition, and fails the test after a minute.
func (c *Cluster) Eventually(what string, condition func() bool) {
	c.t.Helper()
	testwait.Poll(c.t, time.Minute, 10*time.Millisecond, what, condition)
}

// Declare replaces the documents of the given replicas, or of all running replicas if none is given. Replicas that start later also
// get the new documents.
func (c *Cluster) Declare(documents string, replicas ...int) {
	c.t.Helper()
	c.mu.Lock()
	c.documents = documents
	c.mu.Unlock()
	if replicas == nil {
		replicas = c.Running()
	}
	for _, i := range replicas {
		c.replica(i).host.apply(c.parseDocuments(), nil)
	}
}

func (c *Cluster) parseDocuments() *config.Documents {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	docs, err := config.ParseDocuments("test.yaml", []byte(c.documents))
	if err != nil {
		c.t.Fatal(err)
	}
	return docs
}
