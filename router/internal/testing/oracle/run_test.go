package oracle

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// These time bounds are variables because tests with router processes, which compete for real CPUs, raise them.
var (
	// slack is the time allowed for a step that waits only for the network.
	slack = 150 * ms
	// transit is the time allowed for a few network trips between replicas.
	transit = 30 * ms
)

const (
	// recovery is how long replicas may need to be one cluster again after a pause or a split.
	recovery = 4 * time.Second
	// drainTime is when a drain with the default timeout may begin to end sessions with open calls.
	drainTime = 18 * time.Second
	// stuckAfter is the time without any event after which a run is ended.
	stuckAfter = 12 * time.Second
	// setupTime bounds how long a program may need to join before the start.
	setupTime = time.Minute
)

// run is one execution of a plan. Clients and checks hold mu, so they act one at a time.
type run struct {
	*plan
	t       *testing.T
	cluster routers
	// start is the time 0 of the plan. It is far in the future until started is closed.
	start   atomic.Pointer[time.Time]
	started chan struct{}
	over    atomic.Bool
	// edit changes the documents. It is nil unless the plan has editAt.
	edit func()

	mu            sync.Mutex
	joining       map[*program]chan struct{} // each channel is closed when its program has joined
	current       map[*program]*session
	unsent        map[*program][]*job // jobs that are due while their program has no session
	sessions      []*session
	registrations map[*procedure][]*registration
	calls         []*call       // in the order of sending
	invocations   []*invocation // in the order of arrival
	outages       []*outage
	ejected       map[*procedure]bool
	lastEvent     time.Duration
	payloadBytes  int
	rules         *judge.Judge
	records       map[*procedure]*judge.Procedure
	findings      map[string][]string // descriptions of the violations, by rule
	publications  []*publication
	readings      map[*program]*reading
	// scraped has the latest metrics of each replica. It is nil if the routers are separate processes, because counters
	// of earlier releases can fall.
	scraped map[int]routertest.Metrics
}

// outage records when a fault actually happened.
type outage struct {
	fault
	span
	// settled is when the routers were seen to be one cluster again, or forever.
	settled time.Duration
}

func newRun(p *plan) *run {
	r := &run{
		plan: p, current: map[*program]*session{}, unsent: map[*program][]*job{},
		registrations: map[*procedure][]*registration{}, ejected: map[*procedure]bool{}, findings: map[string][]string{},
		records: map[*procedure]*judge.Procedure{}, joining: map[*program]chan struct{}{}, readings: map[*program]*reading{},
	}
	r.rules = r.newJudge()
	return r
}

// newVirtualRun returns a run for routers in this process.
func newVirtualRun(p *plan) *run {
	r := newRun(p)
	r.scraped = map[int]routertest.Metrics{}
	return r
}

// execute runs a plan in virtual time.
func execute(t *testing.T, p *plan, replicas int, faults []fault) *run {
	r := newVirtualRun(p)
	cfg := routertest.Config{Replicas: replicas, Documents: p.documents(), Seed: p.seed, Configure: p.configure}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		r.executeOn(t, virtualCluster{c}, faults)
		r.checkMemoryReturned()
	})
	return r
}

// configure applies the limits of the plan to the configuration of a replica.
func (p *plan) configure(_ int, c *v1alpha1.RouterConfiguration) {
	c.WebSocket.Compression = &v1alpha1.CompressionOptions{}
	if p.has(distantLimits) {
		setDistantLimits(c)
	}
	if p.memory > 0 {
		c.Limits.Memory = resource.NewQuantity(p.memory, resource.BinarySI)
		c.Limits.MessageSize = resource.NewQuantity(1<<20, resource.BinarySI)
	}
}

// executeOn runs the plan on a cluster that is ready, judges it, and ends its sessions.
func (r *run) executeOn(t *testing.T, cluster routers, faults []fault) {
	r.t = t
	r.cluster = cluster
	defer r.over.Store(true)
	authorizing, stopAuthorizers := context.WithCancel(t.Context())
	defer stopAuthorizers()
	if r.has(slowAuthorizer) {
		r.startAuthorizers(authorizing)
	}
	r.setUp()
	r.runScenario(faults)
	r.checkEjections() // Record the ejections since the last observation, because the final checks depend on them.
	r.do(r.judge)
	r.checkGauges(callGauges...)
	r.over.Store(true)
	stopAuthorizers()
	r.do(func() {
		for _, s := range r.current {
			_ = s.socket.conn.Close()
		}
	})
	r.checkGauges(slices.Concat(callGauges, sessionGauges)...)
}

// setUp connects the programs that join before the start, and then starts the time of the plan. Each program begins
// when the previous one has its confirmations. So the order of the callees is known, and all of them are registered
// before the first call, however long that takes.
func (r *run) setUp() {
	r.started = make(chan struct{})
	defer close(r.started)
	r.start.Store(new(time.Now().Add(time.Duration(len(r.programs)+1) * setupTime)))
	for _, p := range r.programs {
		if p.joins == 0 {
			r.join(p)
		}
	}
	r.start.Store(new(time.Now()))
}

// join connects a program, and waits until all of its first requests are answered.
func (r *run) join(p *program) {
	joined := make(chan struct{})
	r.do(func() { r.joining[p] = joined })
	go r.connect(p)
	select {
	case <-joined:
	case <-time.After(setupTime):
		r.do(func() { r.failf("join", "p%d has not joined and registered within %v", p.number, setupTime) })
	}
}

func (r *run) runScenario(faults []fault) {
	for _, p := range r.programs {
		if p.joins > 0 {
			time.AfterFunc(p.joins-r.now(), func() { r.connect(p) })
		}
	}
	if r.edit != nil {
		time.AfterFunc(r.editAt, r.edit)
	}
	var busy atomic.Int32
	for _, part := range []func(){r.sendJobs, r.publishEvents, func() { r.inject(faults) }} {
		busy.Add(1)
		go func() {
			defer busy.Add(-1)
			part()
		}()
	}
	for tick, done := 0, false; !done; tick++ {
		time.Sleep(100 * ms)
		r.observe(tick, len(faults) == 0)
		r.do(func() { done = busy.Load() == 0 && r.finished() })
	}
}

func (r *run) sendJobs() {
	for _, j := range slices.SortedStableFunc(slices.Values(r.jobs), func(a, b *job) int { return cmp.Compare(a.at, b.at) }) {
		time.Sleep(j.at - r.now())
		if j.overHTTP {
			r.callOverHTTP(j)
			continue
		}
		r.do(func() {
			if s := r.current[j.caller]; s != nil {
				s.call(j, nil)
			} else if j.caller != nil {
				r.unsent[j.caller] = append(r.unsent[j.caller], j)
			}
		})
	}
}

func (r *run) inject(faults []fault) {
	c := r.cluster
	for _, f := range faults {
		time.Sleep(f.after)
		r.checkCounters()
		o := &outage{f, span{r.now(), forever}, forever}
		r.do(func() { r.outages = append(r.outages, o) })
		switch {
		case f.script != nil:
			f.script()
		case f.kind == drain:
			<-c.Drain(f.replica)
			r.do(func() { o.to = r.now() })
			r.restart(f.replica)
		case f.kind == kill:
			c.Kill(f.replica)
			r.do(func() { o.to = r.now() + slack })
			time.Sleep(f.lasts)
			r.restart(f.replica)
		case f.kind == pause:
			c.Pause(f.replica)
			time.Sleep(f.lasts)
			c.Resume(f.replica)
		case f.kind == split:
			r.split(f)
			time.Sleep(f.lasts)
			c.Heal()
		}
		r.do(func() { o.to = min(o.to, r.now()+recovery) })
		c.Settle()
		r.do(func() { o.settled = r.now() })
	}
}

func (r *run) finished() bool {
	quiet := r.now() - r.lastEvent
	return r.now() > 10*time.Minute || quiet > stuckAfter || quiet > 600*ms && r.readersCaughtUp() &&
		!slices.ContainsFunc(r.programs, func(p *program) bool { return p.stalls.to+600*ms > r.now() }) &&
		!slices.ContainsFunc(r.calls, func(c *call) bool { return c.ended() == forever }) &&
		!slices.ContainsFunc(r.invocations, func(inv *invocation) bool { return inv.life.to == forever })
}

func (r *run) now() time.Duration { return time.Since(*r.start.Load()).Truncate(time.Microsecond) }

func (r *run) do(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *run) after(d time.Duration, f func()) {
	time.AfterFunc(d, func() {
		if !r.over.Load() {
			r.do(f)
		}
	})
}

// at calls f, with r.mu held, at the given time after the start of the plan.
func (r *run) at(when time.Duration, f func()) {
	go func() {
		<-r.started
		r.after(when-r.now(), f)
	}()
}

func (r *run) failf(rule, format string, args ...any) {
	r.findings[rule] = append(r.findings[rule], fmt.Sprintf(format, args...))
}

// during reports whether there was a fault of one of the kinds within a span.
func (r *run) during(when span, kinds ...faultKind) bool {
	return slices.ContainsFunc(r.outages, func(o *outage) bool { return slices.Contains(kinds, o.kind) && o.widen(slack).overlaps(when) })
}

// broken reports whether messages between replicas may have been lost or delayed.
func (r *run) broken(when span) bool { return r.during(when, kill, pause, split) }

// delayed reports whether messages of the sessions may have been late for a reason outside the routers.
func (r *run) delayed(when span, sessions ...*session) bool {
	return r.broken(when) || r.awaitsReplacement(when) || slices.ContainsFunc(sessions, func(s *session) bool { return s.stalls.overlaps(when.widen(slack)) })
}

// draining reports whether the replica of a session was in a drain.
func (r *run) draining(s *session, when span) bool {
	return slices.ContainsFunc(r.outages, func(o *outage) bool {
		return o.kind == drain && o.replica == s.at && o.widen(slack).overlaps(when)
	})
}
