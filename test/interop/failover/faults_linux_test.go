package failover

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const single, first, last, roundrobin, random = "single", "first", "last", "roundrobin", "random"

var (
	shared   = []string{first, last, roundrobin, random}
	policies = slices.Concat([]string{single}, shared)
)

const (
	// usualBound is the time within which calls have to be answered again.
	usualBound = 5 * time.Second
	// silenceBound applies where routers first wait 10 s for a silent callee.
	silenceBound = 12 * time.Second
	// keepAliveBound applies where only the keep-alive ends a session, after 60 to 90 s.
	keepAliveBound = 95 * time.Second
	// restartDelay is how long the replacement of a single callee takes to start.
	restartDelay = 500 * time.Millisecond
)

// fault is one run of a cluster.
type fault struct {
	// row names the fault in the table. Faults of the same row differ in their variant.
	row, variant string
	policies     []string
	// bounds has the policies whose bound is not usualBound.
	bounds map[string]time.Duration
	// play injects the fault, and calls world.mark at each moment from which a recovery is measured.
	play func(*world)
}

// frozenSingle takes too long for the gate's sample.
var frozenSingle = fault{
	row: "freeze", variant: "single", policies: []string{single}, play: freezeSingle,
	bounds: map[string]time.Duration{single: keepAliveBound},
}

var calleeFaults = []fault{
	{row: "crash", policies: policies, play: crash},
	{
		row: "freeze", variant: "shared", policies: shared, play: freezeShared,
		bounds: map[string]time.Duration{first: silenceBound, last: silenceBound},
	},
	{row: "lost host", policies: policies, play: loseHost, bounds: map[string]time.Duration{single: silenceBound}},
}

var routerFaults = []fault{
	{row: "killed router", policies: policies, play: killRouter},
	{row: "rolling restart", policies: policies, play: restartRouters},
	{row: "split", policies: policies, play: split},
}

// majorityFaults pause or kill two routers. The remaining one has the active callees, or none.
func majorityFaults() []fault {
	var all []fault
	for _, seconds := range []time.Duration{1, 4, 15} {
		for _, way := range []outage{{"paused", (*world).pause, (*world).resume}, {"killed", (*world).kill, (*world).start}} {
			for _, other := range []int{activeRouter, thirdRouter} {
				all = append(all, fault{
					row:      fmt.Sprintf("majority lost for %d s", seconds),
					variant:  fmt.Sprintf("routers %d and %d %s", min(other, spareRouter), max(other, spareRouter), way.name),
					policies: policies,
					play:     func(w *world) { loseMajority(w, way, seconds*time.Second, spareRouter, other) },
				})
			}
		}
	}
	return all
}

func crash(w *world) {
	for _, p := range w.active {
		must.Succeed(w.t, p.Signal(syscall.SIGKILL))
		p.gone = true
	}
	w.mark()
	replaceSingles(w)
}

// freezeShared thaws the callees in the end, so they have to keep their registrations.
func freezeShared(w *world) {
	signalActive(w, syscall.SIGSTOP)
	w.awaitRecovery()
	signalActive(w, syscall.SIGCONT)
}

// freezeSingle restarts each replacement that is refused, as a supervisor does, because a frozen callee keeps its single procedure.
func freezeSingle(w *world) {
	signalActive(w, syscall.SIGSTOP)
	replaceSingles(w)
	for end := time.Now().Add(keepAliveBound); time.Now().Before(end); {
		time.Sleep(2 * restartDelay)
		for _, c := range w.cells {
			if c.active.outcome().Error == wamp.ErrProcedureAlreadyExists {
				c.active = w.startCallee(w.spare[c.library.name], c)
			}
		}
	}
}

func signalActive(w *world, s syscall.Signal) {
	for _, p := range w.active {
		must.Succeed(w.t, p.Signal(s))
	}
	w.mark()
}

func loseHost(w *world) {
	for _, p := range w.active {
		p.host.SetLine(lab.Rule{Drop: true})
		p.gone = true
	}
	w.mark()
	replaceSingles(w)
}

// replaceSingles starts a callee for each single procedure on the spare host. It asks once in each session.
func replaceSingles(w *world) {
	time.Sleep(restartDelay)
	for _, c := range w.cells {
		if c.policy == single {
			c.active = w.startCallee(w.spare[c.library.name], c)
		}
	}
}

func killRouter(w *world) {
	w.kill(activeRouter)
	w.mark()
}

// restartRouters stops each router as soon as the previous one is back.
func restartRouters(w *world) {
	ctx, cancel := context.WithTimeout(w.t.Context(), 2*patience)
	defer cancel()
	for i, r := range w.Replicas {
		w.mark()
		must.Succeed(w.t, r.Terminate())
		w.start(i)
		must.Succeed(w.t, w.AwaitAgreement(ctx, w.Replicas...))
	}
}

// split cuts the router of the active callees off from the other routers. Its clients still reach it.
func split(w *world) {
	for _, other := range []int{spareRouter, thirdRouter} {
		w.Switch.Set(activeRouter, other, lab.Rule{Drop: true})
		w.Switch.Set(other, activeRouter, lab.Rule{Drop: true})
	}
	w.mark()
	w.awaitRecovery()
	w.Heal()
	w.mark()
}

// outage is a way to lose a router and get it back.
type outage struct {
	name       string
	begin, end func(w *world, router int)
}

func loseMajority(w *world, way outage, d time.Duration, lost ...int) {
	for _, router := range lost {
		way.begin(w, router)
	}
	time.Sleep(d)
	for _, router := range lost {
		way.end(w, router)
	}
	w.mark()
}

func (w *world) kill(router int) { must.Succeed(w.t, w.Replicas[router].Kill()) }

func (w *world) start(router int) { must.Succeed(w.t, w.Replicas[router].Start()) }

func (w *world) pause(router int) {
	w.paused[router].Store(true)
	must.Succeed(w.t, w.Replicas[router].Pause())
}

func (w *world) resume(router int) {
	must.Succeed(w.t, w.Replicas[router].Resume())
	w.paused[router].Store(false)
}
