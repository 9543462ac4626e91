// Package opencalls bounds the calls that a router has open at an authenticator or an authorizer.
//
// Calls that queue inside the procedure use up their time there. When thousands of clients come at once, it then works
// only on calls that have timed out, and admits no client. So further calls wait in the router, where waiting costs no
// part of their time, and where a call is dropped when its client has gone.
//
// The bound applies only to calls that can be in such a queue. A procedure begins its calls in the order of their
// arrival, so an answer shows that all earlier calls have begun. These are overtaken: they may hang or be refused late,
// but they no longer count, and their end changes nothing. The other open calls are the backlog. Each answer to a call
// of the backlog measures how fast the procedure begins calls, and sets the limit of the backlog (window.go).
//
// A backlog of calls that all hang gives no measurement. While there is none, the router makes single calls beyond the
// limit, called probes. It also remembers the subjects that got no answer, and asks about all others first (queue.go).
// Those subjects are not probed, so clients that try again cannot keep a procedure overloaded with probes.
//
// A procedure with a cache before its queue does not begin its calls in order. The router notices that only when calls
// time out, and then bounds the calls of the clients that try again (hiddenqueue.go).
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
	// forgetAfter is how long measurements are used without being confirmed.
	forgetAfter = time.Minute
)

var (
	// ErrSilent is returned for a call that was not made because the procedure answers no earlier one.
	ErrSilent = errors.New("earlier calls get no answer")
	// ErrUnwanted is returned for a call that was not made because Call.Unwanted reported true.
	ErrUnwanted = errors.New("the answer is no longer needed")
)

// Call is a call that is about to be made.
type Call struct {
	Realm, Procedure string
	// Group names the calls that wait in one queue. Groups take turns.
	Group string
	// Subject is what the procedure is asked about. It is the same when a client tries again.
	Subject string
	// Proof distinguishes clients that share a subject. It is used only while another call about that subject is open or
	// waits, because a single client may bring a new proof for each attempt.
	Proof string
	// Patience is how long the call waits while the procedure gives no answer at all.
	Patience time.Duration
	// BeforeWait is called if the call has to wait. It may be nil.
	BeforeWait func()
	// Unwanted is checked during a wait and at its end. It may be nil.
	Unwanted func() bool
}

// Limits has the limits of all procedures. The zero value is ready to use. It is safe for concurrent use.
type Limits struct {
	// mu is taken before the lock of a procedure.
	mu     sync.Mutex
	byName map[name]*procedure
}

type name struct{ realm, procedure string }

// Begin waits until a call may be made. Unless it returns an error, end must be called when the call is over, with
// whether the procedure has answered.
func (l *Limits) Begin(ctx context.Context, c Call) (end func(answered bool), err error) {
	r := newRequest(&c)
	p, admitted := l.enter(name{c.Realm, c.Procedure}, r)
	if !admitted {
		err := wait(ctx, &c, p, r)
		if err != nil {
			p.giveUp(r)
			return nil, err
		}
	}
	return func(answered bool) { p.end(r, answered, errors.Is(ctx.Err(), context.Canceled)) }, nil
}

// enter passes a request to its procedure, and reports whether the call may be made at once.
func (l *Limits) enter(n name, r *request) (*procedure, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.byName[n]
	if p == nil || p.isUnused() {
		if l.byName == nil {
			l.byName = map[name]*procedure{}
		}
		maps.DeleteFunc(l.byName, func(_ name, other *procedure) bool { return other.isUnused() })
		p = newProcedure()
		l.byName[n] = p
	}
	return p, p.enter(r)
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
		if c.Unwanted != nil && c.Unwanted() {
			return ErrUnwanted
		}
		if time.Since(arrived) >= c.Patience && p.refuse(r, c.Patience) {
			return ErrSilent
		}
	}
	return nil
}
