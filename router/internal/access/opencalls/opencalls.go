// Package opencalls bounds the calls that a router has open at an authenticator or an authorizer.
//
// Calls that queue inside the procedure use up their timeout there. When thousands of clients arrive at once, the procedure
// then works only on calls that have timed out, and admits no client. So excess calls wait in the router, where their
// timeout does not run, and where a call is dropped when its client disconnects.
//
// The limit applies only to calls that may still be queued inside the procedure. A procedure starts calls in the order of
// their arrival, so an answer shows that all earlier calls have started. These earlier calls are overtaken: they may hang or
// be refused late, but they no longer count against the limit. The other open calls are the backlog. Each answer to a call
// of the backlog measures how fast the procedure starts calls, and adjusts the limit (window.go).
//
// The calls of all routers add up in the procedure's queue, and no router sees the others' calls. So each router keeps to its share
// of that queue. What it has learned while it was the only caller does not outlast that burst.
//
// If all calls that the limit allows hang, there is no answer to measure. The router then makes single calls beyond the
// limit, called probes. It also remembers the clients or requests (Call.Subject) that got no answer, and sends the calls for
// others first (queue.go). Retries are never used as probes, so retrying clients cannot keep a procedure overloaded.
//
// A procedure with a cache before its queue does not begin its calls in order. The router notices that only when calls
// time out, and then bounds the calls of the clients that try again (retrylimiter.go).
package opencalls

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"
)

const (
	// checkEvery is how often a waiting call checks whether it is still wanted.
	checkEvery = time.Second
	// measurementTTL is how long the latency measurements of an authenticator or authorizer stay valid without new evidence.
	measurementTTL = time.Minute
)

var (
	// ErrNotAnswering is returned for a call that was not made because the procedure is not answering earlier calls.
	ErrNotAnswering = errors.New("earlier calls get no answer")
	// ErrAbandoned is returned for a waiting call that was not made because its answer is no longer needed.
	ErrAbandoned = errors.New("the answer is no longer needed")
)

// Call describes a call that the router is about to make to an authenticator or authorizer.
type Call struct {
	Realm, Procedure string
	// Group names the queue in which the call waits. The queues are served round-robin.
	Group string
	// Subject identifies the client or request that the procedure is to decide on. It is the same when a client retries.
	Subject string
	// Proof is a credential that tells apart clients with the same Subject, when the router recognizes retries. It is used
	// only while another call for that subject is open or waiting, because a single client may present a new credential with
	// each attempt.
	Proof string
	// SilenceTimeout is how long the call waits while the procedure answers no call at all. Begin then returns ErrNotAnswering.
	SilenceTimeout time.Duration
	// BeforeWait is called if the call has to wait. It may be nil.
	BeforeWait func()
	// IsAbandoned reports whether the answer is no longer needed. It is checked during a wait and at its end, and may be nil.
	IsAbandoned func() bool
}

// Limits keeps an adaptive limit of open calls for each procedure. The zero value is ready to use. It is safe for concurrent
// use.
type Limits struct {
	// Routers returns the number of routers in the cluster, including this one. If it is nil, the router is alone.
	Routers func() int

	// mu is taken before the lock of a procedure.
	mu     sync.Mutex
	byName map[procedureKey]*procedure
}

type procedureKey struct{ realm, procedure string }

// Begin waits until a call may be made. Unless it returns an error, end must be called when the call is over, with
// whether the procedure has answered.
func (l *Limits) Begin(ctx context.Context, c Call) (end func(answered bool), err error) {
	r := newRequest(&c)
	p, admitted := l.enter(procedureKey{c.Realm, c.Procedure}, r)
	if !admitted {
		err := wait(ctx, &c, p, r)
		if err != nil {
			p.giveUp(r)
			return nil, err
		}
	}
	return func(answered bool) { p.end(r, answered, errors.Is(ctx.Err(), context.Canceled)) }, nil
}

// enter admits or queues r at the procedure n, whose state it creates if needed. It reports whether the call may be made at
// once.
func (l *Limits) enter(n procedureKey, r *request) (*procedure, bool) {
	routers := 1
	if l.Routers != nil {
		routers = l.Routers()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.byName[n]
	if p == nil || p.isUnused() {
		if l.byName == nil {
			l.byName = map[procedureKey]*procedure{}
		}
		maps.DeleteFunc(l.byName, func(_ procedureKey, other *procedure) bool { return other.isUnused() })
		p = newProcedure(routers)
		l.byName[n] = p
	}
	return p, p.admitOrQueue(r, routers)
}

func wait(ctx context.Context, c *Call, p *procedure, r *request) error {
	if c.BeforeWait != nil {
		c.BeforeWait()
	}
	arrived := time.Now()
	check := time.NewTicker(checkEvery)
	defer check.Stop()
	for admitted := false; !admitted; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.admitted:
			admitted = true
		case <-check.C:
		}
		if c.IsAbandoned != nil && c.IsAbandoned() {
			return ErrAbandoned
		}
		if time.Since(arrived) >= c.SilenceTimeout && p.refuseIfSilent(r, c.SilenceTimeout) {
			return ErrNotAnswering
		}
	}
	return nil
}
