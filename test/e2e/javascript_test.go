package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// javascript lists the JavaScript libraries whose users rely on the library's automatic reconnect.
var javascript = []string{"autobahn", "wampy"}

// reconnectingCallee is a callee that relies on its library's automatic reconnect, and has no reconnect logic of its own.
type reconnectingCallee struct {
	library, procedure string
	leave              func()

	mu         sync.Mutex
	registered int
	errors     []string
}

// interop returns the directory in which a third-party library is installed.
func (s *testCluster) interop(t *testing.T, library string) string {
	t.Helper()
	dir := filepath.Join(s.Cluster.Repo, "test", "interop", library)
	if _, err := os.Stat(filepath.Join(dir, "node_modules", library)); err != nil {
		t.Fatalf("%s is not installed: `make e2e` does that: %v", library, err)
	}
	return dir
}

// startReconnectingCallee starts a callee through the Service, and returns when it is registered.
func (s *testCluster) startReconnectingCallee(t *testing.T, ctx context.Context, library, procedure, invoke string) *reconnectingCallee {
	t.Helper()
	dir := s.interop(t, library)
	cmd := s.Cluster.Command(ctx, "node", filepath.Join(dir, "stays.js"), "ws://"+s.service(t, ctx)+"/ws", "realm1", procedure, invoke)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	c := &reconnectingCallee{library: library, procedure: procedure}
	record := testproc.EachLine(func(line string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if line == "registered" {
			c.registered++
		} else {
			c.errors = append(c.errors, line)
		}
	})
	// Keep standard input open, because the script exits when it closes.
	process := testproc.StartFor(t, cmd, testproc.Options{Input: true, Read: record})
	c.leave = func() { _ = process.Terminate(5 * time.Second) }
	t.Cleanup(c.leave)
	s.awaitRegistrations(t, ctx, c, 1)
	return c
}

// awaitRegistrations waits until a callee has registered the given number of times and answers calls.
func (s *testCluster) awaitRegistrations(t *testing.T, ctx context.Context, c *reconnectingCallee, times int) {
	t.Helper()
	s.eventually(t, ctx, 30*time.Second, c.library+" is registered", func() (bool, string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.registered >= times, fmt.Sprintf("registered %d times of %d, errors %v", c.registered, times, c.errors)
	})
	s.eventually(t, ctx, 15*time.Second, c.library+" answers calls", func() (bool, string) {
		answers, err := app.Share(ctx, s.routersViaService(t, ctx, "realm1", "any"), c.procedure, 6)
		return answers[c.library] > 0, fmt.Sprintf("%v, error %v", answers, err)
	})
}

// routerOf returns the router of a callee, which must be the only callee of its procedure.
func (s *testCluster) routerOf(t *testing.T, ctx context.Context, c *reconnectingCallee) string {
	t.Helper()
	states, err := s.states(ctx)
	must.Succeed(t, err)
	list := callees(states[0], c.procedure)
	if len(list) != 1 {
		t.Fatalf("%s has the callees %v, want one", c.procedure, list)
	}
	return list[0].Replica
}

// startReconnectingCalleeAt restarts a callee until the Service happens to connect it to one of the given routers.
func (s *testCluster) startReconnectingCalleeAt(t *testing.T, ctx context.Context, library, procedure string, routers []string) *reconnectingCallee {
	t.Helper()
	for {
		c := s.startReconnectingCallee(t, ctx, library, procedure, "single")
		if slices.Contains(routers, s.routerOf(t, ctx, c)) {
			return c
		}
		c.leave()
		s.eventually(t, ctx, 10*time.Second, "no callee of "+procedure, func() (bool, string) {
			states, err := s.states(ctx)
			return err == nil && len(callees(states[0], procedure)) == 0, fmt.Sprint(err)
		})
	}
}

// clientsReconnect kills the routers of callees that rely on automatic reconnects, and measures the time until they answer again.
func clientsReconnect(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("The routers of " + strings.Join(javascript, " and ") + " are killed")
	for _, library := range javascript {
		c := s.startReconnectingCallee(t, ctx, library, "com.example.stays."+library, "single")
		killed := s.kill(t, ctx, s.namespace, s.routerOf(t, ctx, c))
		s.awaitRegistrations(t, ctx, c, 2)
		s.recordDuration(t, clientsBack, time.Since(killed))
		s.awaitHealthy(t, ctx, 3, time.Minute)
		c.leave()
	}
	s.awaitDemoCallees(t, ctx)
}
