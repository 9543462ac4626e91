package oracle

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/servicetest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var traceLines = flag.Int("oracle.trace", 80, "how many lines TestEditedServices shows before a failure")

// TestEditedServices runs the scenarios of package servicetest on whole routers. Scenarios that consist only of edits also run
// on one replica, with the same rules.
func TestEditedServices(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 0, 13, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runServicesOfSeed(t, seed) })
	}
}

// These seeds have coincidences that the gate's seeds lack.
func TestStateSurvivesRareCoincidences(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for name, seed := range map[string]uint64{
		"another instance already claims the merged service":          9200113,
		"a standby wins the merge of one instance's services":         9300091,
		"an instance calls its own service before its load has ended": 9200289,
		"a call that outlasts the handover calls during the save":     9800422,
		"an instance stands in while its state is refused":            9600143,
	} {
		t.Run(name, func(t *testing.T) { runServicesOfSeed(t, seed) })
	}
}

func runServicesOfSeed(t *testing.T, seed uint64) {
	t.Parallel()
	scenario := servicetest.Generate(seed)
	scenario.AddState()
	if scenario.Kind == servicetest.Edits {
		runServices(t, scenario, seed, 1)
	}
	runServices(t, scenario, seed, 3)
}

// serviceRun implements servicetest.Driver with complete routers that run in virtual time.
type serviceRun struct {
	scenario *servicetest.Scenario
	cluster  *routertest.Cluster
	// ctx is canceled when the run ends.
	ctx   context.Context
	began time.Time
	// clients tracks the goroutines that read the clients' connections.
	clients sync.WaitGroup

	// declaring serializes the edits and the starts of routers. It is a channel because a goroutine that waits for a
	// mutex keeps virtual time from passing.
	declaring chan struct{}
	// loaded holds the number of the last edit that each router has loaded. It is guarded by declaring.
	loaded []int

	// mu guards the servicetest.World and the fields below.
	mu     sync.Mutex
	random *rand.Rand
	// edits has the documents after each edit, and at index 0 those of the start.
	edits   []string
	outages []*outage
	trace   []string
	failure string
}

func runServices(t *testing.T, scenario *servicetest.Scenario, seed uint64, replicas int) {
	r := &serviceRun{scenario: scenario, random: rand.New(rand.NewPCG(seed, 3)), edits: []string{scenario.Documents(replicas)}}
	routertest.Run(t, routertest.Config{Replicas: replicas, Documents: r.edits[0], Seed: seed}, func(t *testing.T, c *routertest.Cluster) {
		ctx, cancel := context.WithCancel(t.Context())
		defer r.clients.Wait()
		defer cancel()
		r.cluster = c
		r.ctx = ctx
		r.began = time.Now()
		r.declaring = make(chan struct{}, 1)
		r.loaded = make([]int, replicas)
		r.runScenario(servicetest.New(scenario, r, replicas))
	})
	if r.failure != "" {
		t.Errorf("%s\n%v, on %d replicas\n%s\n%s",
			testrun.Replay(t, seed), scenario, replicas, r.failure, strings.Join(r.trace[max(0, len(r.trace)-*traceLines):], "\n"))
	}
}

func (r *serviceRun) runScenario(w *servicetest.World) {
	w.Fence.CutOff = r.cutOff
	r.do(w.Start)
	time.Sleep(servicetest.Warmup)
	for r.scenario.Kind != servicetest.Edits && r.Now() < servicetest.Warmup+servicetest.Busy {
		r.inject(r.someFault())
	}
	time.Sleep(max(0, servicetest.Warmup+servicetest.Busy-r.Now()) + servicetest.Quiet)
	restarting := false
	r.do(func() { restarting = w.Restarting() })
	if restarting {
		time.Sleep(servicetest.Quiet)
	}
	r.do(w.Probe)
	answered := false
	for end := r.Now() + servicetest.ProbeTime; !answered && r.Now() < end; {
		time.Sleep(10 * ms)
		r.do(func() { answered = w.Answered() })
	}
	r.do(w.Judge)
}

// do calls f with the lock, unless the run has ended or failed.
func (r *serviceRun) do(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() == nil && r.failure == "" {
		f()
	}
}

// callersReplica is the router of the callers in scenarios of kind Planned. Those scenarios never restart this router.
const callersReplica = 2

func (r *serviceRun) someFault() fault {
	r.mu.Lock()
	defer r.mu.Unlock()
	kinds := map[servicetest.Kind][]faultKind{
		servicetest.Planned: {drain}, servicetest.Crashes: {drain, kill, kill}, servicetest.Splits: {drain, kill, pause, split, split},
	}[r.scenario.Kind]
	f := fault{
		kind: kinds[r.random.IntN(len(kinds))], replica: r.random.IntN(r.cluster.Size()),
		after: time.Duration(r.random.IntN(3000)) * ms, lasts: time.Duration(100+r.random.IntN(4000)) * ms,
	}
	if f.kind == drain {
		f.replica %= callersReplica
	}
	return f
}

func (r *serviceRun) inject(f fault) {
	c := r.cluster
	time.Sleep(f.after)
	o := &outage{fault: f, span: span{r.Now(), forever}}
	r.do(func() {
		r.outages = append(r.outages, o)
		r.Logf("FAULT %s of r%d", f.kind, f.replica)
	})
	switch f.kind {
	case drain:
		<-c.Drain(f.replica)
		r.start(f.replica)
	case kill:
		c.Kill(f.replica)
		time.Sleep(f.lasts)
		r.start(f.replica)
	case pause:
		c.Pause(f.replica)
		time.Sleep(f.lasts)
		c.Resume(f.replica)
	case split:
		c.Split(f.replica)
		time.Sleep(f.lasts)
		c.Heal()
	}
	r.do(func() { r.Logf("the %s of r%d ends", f.kind, f.replica) })
	c.Settle()
	r.do(func() { o.to = r.Now() })
}

// start starts a router with the latest documents.
func (r *serviceRun) start(replica int) {
	r.declaring <- struct{}{}
	defer func() { <-r.declaring }()
	r.mu.Lock()
	r.loaded[replica] = len(r.edits) - 1
	documents := r.edits[r.loaded[replica]]
	r.mu.Unlock()
	r.cluster.Declare(documents, []int{}...) // With an empty list of replicas, only routers that start later get the documents.
	r.cluster.Start(replica)
}

// cutOff reports whether the router of a callee was cut off from the majority while the callee worked on a call, because
// that router was disconnected or because it had no link to most routers.
func (r *serviceRun) cutOff(call *judge.Work) bool {
	during := span{call.Life.From, r.Now()}.widen(transit)
	own := servicetest.ConnOf(call).(*serviceConn).replica
	unlinked := map[int]bool{}
	for _, o := range r.outages {
		if o.replica == own && o.disconnects(during) {
			return true
		}
		if o.unlinks(during) {
			unlinked[o.replica] = true
		}
	}
	return len(unlinked) > r.cluster.Size()/2
}

// unlinks reports whether the other routers may lack a link to the router of an outage at some time in a span. A link that
// broke during a pause needs up to a second to be dialed again.
func (o *outage) unlinks(during span) bool {
	if o.kind == pause {
		during.from -= time.Second
	}
	return o.disconnects(during) || o.kind == kill && o.overlaps(during)
}

// disconnects reports whether an outage holds back the messages of a running router at some time in a span. After a split,
// connections stay silent until TCP retransmits; see memnet.Net.Heal.
func (o *outage) disconnects(during span) bool {
	if o.kind == split {
		during.from -= min(o.lasts, 2*time.Second)
	}
	return (o.kind == pause || o.kind == split) && o.overlaps(during)
}

// Now implements servicetest.Driver.
func (r *serviceRun) Now() time.Duration { return time.Since(r.began) }

// After implements servicetest.Driver.
func (r *serviceRun) After(d time.Duration, f func()) { time.AfterFunc(d, func() { r.do(f) }) }

// Logf implements servicetest.Driver.
func (r *serviceRun) Logf(format string, args ...any) {
	if r.failure == "" {
		r.trace = append(r.trace, fmt.Sprintf("%.4f ", r.Now().Seconds())+fmt.Sprintf(format, args...))
	}
}

// Failf implements servicetest.Driver.
func (r *serviceRun) Failf(format string, args ...any) {
	if r.failure == "" {
		r.failure = fmt.Sprintf("after %v: ", r.Now()) + fmt.Sprintf(format, args...)
	}
}

// Declare implements servicetest.Driver.
func (r *serviceRun) Declare(documents string, lag time.Duration, loaded func()) {
	edit := len(r.edits)
	r.edits = append(r.edits, documents)
	pending := r.cluster.Size()
	for replica := range r.cluster.Size() {
		time.AfterFunc(time.Duration(r.random.Int64N(int64(lag))), func() {
			r.load(replica, edit, documents)
			r.do(func() {
				pending--
				if pending == 0 {
					loaded()
				}
			})
		})
	}
}

// load applies the documents of an edit to a router, unless the router is stopped or has loaded a later edit.
func (r *serviceRun) load(replica, edit int, documents string) {
	r.declaring <- struct{}{}
	defer func() { <-r.declaring }()
	if r.loaded[replica] < edit && slices.Contains(r.cluster.Running(), replica) {
		r.loaded[replica] = edit
		r.do(func() { r.Logf("r%d loads edit %d", replica, edit) })
		r.cluster.Declare(documents, replica)
	}
}

// Connect implements servicetest.Driver.
func (r *serviceRun) Connect(instance string, client servicetest.Client) (servicetest.Conn, bool) {
	ready := r.cluster.Ready()
	if len(ready) == 0 {
		return nil, false
	}
	c := &serviceConn{replica: ready[r.random.IntN(len(ready))]}
	if instance == "" && r.scenario.Kind == servicetest.Planned {
		c.replica = callersReplica
	}
	c.ctx, c.cancel = context.WithCancel(r.ctx)
	r.Logf("%v connects to r%d", client, c.replica)
	r.clients.Go(func() {
		defer r.do(client.Ended)
		defer c.cancel()
		r.runSession(c, instance, client)
	})
	return c, true
}

// runSession opens a session, and passes its messages to the client until the connection ends.
func (r *serviceRun) runSession(c *serviceConn, instance string, client servicetest.Client) {
	dialer := transport.Dialer{NetDial: r.cluster.NetDial}
	url := "ws://" + r.cluster.Address(c.replica) + "/ws"
	if instance != "" {
		url += "?instance=" + instance
	}
	conn, err := dialer.Dial(c.ctx, url, wamp.MessagePack)
	if err != nil {
		return
	}
	c.conn = conn
	context.AfterFunc(c.ctx, conn.Abort)
	c.Send(wamptest.Hello(routertest.Realm, wamp.MessagePack))
	for {
		frame, err := conn.ReadMessage()
		if err != nil {
			return
		}
		var m wamp.Message
		err = wamp.Decode(wamp.MessagePack, bytes.Clone(frame), &m)
		r.do(func() {
			if err != nil {
				r.Failf("%v cannot decode a message: %v", client, err)
				return
			}
			client.Receive(&m)
		})
	}
}

// serviceConn implements servicetest.Conn.
type serviceConn struct {
	replica int
	ctx     context.Context
	cancel  context.CancelFunc
	// conn is set before WELCOME, so before the client sends anything.
	conn transport.Conn
}

// Send implements servicetest.Conn. It ignores errors, because the reading goroutine reports a failed connection.
func (c *serviceConn) Send(m *wamp.Message) { _ = c.conn.Send(m) }

// Close implements servicetest.Conn.
func (c *serviceConn) Close() { c.cancel() }
