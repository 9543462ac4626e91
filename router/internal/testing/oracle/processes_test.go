//go:build unix

package oracle

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// processCluster runs routers as processes on the loopback interface, in real time.
type processCluster struct {
	t       *testing.T
	admin   *http.Client
	routers []*routerProcess
	stopped bool
}

// routerProcess represents one router across its restarts.
type routerProcess struct {
	routerproc.Replica
	log string // the path of the log file
	// pauses is incremented at the start and at the end of each pause, so it is odd while the router is paused.
	pauses atomic.Int32

	mu sync.Mutex
	// program is the executable for the next start.
	program string
	process *routerproc.Process
}

// startProcesses starts a router from each program, and waits until they are one cluster. configure may be nil.
func startProcesses(t *testing.T, programs []string, documents string, configure func(int, *v1alpha1.RouterConfiguration)) *processCluster {
	t.Helper()
	dir := t.TempDir()
	cluster := routerproc.Cluster{
		Name: wamptest.Cluster(t), Host: routerproc.PrivateHost(), Dir: dir, Documents: filepath.Join(dir, "documents.yaml"), Configure: configure,
	}
	for i := range programs {
		cluster.Replicas = append(cluster.Replicas, fmt.Sprint("r", i))
	}
	if err := os.WriteFile(cluster.Documents, []byte(documents), 0o600); err != nil {
		t.Fatal(err)
	}
	replicas, err := cluster.Write()
	if err != nil {
		t.Fatal(err)
	}

	c := &processCluster{t: t, admin: &http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}}
	t.Cleanup(c.stop)
	for i, replica := range replicas {
		c.routers = append(c.routers, &routerProcess{Replica: replica, program: programs[i], log: filepath.Join(dir, cluster.Replicas[i]+".log")})
		c.spawn(i)
	}
	for i := range c.routers {
		c.awaitReady(i)
	}
	c.Settle()
	return c
}

func (c *processCluster) spawn(i int) {
	r := c.routers[i]
	r.mu.Lock()
	defer r.mu.Unlock()
	process, err := routerproc.Start(routerproc.Options{Program: r.program, Configuration: r.Configuration, Log: r.log})
	if err != nil {
		c.t.Fatal(err)
	}
	r.process = process
}

// stop kills the routers. After a failure it prints the end of their logs. Further calls do nothing.
func (c *processCluster) stop() {
	const logTail = 2000
	if c.stopped {
		return
	}
	c.stopped = true
	for i, r := range c.routers {
		c.Kill(i)
		log, err := os.ReadFile(r.log)
		if c.t.Failed() && err == nil {
			c.t.Logf("log of r%d:\n%s", i, log[max(0, len(log)-logTail):])
		}
	}
}

// signal sends a signal to a router, and returns a channel that is closed when it has exited.
func (r *routerProcess) signal(s syscall.Signal) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.process == nil {
		never := make(chan struct{})
		close(never)
		return never
	}
	_ = r.process.Signal(s) // The only expected error is that the process has already exited.
	return r.process.Exited
}

func (r *routerProcess) running() bool {
	select {
	case <-r.signal(0):
		return false
	default:
		return r.pauses.Load()%2 == 0
	}
}

// setProgram sets the executable that a router runs from its next start on.
func (c *processCluster) setProgram(i int, program string) {
	r := c.routers[i]
	r.mu.Lock()
	defer r.mu.Unlock()
	r.program = program
}

func (c *processCluster) get(i int, path string) ([]byte, error) {
	response, err := c.admin.Get("http://" + c.routers[i].Admin + path)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", path, response.Status)
	}
	return io.ReadAll(response.Body)
}

// state returns what a router reports, or an empty state if it does not answer.
func (c *processCluster) state(i int) v1alpha1.RouterState {
	state := v1alpha1.RouterState{Router: &v1alpha1.RouterReplicaState{}}
	body, err := c.get(i, "/v1/state")
	if err != nil {
		return state
	}
	if err := json.Unmarshal(body, &state); err != nil {
		c.t.Errorf("decoding the state of r%d: %v", i, err)
	}
	return state
}

func (c *processCluster) Size() int            { return len(c.routers) }
func (c *processCluster) Address(i int) string { return c.routers[i].Address }

func (c *processCluster) NetDial(ctx context.Context, network, address string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// Running returns the running routers. It omits paused routers, because they answer no request.
func (c *processCluster) Running() []int {
	var running []int
	for i, r := range c.routers {
		if r.running() {
			running = append(running, i)
		}
	}
	return running
}

func (c *processCluster) Ready() []int {
	return slices.DeleteFunc(c.Running(), func(i int) bool { return !c.state(i).Router.Ready })
}

func (c *processCluster) Settle() {
	testwait.Poll(c.t, time.Minute, 50*ms, "the routers are one cluster", func() bool {
		running := c.Running()
		hashes := map[string]bool{}
		for _, i := range running {
			state := c.state(i).Router
			if !state.Ready || len(state.Members) != c.Size() {
				return false
			}
			hashes[state.ListHash] = true
		}
		return len(hashes) == 1
	})
}

func (c *processCluster) Procedures(i int) []v1alpha1.RouterProcedureState {
	return c.state(i).Procedures
}

func (c *processCluster) Metrics(replicas ...int) routertest.Metrics {
	if len(replicas) == 0 {
		replicas = c.Running()
	}
	sums := routertest.Metrics{}
	for _, i := range replicas {
		text, err := c.get(i, "/metrics")
		if err == nil {
			err = sums.Add(string(text))
		}
		if err != nil {
			c.t.Errorf("reading the metrics of r%d: %v", i, err)
		}
	}
	return sums
}

// LinkBytes returns 0: routers do not report the traffic between them.
func (c *processCluster) LinkBytes() int { return 0 }

func (c *processCluster) Start(i int) {
	c.spawn(i)
	c.awaitReady(i)
}

// awaitReady waits until a router that was started is ready. If it exits instead, its log has the cause.
func (c *processCluster) awaitReady(i int) {
	testwait.Poll(c.t, time.Minute, 50*ms, "the router is ready", func() bool {
		if !c.routers[i].running() {
			c.t.Fatalf("r%d has exited during its start", i)
		}
		return c.state(i).Router.Ready
	})
}

func (c *processCluster) Drain(i int) <-chan struct{} { return c.routers[i].signal(syscall.SIGTERM) }
func (c *processCluster) Kill(i int)                  { <-c.routers[i].signal(syscall.SIGKILL) }

func (c *processCluster) Pause(i int) {
	c.routers[i].pauses.Add(1)
	c.routers[i].signal(syscall.SIGSTOP)
}

func (c *processCluster) Resume(i int) {
	c.routers[i].signal(syscall.SIGCONT)
	c.routers[i].pauses.Add(1)
}

// Split fails the test. It would need network namespaces, as in test/chaos.
func (c *processCluster) Split(...int) {
	c.t.Error("routers on the loopback interface cannot be split")
}
func (c *processCluster) Heal() {}
