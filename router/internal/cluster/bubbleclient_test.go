package cluster

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// bubbleRouter is a fake of the router that hosts a node. It tracks the connected callees and their unanswered calls.
type bubbleRouter struct {
	silentHost
	over chan struct{}  // closed when the replica ends, which also ends its clients
	open sync.WaitGroup // counts the open calls of local clients

	mu      sync.Mutex
	once    sync.Once
	closing bool
	clients []*bubbleCallee
	pending map[*bubbleDelivery]struct{}
}

type bubbleDelivery struct {
	callee calls.Callee
	caller calls.Caller
}

func newBubbleRouter() *bubbleRouter {
	return &bubbleRouter{over: make(chan struct{}), pending: map[*bubbleDelivery]struct{}{}}
}

func (r *bubbleRouter) end() { r.once.Do(func() { close(r.over) }) }

func (r *bubbleRouter) ended() bool {
	select {
	case <-r.over:
		return true
	default:
		return false
	}
}

// enter counts a new call of a local client. It returns false if the replica is about to leave.
func (r *bubbleRouter) enter() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.closing {
		r.open.Add(1)
	}
	return !r.closing
}

func (r *bubbleRouter) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closing = true
}

func (r *bubbleRouter) serving() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.closing && !r.ended()
}

func (r *bubbleRouter) add(c *bubbleCallee) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.clients = append(r.clients, c)
}

func (r *bubbleRouter) callees() []*bubbleCallee {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]*bubbleCallee(nil), r.clients...)
}

func (r *bubbleRouter) busy() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.pending) > 0
}

// Pending implements Host.
func (r *bubbleRouter) Pending(f func(calls.Callee, calls.Caller)) {
	r.mu.Lock()
	var open []bubbleDelivery
	for d := range r.pending {
		open = append(open, *d)
	}
	r.mu.Unlock()
	for _, d := range open {
		f(d.callee, d.caller)
	}
}

// bubbleCallee is a callee that answers every call with its session ID, after a short delay.
type bubbleCallee struct {
	plainCallee
	router  *bubbleRouter
	session wamp.ID
	mu      sync.Mutex
	closed  bool
}

func (c *bubbleCallee) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
}

func (c *bubbleCallee) Deliver(d *calls.Delivery) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.router.ended() {
		return calls.ErrGone
	}
	open := &bubbleDelivery{c, d.Caller}
	c.router.mu.Lock()
	c.router.pending[open] = struct{}{}
	c.router.mu.Unlock()
	// The delay is never zero: in a synctest bubble, a timer without a delay runs on the runtime's stack, where Go
	// 1.26's race detector may crash.
	time.AfterFunc(time.Duration(1+c.session%8)*500*time.Microsecond, func() {
		if c.router.ended() {
			return
		}
		payload, _ := wamp.NewPayload(wamp.MessagePack, []any{strconv.Itoa(int(c.session))}, nil)
		open.caller.Answer(&calls.Answer{Payload: payload})
		c.router.mu.Lock()
		delete(c.router.pending, open)
		c.router.mu.Unlock()
	})
	return nil
}

func (c *bubbleCallee) WaitRoom(context.Context) error { return nil }

// bubbleCall records a call and its outcome.
type bubbleCall struct {
	freeCaller
	uri        string
	at         *bubbleNode
	startEpoch int
	faultFree  bool

	mu      sync.Mutex
	answers int
	answer  string // the callee's session, or the URI of an error
	failed  bool
	done    chan struct{}
}

// call makes a call from a replica.
func (l *bubbleLoad) call(n *bubbleNode, uri string) *bubbleCall {
	c := &bubbleCall{uri: uri, at: n, done: make(chan struct{})}
	l.mu.Lock()
	c.startEpoch, c.faultFree = l.faultEpoch, !l.duringFault
	l.calls = append(l.calls, c)
	l.done.Calls++
	l.mu.Unlock()
	call := &calls.Call{URI: uri, Caller: c}
	for {
		w := n.Realm(bubbleRealm).Call(call)
		if w == nil {
			return c
		}
		ctx, cancel := context.WithTimeout(context.Background(), calls.RouteWait)
		go func() { // Stop the wait when the caller's replica ends, as a real client would.
			select {
			case <-n.router.over:
				cancel()
			case <-ctx.Done():
			}
		}()
		_ = w.WaitRoom(ctx)
		cancel()
		if n.router.ended() {
			return c
		}
	}
}

// Answer implements Caller, as do Open, Sent and Room.
func (c *bubbleCall) Answer(a *calls.Answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.answers++; c.answers > 1 {
		return
	}
	if c.answer = a.Error; a.Error != "" {
		c.failed = true
	} else if args, _, err := a.Payload.Decode(); err == nil && len(args) > 0 {
		c.answer, _ = args[0].(string)
	}
	close(c.done)
}

func (c *bubbleCall) Open() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.answers == 0
}

func (c *bubbleCall) Sent(uint64) {}

func (c *bubbleCall) Room() calls.Waiter { return nil }

// wait returns the answer, or false if the caller's replica ended or the wait timed out. The final check reports unanswered calls.
func (c *bubbleCall) wait() (string, bool) {
	select {
	case <-c.done:
	case <-c.at.router.over:
	case <-time.After(calls.RouteWait + 5*time.Second):
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.answer, c.answers > 0
}

// duringFault reports whether a fault was active, began or ended during the call.
func (c *bubbleCall) duringFault(l *bubbleLoad) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !c.faultFree || l.duringFault || l.faultEpoch != c.startEpoch
}

func (*bubbleCallee) Load(wamp.ID) (open, limit int) { return 0, 0 }
