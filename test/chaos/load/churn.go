package load

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

var policies = []string{"single", "roundrobin", "random", "first", "last"}

const (
	// generation is how long a set of procedures is used before new ones replace it. The time to check a history grows fast with its
	// length.
	generation = 1500 * time.Millisecond
	// churnClients is the minimum number of clients.
	churnClients = 9
	// least and most are the bounds of the time between two operations of a client.
	least, most = 20 * time.Millisecond, 100 * time.Millisecond
	// churnPatience is how long the end of a generation waits for answers. Later operations count as unanswered, which is valid for any
	// outcome.
	churnPatience = 3 * time.Second
)

// Churn is a set of clients that randomly register, call and unregister a few procedures of every policy.
type Churn struct {
	w       *World
	leave   context.CancelFunc
	clients []*churner

	// turn is a lock that is held while a generation runs, and from Pause to Resume.
	turn  chan struct{}
	quiet atomic.Bool // true from Pause to Resume
	stop  context.CancelFunc
	done  chan struct{}

	mu        sync.Mutex
	end       context.CancelFunc // ends the running generation
	histories []History
	made      int // number of generations so far
}

// History holds the operations on the procedures of one generation.
type History struct {
	Ops []history.Op
	// Sides maps each replica to its side, if the cluster was split during the whole generation.
	Sides map[string]string
}

// StartChurn connects the clients of a new Churn and starts their random operations.
func (w *World) StartChurn() *Churn {
	running, leave := context.WithCancel(context.Background())
	c := &Churn{w: w, leave: leave, turn: make(chan struct{}, 1), done: make(chan struct{}), end: func() {}}
	for i := range max(churnClients, 2*len(w.Routers)) {
		u := &churner{w: w, number: w.newClient()}
		u.random = rand.New(rand.NewPCG(w.Seed, uint64(u.number)))
		c.clients = append(c.clients, u)
		w.run(running, client.Config{
			Routers: w.from(i, uint64(u.number)), Seed: w.Seed + uint64(u.number),
			Handler: func() client.Handler { return &churnSession{} },
			Joined:  func(s *client.Session) { u.session.Store(s) },
			Ended:   func(s *client.Session, _ bool) { s.Handler.(*churnSession).close(u, s) },
		})
	}
	var ctx context.Context
	ctx, c.stop = context.WithCancel(running)
	go c.run(ctx)
	return c
}

func (c *Churn) run(ctx context.Context) {
	defer close(c.done)
	for ctx.Err() == nil {
		select {
		case c.turn <- struct{}{}:
		case <-ctx.Done():
			return
		}
		if !c.quiet.Load() {
			c.generation(ctx, nil)
		}
		<-c.turn
		if c.quiet.Load() { // Give Pause time to acquire the lock c.turn.
			time.Sleep(time.Millisecond)
		}
	}
}

// Pause ends the current generation, and starts no other until Resume. It returns once all clients that can still get answers have
// unregistered.
func (c *Churn) Pause() {
	c.quiet.Store(true)
	c.mu.Lock()
	c.end()
	c.mu.Unlock()
	c.turn <- struct{}{}
}

// Resume lets generations run again.
func (c *Churn) Resume() {
	c.quiet.Store(false)
	<-c.turn
}

// Split runs one generation while the cluster is split. sides maps each replica to its side. Call Split between Pause and Resume.
func (c *Churn) Split(ctx context.Context, sides map[string]string) { c.generation(ctx, sides) }

// Stop ends the last generation.
func (c *Churn) Stop() {
	c.stop()
	<-c.done
}

// Leave disconnects all clients.
func (c *Churn) Leave() {
	c.Stop()
	c.leave()
}

// Histories returns the histories of all generations that have ended.
func (c *Churn) Histories() []History {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.histories)
}

func (c *Churn) generation(ctx context.Context, sides map[string]string) {
	ctx, cancel := context.WithTimeout(ctx, generation)
	defer cancel()
	c.mu.Lock()
	c.end = cancel
	c.mu.Unlock()
	c.made++
	g := &procedureSet{w: c.w}
	for _, policy := range policies {
		g.procedures = append(g.procedures, fmt.Sprintf("chaos.churn.g%d.%s", c.made, policy))
	}
	var all sync.WaitGroup
	for _, u := range c.clients {
		all.Go(func() { u.work(ctx, g) })
	}
	all.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.histories = append(c.histories, History{Ops: g.close(), Sides: sides})
}

// procedureSet holds the procedures of one generation, and the history of their operations.
type procedureSet struct {
	w          *World
	procedures []string

	mu      sync.Mutex
	records []*record
	closed  bool
}

// record is an operation that may not have ended.
type record struct {
	procedureSet *procedureSet
	op           history.Op
}

func (g *procedureSet) begin(op history.Op) *record {
	g.mu.Lock()
	defer g.mu.Unlock()
	op.Realm, op.End = Realm, history.Never
	r := &record{procedureSet: g, op: op}
	if !g.closed {
		g.records = append(g.records, r)
	}
	return r
}

// end records the outcome of an operation. An operation that was lost with its connection gets no end time.
func (r *record) end(a *client.Answer) {
	if a.Lost != nil {
		return
	}
	r.procedureSet.mu.Lock()
	defer r.procedureSet.mu.Unlock()
	if r.procedureSet.closed {
		return
	}
	r.op.End, r.op.Error = r.procedureSet.w.now(), a.Error
	if n, ok := client.Number(a.Arguments, 0); ok && r.op.Kind == history.Call {
		r.op.Callee = int64(n)
	}
}

func (g *procedureSet) close() (ops []history.Op) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = true
	for _, r := range g.records {
		ops = append(ops, r.op)
	}
	return ops
}

// churner is one client of a Churn.
type churner struct {
	w       *World
	number  int
	random  *rand.Rand
	session atomic.Pointer[client.Session]
}
