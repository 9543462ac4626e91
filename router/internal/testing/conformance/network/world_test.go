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

type world struct {
	*routertest.Cluster
	t *testing.T
	// loads counts the calls of newLoad, so that each has its own URIs.
	loads int
}

func (s setup) run(t *testing.T, test func(w *world)) {
	t.Helper()
	documents := routertest.OpenRealm + routertest.Service("app", "invoke: first")
	if s.majority {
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
		must(t, os.WriteFile(keyFile, base64.StdEncoding.AppendEncode(nil, []byte("0123456789abcdef")), 0o600))
	}
	configure := func(router int, c *v1alpha1.RouterConfiguration) {
		c.Cluster.KeyFile = keyFile
		if s.configure != nil {
			s.configure(router, c.Cluster)
		}
	}
	config := routertest.Config{Replicas: s.routers, Seed: s.seed, Documents: documents, Configure: configure}
	routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) { test(&world{Cluster: c, t: t}) })
}

// withEachPolicy runs a test with the partition policies Available and Majority.
func (s setup) withEachPolicy(t *testing.T, test func(w *world)) {
	t.Helper()
	for _, s.majority = range []bool{false, true} {
		t.Run(fmt.Sprintf("majority=%t", s.majority), func(t *testing.T) { s.run(t, test) })
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// connections returns the link connections that router a has opened to router b. The control connection of a link comes first.
func (w *world) connections(a, b int) []memnet.Connection {
	return w.Net.Connections(w.IP(a), w.IP(b), memnet.LinksPort)
}

func (w *world) reset(a, b int) {
	for _, connection := range w.connections(a, b) {
		connection.Reset()
	}
}

// setPaths sets the faults of both directions between two routers.
func (w *world) setPaths(a, b int, path memnet.Path) {
	w.Net.SetPath(w.IP(a), w.IP(b), path)
	w.Net.SetPath(w.IP(b), w.IP(a), path)
}

// instance registers app.do at a router. It answers with the router's name and its term.
func (w *world) instance(router int) {
	callee := w.Join(router)
	_, err := callee.Register("app.do", nil, func(m *wamptest.Message) {
		callee.Yield(m, fmt.Sprint("r", router), wamptest.Details(m)["_term"])
	})
	must(w.t, err)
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

func (w *world) newLoad() *load {
	w.loads++
	l := &load{prefix: fmt.Sprint("load", w.loads, "."), routers: w.Size()}
	for router := range w.Size() {
		client := w.Join(router)
		_, err := client.Register(fmt.Sprint(l.prefix, router), nil, func(m *wamptest.Message) { client.Yield(m, m.Args...) })
		must(w.t, err)
		_, err = client.Subscribe(l.prefix+"news", func(*wamptest.Message) { l.missingEvents.Add(-1) })
		must(w.t, err)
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
func (w *world) expectNoLoss(l *load, within time.Duration) {
	w.t.Helper()
	time.Sleep(within)
	open, failed := outcomes(l.calls)
	if open+failed > 0 || l.missingEvents.Load() != 0 {
		w.t.Fatalf("of %d calls, %d hang and %d failed; %d events are missing", len(l.calls), open, failed, l.missingEvents.Load())
	}
}

// expectService checks that new clients can register and subscribe at once, and reach each other with large calls.
func (w *world) expectService() {
	w.t.Helper()
	began := time.Now()
	l := w.newLoad()
	if took := time.Since(began); took > 2*time.Second {
		w.t.Fatalf("registering and subscribing took %v, want at most 2 s", took)
	}
	l.send(large)
	w.expectNoLoss(l, time.Second)
}

func (w *world) breaks() float64 { return w.Metrics().Sum("link_breaks_total") }
