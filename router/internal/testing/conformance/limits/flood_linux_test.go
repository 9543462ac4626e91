package limits_test

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	floodTime = flag.Duration("flood.time", 0, "how long TestFlood floods a router; by default the level decides")
	floodFrom = flag.Int("flood.from", 0, "the first round of TestFlood, to repeat one that failed")
)

const (
	// floodMemory is the memory limit of the router's assumed container.
	floodMemory = 256 << 20
	// floodCap limits the router's data address space, so that the router is ended before it fills the machine's memory. Go
	// reserves more than it uses.
	floodCap = 3 * floodMemory
	// floodClients is the maximum number of clients. floodBytes is about how much they send together in a round, which is more than
	// the router's memory.
	floodClients = 48
	floodBytes   = 2 * floodMemory
	floodRound   = 4 * time.Second // floodRound is the maximum duration of a round.
	// floodLimit is the longest time that another client's call may take. Time in which the router or this test waited for a CPU
	// does not count.
	floodLimit = time.Second
	// floodLeft is how much the router's memory may have grown after the flood.
	floodLeft = 32 << 20

	floodChild = "ROUTER_TEST_FLOOD"
)

// init prepares the child process of a flooded router. It sets a hard memory limit, and collects garbage on SIGUSR1.
func init() {
	if os.Getenv(floodChild) == "" {
		return
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: floodCap, Max: floodCap}); err != nil {
		panic(err)
	}
	collect := make(chan os.Signal, 1)
	signal.Notify(collect, syscall.SIGUSR1)
	go func() {
		for range collect {
			debug.FreeOSMemory()
		}
	}()
}

const floodDocuments = `apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: held}
spec: {clusterRef: {name: dev}, realm: realm1, uri: ` + floodHeld + `, invoke: roundrobin, hold: 1m}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: devices}
spec: {clusterRef: {name: dev}, realm: realm1, uri: ` + floodDevices + `, match: prefix, invoke: single, hold: 2s}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: deaf}
spec: {clusterRef: {name: dev}, realm: realm1, uri: ` + floodDeaf + `, invoke: roundrobin, idempotent: true}
---
`

// A router stays below its container's memory limit and answers other clients, whatever many clients send at once. It frees
// their memory when they disconnect. Repeat a failed round with
// TEST_SEED=SEED go test ./router/internal/testing/conformance/limits -run 'TestFlood$' -args -flood.from=ROUND -flood.time=1s
func TestFlood(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	if info, _ := debug.ReadBuildInfo(); slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("the race detector takes memory of its own")
	}
	t.Setenv(floodChild, "yes")
	t.Setenv("GOMEMLIMIT", strconv.Itoa(floodMemory/10*9)) // wamp-router serve sets the same soft limit.
	r := floodedRouter(t)
	confine(t, r)
	caller := pair(t, r)
	before := resident(t, r)

	if *floodFrom == 0 {
		floodByHTTP(t, r)
		floodByReaders(t, r)
	}
	seed := testrun.Seed(t)
	lasts := cmp.Or(*floodTime, testrun.ByLevel(6*time.Second, 6*time.Second, 2*time.Minute))
	round, longest := *floodFrom, time.Duration(0)
	sent := int64(0)
	for began := time.Now(); time.Since(began) < lasts || round < len(fixedPlans); round++ {
		random := rand.New(rand.NewPCG(seed, uint64(round)))
		plans := plansOf(round, random)
		t.Logf("round %d:%s", round, listPlans(plans))
		wave, over := floodWith(r, plans, random.Uint64())
		took := callUntil(t, r, caller, over)
		t.Logf("the router answered: %v", wave.got)
		longest, sent = max(longest, took), sent+wave.sent.Load()
		peak := peak(t, r)
		if took > floodLimit || peak > floodMemory {
			t.Errorf("a call took %v, want at most %v; the router used %d MiB, want at most %d", took, floodLimit, peak>>20, floodMemory>>20)
			break
		}
	}
	t.Logf("%d MiB sent; the longest call took %v; memory: %d MiB before, %d MiB at most", sent>>20, longest, before>>20, peak(t, r)>>20)
	// A connection that reads nothing is dropped only after its write timeout.
	var after, stored int
	defer func() { t.Logf("%d MiB after, with %d MiB of stored events", after>>20, stored>>20) }()
	suite.Eventually(t, "the memory is back", func() bool {
		after = resident(t, r)
		stored = storedEvents(t, r)
		return after < before+floodLeft+stored
	})
}

// plansOf returns the clients' plans for a round.
func plansOf(round int, random *rand.Rand) (plans []plan) {
	switch {
	case round < len(fixedPlans):
		return fixedPlans[round : round+1]
	case round%2 == 0: // In even rounds, all clients follow the same plan.
		return []plan{anyPlan(random, 20<<20)}
	}
	for range 8 {
		plans = append(plans, anyPlan(random, 2<<20))
	}
	return plans
}

func listPlans(plans []plan) string {
	var s strings.Builder
	for i := range plans {
		fmt.Fprintf(&s, "\n  %v", &plans[i])
	}
	return s.String()
}

// floodWith starts clients that run the plans concurrently. The channel is closed when the last client has disconnected.
func floodWith(r *suite.Process, plans []plan, seed uint64) (*wave, <-chan struct{}) {
	type way struct {
		plan   int
		format wamp.Format
	}
	encoded := map[way]*bodies{}
	for i := range plans {
		for _, f := range wamp.Formats {
			b := plans[i].encode(f)
			encoded[way{i, f}] = &b
		}
	}
	w := &wave{address: strings.TrimPrefix(r.Address, "tcp://"), end: time.Now().Add(floodRound), got: map[string]int{}}
	var clients []func()
	for i, wanted := 0, 0; i < floodClients && wanted < floodBytes; i++ {
		wanted += plans[i%len(plans)].bytes()
		clients = append(clients, func() {
			way := way{i % len(plans), wamp.Formats[i%len(wamp.Formats)]}
			w.flood(&plans[way.plan], encoded[way], way.format, i%2 == 0, fmt.Sprint("c", seed%1000, "x", i), rand.New(rand.NewPCG(seed, uint64(i))))
		})
	}
	w.sending.Add(len(clients))
	var all sync.WaitGroup
	for _, client := range clients {
		all.Go(client)
	}
	over := make(chan struct{})
	go func() { all.Wait(); close(over) }()
	return w, over
}

// pair connects a callee and a caller, and returns the caller.
func pair(t *testing.T, r *suite.Process) (caller *wamptest.Client) {
	t.Helper()
	callee := wamptest.Join(t, r.Address, "realm1", wamp.MessagePack)
	if _, err := callee.Register(suite.URI, nil, func(m *wamptest.Message) { callee.Yield(m, "still here") }); err != nil {
		t.Fatal(err)
	}
	return wamptest.Join(t, r.Address, "realm1", wamp.JSON)
}

// callUntil calls until over is closed, and returns how long the slowest answer took.
func callUntil(t *testing.T, r *suite.Process, caller *wamptest.Client, over <-chan struct{}) (longest time.Duration) {
	t.Helper()
	for {
		before, began := readCPUDelays(r.Pid, os.Getpid()), time.Now()
		select {
		case m, ok := <-caller.StartCall(suite.URI):
			if !ok || m.Type != wamp.Result || m.Args[0] != "still here" {
				t.Fatalf("a call beside the flood ended in %+v", m)
			}
		case <-r.Exited:
			t.Fatal("the router ended")
		case <-time.After(wamptest.Timeout):
			_ = r.Signal(syscall.SIGQUIT) // SIGQUIT makes the router print its goroutine stacks.
			<-r.Exited
			t.Fatalf("a call beside the flood was not answered within %v", wamptest.Timeout)
		}
		if took := time.Since(began); took > longest {
			longest = max(longest, took-before.since())
		}
		select {
		case <-over:
			return longest
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// delays records how long each thread of some processes has waited for a CPU.
type delays struct {
	pids    []int
	threads []map[string]time.Duration
}

// readCPUDelays reads the delays of processes from /proc/PID/task/TID/schedstat. See the kernel's sched-stats.rst.
func readCPUDelays(pids ...int) delays {
	d := delays{pids: pids}
	for _, pid := range pids {
		threads := map[string]time.Duration{}
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
		for _, file := range files {
			content, _ := os.ReadFile(file) // The error is ignored, because the thread may have ended.
			if fields := strings.Fields(string(content)); len(fields) == 3 {
				waited, _ := strconv.ParseInt(fields[1], 10, 64)
				threads[file] = time.Duration(waited)
			}
		}
		d.threads = append(d.threads, threads)
	}
	return d
}

// since returns the CPU wait since d was read. It takes the thread with the longest wait in each process, and sums those waits.
func (d delays) since() (sum time.Duration) {
	for i, threads := range readCPUDelays(d.pids...).threads {
		longest := time.Duration(0)
		for file, waited := range threads {
			longest = max(longest, waited-d.threads[i][file])
		}
		sum += longest
	}
	return sum
}

func floodedRouter(t *testing.T) *suite.Process {
	t.Helper()
	dir, ports := t.TempDir(), suite.FreePorts(t, 4)
	r := &suite.Process{
		Address: fmt.Sprintf("tcp://127.0.0.1:%d", ports[0]), Metrics: fmt.Sprintf("http://127.0.0.1:%d/metrics", ports[1]),
		Path: filepath.Join(dir, "router.yaml"),
	}
	for path, content := range map[string]string{
		filepath.Join(dir, "docs.yaml"):  suite.RealmYAML("realm1", suite.Everything) + floodDocuments + readerDocuments() + floodRealms,
		filepath.Join(dir, "peers.yaml"): "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: 1}",
		r.Path: fmt.Sprintf(`apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: 127.0.0.1:%d
admin: {listen: "127.0.0.1:%d"}
documents: [docs.yaml]
cluster: {name: flood, replica: flood-0, gossip: "127.0.0.1:%d", links: "127.0.0.1:%d", advertise: 127.0.0.1}
limits: {memory: %d, writeTimeout: 2s}
`, ports[0], ports[1], ports[2], ports[3], floodMemory/2),
	} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r.Start(t)
	suite.Eventually(t, "the router ready", func() bool { return suite.ReadyWith(r.Metrics, 1) })
	return r
}

// procStatus returns a size from /proc/PID/status in bytes.
func procStatus(t *testing.T, r *suite.Process, name string) int {
	t.Helper()
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", r.Pid))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(content)) {
		if rest, ok := strings.CutPrefix(line, name+":"); ok {
			kib, err := strconv.Atoi(strings.Fields(rest)[0])
			if err != nil {
				t.Fatal(err)
			}
			return kib << 10
		}
	}
	t.Fatalf("the router ended: its status has no %s", name)
	return 0
}

// peak returns the router's peak resident memory without file-backed pages, which the kernel can evict in a container.
func peak(t *testing.T, r *suite.Process) int {
	t.Helper()
	return procStatus(t, r, "VmHWM") - procStatus(t, r, "RssFile")
}

// resident returns the router's resident memory after a garbage collection.
func resident(t *testing.T, r *suite.Process) int {
	t.Helper()
	if err := r.Signal(syscall.SIGUSR1); err != nil {
		t.Fatal(err)
	}
	time.Sleep(50 * time.Millisecond)
	return procStatus(t, r, "VmRSS")
}

// storedEvents returns the size of the retained events and histories of all realms, which stay when their publishers go.
func storedEvents(t *testing.T, r *suite.Process) (sum int) {
	t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(r.Metrics)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(body)) {
		name, rest, _ := strings.Cut(line, "{")
		if name != "wamp_router_retained_bytes" && name != "wamp_router_history_bytes" {
			continue
		}
		_, text, _ := strings.Cut(rest, "} ")
		bytes, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		if err != nil {
			t.Fatal(err)
		}
		sum += int(bytes)
	}
	return sum
}
