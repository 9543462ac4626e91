package network_test

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// large is an argument that exceeds a jumbo frame.
var large = strings.Repeat("x", 12<<10)

// setup describes a cluster. It has the WampService app.
type setup struct {
	seed                uint64
	routers             int
	majority, encrypted bool
	// configure changes the configuration of a router. It may be nil.
	configure func(router int, c *v1alpha1.RouterClusterConfiguration)
}

type testCluster struct {
	*routertest.Cluster
	t *testing.T
	// majority is true if the partition policy is Majority.
	majority bool
	// loads counts the calls of newLoad, so that each has its own URIs.
	loads int
}

func (s setup) run(t *testing.T, test func(c *testCluster)) {
	t.Helper()
	documents := routertest.OpenRealm + routertest.Service("app", "invoke: first")
	if !s.majority {
		documents += routertest.AllSides
	} else {
		documents += fmt.Sprintf(`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: %d, partitionPolicy: Majority}
`, s.routers)
	}
	keyFile := ""
	if s.encrypted {
		keyFile = filepath.Join(t.TempDir(), "key")
		must.Succeed(t, os.WriteFile(keyFile, base64.StdEncoding.AppendEncode(nil, []byte("0123456789abcdef")), 0o600))
	}
	configure := func(router int, c *v1alpha1.RouterConfiguration) {
		c.Cluster.KeyFile = keyFile
		if s.configure != nil {
			s.configure(router, c.Cluster)
		}
	}
	config := routertest.Config{Replicas: s.routers, Seed: s.seed, Documents: documents, Configure: configure}
	routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) { test(&testCluster{Cluster: c, t: t, majority: s.majority}) })
}

// withEachPolicy runs a test with the partition policies AllSides and Majority.
func (s setup) withEachPolicy(t *testing.T, test func(c *testCluster)) {
	t.Helper()
	for _, s.majority = range []bool{false, true} {
		t.Run(fmt.Sprintf("majority=%t", s.majority), func(t *testing.T) { s.run(t, test) })
	}
}

// connections returns the connections that router a has opened to router b: a link's control connection, its connection for calls, and
// the lifeline.
func (c *testCluster) connections(a, b int) []memnet.Connection {
	return c.Net.Connections(c.IP(a), c.IP(b), memnet.LinksPort)
}

func (c *testCluster) reset(a, b int) {
	for _, connection := range c.connections(a, b) {
		connection.Reset()
	}
}

// setPaths sets the faults of both directions between two routers.
func (c *testCluster) setPaths(a, b int, path memnet.Path) {
	c.Net.SetPath(c.IP(a), c.IP(b), path)
	c.Net.SetPath(c.IP(b), c.IP(a), path)
}

// instance registers app.do at a router. It answers with the router's name and its term.
func (c *testCluster) instance(router int) {
	callee := c.Join(router)
	_, err := callee.Register("app.do", nil, func(m *wamptest.Message) {
		callee.Yield(m, fmt.Sprint("r", router), wamptest.Details(m)["_term"])
	})
	must.Succeed(c.t, err)
}

// load has a client at each router, which calls all clients and publishes to the others.
type load struct {
	prefix  string
	routers int
	callers []*wamptest.Client
	calls   []<-chan *wamptest.Message
	// missingEvents counts the expected events that have not arrived yet.
	missingEvents atomic.Int64
}

func (c *testCluster) newLoad() *load {
	c.loads++
	l := &load{prefix: fmt.Sprint("load", c.loads, "."), routers: c.Size()}
	for router := range c.Size() {
		client := c.Join(router)
		_, err := client.Register(fmt.Sprint(l.prefix, router), nil, func(m *wamptest.Message) { client.Yield(m, m.Args...) })
		must.Succeed(c.t, err)
		_, err = client.Subscribe(l.prefix+"news", func(*wamptest.Message) { l.missingEvents.Add(-1) })
		must.Succeed(c.t, err)
		l.callers = append(l.callers, client)
	}
	return l
}

// send makes one round of calls and events.
func (l *load) send(argument string) {
	for _, client := range l.callers {
		for callee := range l.routers {
			l.calls = append(l.calls, client.StartCall(fmt.Sprint(l.prefix, callee), argument))
		}
		l.missingEvents.Add(int64(l.routers - 1))
		_ = client.Tell(l.prefix + "news") // The error is ignored, because a failure shows as missing events.
	}
}

// sendFor keeps sending small calls and events for the duration d.
func (l *load) sendFor(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(250 * time.Millisecond) {
		l.send("small")
	}
}

// outcomes counts the calls that have no answer yet, and those that got an error or lost their session.
func outcomes(calls []<-chan *wamptest.Message) (open, failed int) {
	for _, call := range calls {
		select {
		case answer := <-call:
			if answer == nil || answer.Type != wamp.Result {
				failed++
			}
		default:
			open++
		}
	}
	return open, failed
}

// expectNoLoss checks that all calls of l succeed and all its events arrive within the given time.
func (c *testCluster) expectNoLoss(l *load, within time.Duration) {
	c.t.Helper()
	time.Sleep(within)
	open, failed := outcomes(l.calls)
	if open+failed > 0 || l.missingEvents.Load() != 0 {
		c.t.Fatalf("of %d calls, %d hang and %d failed; %d events are missing", len(l.calls), open, failed, l.missingEvents.Load())
	}
}

// expectService checks that new clients can register and subscribe at once, and reach each other with large calls.
func (c *testCluster) expectService() {
	c.t.Helper()
	began := time.Now()
	l := c.newLoad()
	if took := time.Since(began); took > 2*time.Second {
		c.t.Fatalf("registering and subscribing took %v, want at most 2 s", took)
	}
	l.send(large)
	c.expectNoLoss(l, time.Second)
}

func (c *testCluster) breaks() float64 { return c.Metrics().Sum("link_breaks_total") }
