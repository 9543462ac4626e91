package load

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

// registerAgain is how long a callee waits before it retries a refused registration.
const registerAgain = 50 * time.Millisecond

// callee is a client that serves the procedures of many lanes. It answers each call with the number of its
// registration.
type callee struct {
	w      *World
	number int
	lanes  []*lane
	ready  chan struct{}
	once   sync.Once

	service   bool
	dismissed atomic.Int64 // background calls that were not executed and must be repeated
}

// start connects the callee to replica i. ready is closed once the callee has registered for the first time.
func (c *callee) start(ctx context.Context, i int, ready chan struct{}) {
	c.ready = ready
	c.w.run(ctx, client.Config{
		Routers: c.w.from(i, uint64(c.number)), Seed: c.w.Seed + uint64(c.number),
		Handler: func() client.Handler { return newCalleeSession(c) },
		Joined:  func(s *client.Session) { s.Handler.(*calleeSession).open(s) },
		Ended:   func(s *client.Session, _ bool) { s.Handler.(*calleeSession).close(s) },
	})
}

// calleeSession is the state of a callee in one session.
type calleeSession struct {
	client.Silent
	callee *callee
	places map[int]int // maps a lane's id to its index in numbers and listed
	// numbers holds the number of each requested registration, or 0 before the request.
	numbers []atomic.Int64
	waiting atomic.Int64 // number of registrations that are not confirmed yet

	mu     sync.Mutex
	listed map[int]int64 // the number of each confirmed registration, by lane index
	closed bool
}

func newCalleeSession(c *callee) *calleeSession {
	d := &calleeSession{callee: c, places: map[int]int{}, numbers: make([]atomic.Int64, len(c.lanes)), listed: map[int]int64{}}
	for i, l := range c.lanes {
		d.places[l.id] = i
	}
	d.waiting.Store(int64(len(c.lanes)))
	return d
}

func (d *calleeSession) open(s *client.Session) {
	if d.callee.service {
		d.openService(s)
	} else {
		d.registerLanes(s)
	}
}

func (d *calleeSession) registerLanes(s *client.Session) {
	for i := range d.callee.lanes {
		d.register(s, i)
	}
}

func (d *calleeSession) register(s *client.Session, place int) {
	c, l := d.callee, d.callee.lanes[place]
	number := c.w.registrations.Add(1)
	d.numbers[place].Store(number)
	op := history.Op{Kind: history.Register, Client: c.number, Replica: s.Replica, Start: c.w.now(), Callee: number}
	s.Register(l.uri, "roundrobin", client.ReceiverFunc(func(a *client.Answer) {
		switch {
		case a.Lost != nil:
			return
		case a.Error != "":
			time.AfterFunc(registerAgain, func() { d.register(s, place) })
			return
		}
		op.End = c.w.now()
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.closed {
			return
		}
		d.listed[place] = number
		l.add(op)
		if d.waiting.Add(-1) == 0 {
			c.once.Do(func() { close(c.ready) })
		}
	}))
}

// close records the end of the session's registrations. They are known to have existed until the session's last read.
func (d *calleeSession) close(s *client.Session) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	heard := d.callee.w.at(s.Heard())
	for place, number := range d.listed {
		d.callee.lanes[place].add(history.Op{
			Kind: history.Unregister, Client: d.callee.number, Replica: s.Replica, Start: heard, End: history.Never, Callee: number,
		})
	}
}

// Invoked implements client.Handler.
func (d *calleeSession) Invoked(s *client.Session, invocation wamp.ID, arguments []byte) {
	id, ok := client.Number(arguments, 0)
	call, _ := client.Number(arguments, 1)
	if id == backendLane {
		serveBackend(s, invocation, time.Duration(call))
		return
	}
	place, known := d.places[int(id)]
	if !ok || !known {
		s.Fail(invocation, wamp.ErrInvalidArgument)
		return
	}
	d.callee.lanes[place].deliver(call)
	if d.callee.service {
		yieldAfterBackend(s, invocation, uint64(d.numbers[place].Load()))
		return
	}
	var result [16]byte
	s.Yield(invocation, client.AppendNumbers(result[:0], uint64(d.numbers[place].Load())))
}
