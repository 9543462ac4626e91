package failover

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const (
	realm   = "realm1"
	routers = 3
	// activeRouter and spareRouter are where the active and the spare callees connect first. thirdRouter has none of them.
	activeRouter, spareRouter, thirdRouter = 0, 1, 2

	// patience limits the waits that are no part of the verdict, such as for a process to start.
	patience     = time.Minute
	pollInterval = 50 * time.Millisecond
)

// cell is a procedure with its callees.
type cell struct {
	library  library
	declared bool
	policy   string
	uri      string
	// active gets the calls at first, or its share of them. spare is the standby, or the other worker of a pool. A single procedure
	// has no spare, and its replacement becomes the active callee.
	active, spare *callee
	history       history
}

func (c *cell) String() string {
	if c.declared {
		return fmt.Sprintf("%s, declared %s", c.library.name, c.policy)
	}
	return fmt.Sprintf("%s, undeclared %s", c.library.name, c.policy)
}

// world is a cluster with the cells of one fault. The active callees run on one host, and the spare ones on another.
type world struct {
	*lab.Lab
	t     *testing.T
	fault fault
	cells []*cell
	// active and spare have the programs of each host, by the name of their library.
	active, spare map[string]*program
	// marks are the moments at which the fault has happened, or the majority has returned.
	marks []time.Time
	// paused is true for a router that would fail a balancer's health check, whatever state it has last reported.
	paused [routers]atomic.Bool

	mu      sync.Mutex
	callees []*callee // by their number
}

// newWorld returns once the calls of all cells are answered.
func newWorld(t *testing.T, f fault) *world {
	w := &world{t: t, fault: f, active: map[string]*program{}, spare: map[string]*program{}}
	for _, l := range libraries {
		for _, declared := range []bool{false, true} {
			for _, policy := range f.policies {
				uri := fmt.Sprintf("com.example.%s%d", policy, len(w.cells))
				w.cells = append(w.cells, &cell{library: l, declared: declared, policy: policy, uri: uri})
			}
		}
	}
	w.startCluster()
	for _, l := range libraries {
		w.active[l.name] = w.startProgram(l, w.Hosts[0], activeRouter)
		w.spare[l.name] = w.startProgram(l, w.Hosts[1], spareRouter)
	}
	w.startCallees()
	w.startCallers()
	for _, c := range w.cells {
		testwait.Poll(t, patience, pollInterval, "answers for "+c.String(), c.history.answered)
	}
	return w
}

func (w *world) startCluster() {
	router := os.Getenv("WAMP_ROUTER")
	if router == "" {
		testrun.Missing(w.t, "WAMP_ROUTER does not name the router; make test-interop sets it")
	}
	dir := w.t.ArtifactDir()
	var err error
	w.Lab, err = lab.New(lab.Config{
		Router: router, Replicas: routers, Hosts: 2, Dir: dir, Documents: w.documents(), DrainTimeout: 20 * time.Second,
	})
	if errors.Is(err, lab.ErrNotAllowed) || errors.Is(err, os.ErrPermission) {
		w.t.Skip(err)
	}
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
		testrun.Missing(w.t, err)
	}
	must.Succeed(w.t, err)
	w.t.Cleanup(func() {
		w.Close()
		if w.t.Failed() {
			w.t.Logf("TESTFLAGS=-artifacts keeps the routers' logs, in %s", filepath.Join(dir, "*.log"))
		}
	})
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	defer cancel()
	must.Succeed(w.t, w.Start(ctx))
}

// documents returns an open realm, and for each declared cell a WampProcedure with only uri and invoke.
func (w *world) documents() []any {
	resource := func(kind, name string, spec map[string]any) any {
		spec["clusterRef"] = map[string]any{"name": "chaos"}
		spec["realm"] = realm
		return map[string]any{"apiVersion": "wamp-operator.io/v1alpha1", "kind": kind, "metadata": map[string]any{"name": name}, "spec": spec}
	}
	all := []any{resource("WampRealm", realm, map[string]any{
		"anonymous": map[string]any{"role": "all"},
		"roles": []any{map[string]any{"name": "all", "permissions": []any{
			map[string]any{"uri": "com.example.", "match": "prefix", "allow": []string{"call", "register"}},
			map[string]any{"uri": "wamp.registration.", "match": "prefix", "allow": []string{"call"}},
		}}},
	})}
	for _, c := range w.cells {
		if c.declared {
			all = append(all, resource("WampProcedure", c.uri, map[string]any{"uri": c.uri, "invoke": c.policy}))
		}
	}
	return all
}

// startCallees registers the callees of each cell in the order that makes the active one active.
func (w *world) startCallees() {
	register := func(p *program, c *cell) *callee {
		started := w.startCallee(p, c)
		testwait.Until(w.t, patience, "a registration for "+c.String(), func() bool { return started.outcome() != outcome{} || !p.Running() })
		if started.outcome().Session == 0 {
			w.t.Fatalf("%v: the callee has ended, or was refused: %+v", c, started.outcome())
		}
		return started
	}
	for _, c := range w.cells {
		if c.policy == last {
			c.spare = register(w.spare[c.library.name], c)
		}
		c.active = register(w.active[c.library.name], c)
		if c.policy != last && c.policy != single {
			c.spare = register(w.spare[c.library.name], c)
		}
	}
}

// chooseRouter returns the router for a new connection: home if it is ready, and otherwise the next one that is. If none is ready, it
// returns one that runs, as a balancer that fails open does, or a client that knows all addresses.
func (w *world) chooseRouter(home int) int {
	running := w.runningRouters()
	candidates := slices.DeleteFunc(slices.Clone(running), func(r *lab.Replica) bool {
		state := r.State()
		return state == nil || !state.Ready
	})
	if len(candidates) == 0 {
		candidates = running
	}
	for _, r := range candidates {
		if r.Number() >= home {
			return r.Number()
		}
	}
	return candidates[0].Number()
}

// runningRouters returns the routers that have a process and are not paused. Each fault leaves one.
func (w *world) runningRouters() []*lab.Replica {
	return slices.DeleteFunc(slices.Clone(w.Replicas), func(r *lab.Replica) bool { return r.PID() == 0 || w.paused[r.Number()].Load() })
}

func (w *world) addCallee(c *callee) (number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.callees = append(w.callees, c)
	return uint64(len(w.callees) - 1)
}

func (w *world) callee(number uint64) *callee {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.callees[number]
}
