package load

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

// Realm is the realm that all clients of the load join.
const Realm = "chaos"

// Router is one replica to connect to.
type Router = client.Router

// World holds the shared state of a run: the routers, the clock, the numbers of registrations and clients, and which
// replicas have a fault.
type World struct {
	Routers []Router
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
	Seed    uint64
	Tally   Tally

	began         time.Time
	registrations atomic.Int64
	clients       atomic.Int64

	mu           sync.Mutex
	lanes        []*lane
	activeFaults []activeFault
	over         []history.Op // the faults that have ended
	// faultEnds holds when each replica's last fault ended, or history.Never while it lasts.
	faultEnds map[string]*atomic.Int64
	running   sync.WaitGroup
}

// activeFault is a period in which a replica may be unreachable.
type activeFault struct {
	about Trouble
	op    history.Op
	lanes []*lane // the lanes that the fault was reported to
}

// reportTo reports the fault to a lane whose caller is at the given replica, unless that replica is not affected.
func (t *activeFault) reportTo(l *lane, replica string) {
	if !slices.Contains(t.about.Except, replica) && !slices.Contains(t.lanes, l) {
		l.add(t.op)
		t.lanes = append(t.lanes, l)
	}
}

// NewWorld returns the shared state of a new run, whose clock starts now.
func NewWorld(routers []Router, dial func(ctx context.Context, network, address string) (net.Conn, error), seed uint64) *World {
	w := &World{Routers: routers, Dial: dial, Seed: seed, began: time.Now(), faultEnds: map[string]*atomic.Int64{}}
	for _, r := range routers {
		w.faultEnds[r.Name] = &atomic.Int64{}
	}
	return w
}

func (w *World) now() int64 { return int64(time.Since(w.began)) }

// at converts a time to nanoseconds since the run began.
func (w *World) at(t time.Time) int64 { return int64(t.Sub(w.began)) }

// At converts a time to the duration since the run began, which is the clock of all histories.
func (w *World) At(t time.Time) time.Duration { return t.Sub(w.began) }

// Now is the time since the run began.
func (w *World) Now() time.Duration { return time.Since(w.began) }

// Wait waits until all clients have disconnected. Their contexts must be canceled first.
func (w *World) Wait() { w.running.Wait() }

// from returns the routers in the order in which a client with the home router i tries them. The other routers are shuffled, so that the
// clients of a lost replica do not all move to the same one.
func (w *World) from(i int, seed uint64) []Router {
	i %= len(w.Routers)
	order := append(slices.Clone(w.Routers[i:]), w.Routers[:i]...)
	random := rand.New(rand.NewPCG(w.Seed, seed))
	random.Shuffle(len(order)-1, func(a, b int) { order[1+a], order[1+b] = order[1+b], order[1+a] })
	return order
}

// run keeps a client connected in the background until ctx ends.
func (w *World) run(ctx context.Context, cfg client.Config) {
	cfg.Dial, cfg.Realm = w.Dial, Realm
	w.running.Go(func() { client.Run(ctx, cfg) })
}

func (w *World) newClient() int { return int(w.clients.Add(1)) }

// Trouble describes a replica that may be unreachable.
type Trouble struct {
	Replica string
	// Except lists the replicas that can still reach Replica.
	Except []string
	// Well is true if Replica itself is healthy, and the fault is with the replicas that cannot reach it. The fault
	// then applies to other replicas' lanes, but not to histories or to the calls of Replica's own clients.
	Well bool
}

// Begin records that replicas may be unreachable from now until World.Well is called.
func (w *World) Begin(all ...Trouble) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, one := range all {
		t := activeFault{about: one, op: history.Op{Kind: history.Trouble, Replica: one.Replica, Start: w.now(), End: history.Never}}
		for _, l := range w.lanes {
			t.reportTo(l, l.caller.replica())
		}
		if !one.Well {
			w.faultEnds[one.Replica].Store(history.Never)
		}
		w.activeFaults = append(w.activeFaults, t)
	}
}

// noteMove reports the ongoing faults to a lane whose caller has moved to another replica. That happens during a split,
// when the minority sends its clients to the other side.
func (w *World) noteMove(l *lane, replica string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range w.activeFaults {
		w.activeFaults[i].reportTo(l, replica)
	}
}

// Well records that all faults have ended.
func (w *World) Well() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.now()
	for _, t := range w.activeFaults {
		t.op.End = now
		for _, l := range t.lanes {
			l.add(t.op)
		}
		if !t.about.Well {
			w.over = append(w.over, t.op)
			w.faultEnds[t.about.Replica].Store(now)
		}
	}
	w.activeFaults = nil
}

// Troubles returns the faults that have ended, as operations for a history.
func (w *World) Troubles() []history.Op {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.over)
}

// hadFault reports whether a replica had a fault at some time since start.
func (w *World) hadFault(replica string, start int64) bool {
	until := w.faultEnds[replica]
	return until != nil && until.Load() >= start && until.Load() > 0
}
