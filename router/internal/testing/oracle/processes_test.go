//go:build unix

package oracle

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// processCluster is routers that are processes on the loopback interface. It runs in real time.
type processCluster struct {
	t       *testing.T
	admin   *http.Client
	routers []*routerProcess
	stopped bool
}

// routerProcess is one router through all its runs.
type routerProcess struct {
	address, adminAddress string
	configuration, log    string // paths
	// pauses counts each pause when it begins and when it has ended, so it is odd while the router is paused.
	pauses atomic.Int32

	mu sync.Mutex
	// program is what the next start runs.
	program string
	// started is the program of the latest start.
	started string
	process *os.Process
	exited  chan struct{}
}

// startProcesses starts a router from each program, and waits until they are one cluster. configure may be nil.
func startProcesses(t *testing.T, programs []string, documents string, configure func(int, *v1alpha1.RouterConfiguration)) *processCluster {
	t.Helper()
	dir := t.TempDir()
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	host := privateHost()
	addresses := func() (free []string) {
		for _, port := range suite.FreePorts(t, len(programs)) {
			free = append(free, fmt.Sprintf("%s:%d", host, port))
		}
		return free
	}
	documentsFile := write("documents.yaml", []byte(documents))
	keyFile := write("key", []byte("MDEyMzQ1Njc4OWFiY2RlZg=="))
	clients := addresses()
	admins := addresses()
	gossip := addresses()
	links := addresses()

	c := &processCluster{t: t, admin: &http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}}
	t.Cleanup(c.stop)
	for i, program := range programs {
		name := fmt.Sprint("r", i)
		configuration := &v1alpha1.RouterConfiguration{
			TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "RouterConfiguration"},
			Listen:   clients[i], Admin: v1alpha1.RouterAdmin{Listen: admins[i]}, Documents: []string{documentsFile},
			Cluster: &v1alpha1.RouterClusterConfiguration{
				Name: wamptest.Cluster(t), Replica: name, KeyFile: keyFile,
				Advertise: host, Gossip: gossip[i], Links: links[i], Join: gossip,
			},
		}
		if configure != nil {
			configure(i, configuration)
		}
		content, err := json.Marshal(configuration)
		if err != nil {
			t.Fatal(err)
		}
		c.routers = append(c.routers, &routerProcess{
			address: clients[i], adminAddress: admins[i], program: program,
			configuration: write(name+".yaml", content), log: write(name+".log", nil),
		})
		c.spawn(i)
	}
	for i := range c.routers {
		c.awaitReady(i)
	}
	c.Settle()
	return c
}

// privateHost returns a loopback address for one cluster. A port is unbound between the test that found it free and the
// start of its router, and again during a restart. On an address of its own, no other test can take it meanwhile.
// Only Linux answers on all of 127.0.0.0/8.
func privateHost() string {
	if runtime.GOOS != "linux" {
		return "127.0.0.1"
	}
	return fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
}

func (c *processCluster) spawn(i int) {
	r := c.routers[i]
	r.mu.Lock()
	defer r.mu.Unlock()
	log, err := os.OpenFile(r.log, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		c.t.Fatal(err)
	}
	cmd := exec.Command(r.program, "serve", "--config", r.configuration)
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		_ = log.Close()
		c.t.Fatal(err)
	}
	exited := make(chan struct{})
	r.started = r.program
	r.process = cmd.Process
	r.exited = exited
	go func() {
		defer close(exited)
		defer log.Close()
		_ = cmd.Wait() // an exit that the test has not caused fails the judge
		_, _ = fmt.Fprintln(log, time.Now().Format(time.RFC3339Nano), "the process has ended:", cmd.ProcessState)
	}()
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
	_ = r.process.Signal(s) // it may have exited
	return r.exited
}

func (r *routerProcess) running() bool {
	select {
	case <-r.signal(0):
		return false
	default:
		return r.pauses.Load()%2 == 0
	}
}

// setProgram sets what a router runs from its next start on.
func (c *processCluster) setProgram(i int, program string) {
	r := c.routers[i]
	r.mu.Lock()
	defer r.mu.Unlock()
	r.program = program
}

func (c *processCluster) Previous(i int) bool {
	r := c.routers[i]
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.started == previous.program()
}

func (c *processCluster) get(i int, path string) ([]byte, error) {
	response, err := c.admin.Get("http://" + c.routers[i].adminAddress + path)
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
		c.t.Errorf("the state of r%d: %v", i, err)
	}
	return state
}

func (c *processCluster) Size() int            { return len(c.routers) }
func (c *processCluster) Address(i int) string { return c.routers[i].address }

func (c *processCluster) NetDial(ctx context.Context, network, address string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// Running leaves out routers that are paused, since they answer no request.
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
	c.eventually("the routers are one cluster", func() bool {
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

func (c *processCluster) eventually(what string, condition func() bool) {
	ticker := time.NewTicker(50 * ms)
	defer ticker.Stop()
	deadline := time.Now().Add(time.Minute)
	for !condition() {
		if now := <-ticker.C; now.After(deadline) {
			c.t.Fatalf("not within a minute: %s", what)
		}
	}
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
			c.t.Errorf("the metrics of r%d: %v", i, err)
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
	c.eventually("the router is ready", func() bool {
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
