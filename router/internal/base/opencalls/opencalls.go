// Package opencalls bounds the calls that a router has open at an authenticator or an authorizer.
//
// Calls that queue inside the procedure use up their time there. When thousands of clients come at once, it then works
// only on calls that have timed out, and admits no client. So further calls wait in the router, where waiting costs no
// part of their time, and where a call is dropped when its client has gone.
//
// No fixed bound fits both a procedure that answers one call after the other and one that runs hundreds of slow calls
// at once. The bound therefore follows the answers, like the congestion window of TCP: it grows by one with a prompt
// answer, and shrinks by one with a call that comes near its timeout.
package opencalls

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/fair"
)

const (
	initialLimit = 16
	minLimit     = 2
	maxLimit     = 4096
	// spare is how many calls beyond the limit are left to groups without any, so that one group cannot block the others.
	spare = 4
	// prompt is the time within which an answer raises the limit. The limit doubles before the next answers show
	// the effect, so answers can take twice as long.
	prompt = time.Second
	// late is the time from which on a call lowers the limit.
	late = 3 * time.Second
	// checkEvery is how often a waiting call checks whether it is still wanted.
	checkEvery = time.Second
	// forgetAfter is how long the limit of a procedure without calls is kept.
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
	// Group names the calls that keep their order. Groups take turns.
	Group string
	// Patience is how long the call waits while the procedure gives no answer at all.
	Patience time.Duration
	// BeforeWait is called if the call has to wait. It may be nil.
	BeforeWait func()
	// Unwanted is checked during a wait and at its end. It may be nil.
	Unwanted func() bool
}

// Limits has the limits of all procedures. The zero value is ready to use. It is safe for concurrent use.
type Limits struct {
	mu     sync.Mutex
	byName map[name]*procedure
}

type name struct{ realm, procedure string }

// procedure is guarded by Limits.mu.
type procedure struct {
	limit, open int
	// waiting is empty unless open has reached limit. It includes calls that have given up.
	waiting fair.Queues[*waiter]
	// byGroup counts the open and waiting calls. It has no zero.
	byGroup map[string]int
	// fastest is the shortest time of an answer since the procedure was last idle, or 0.
	fastest    time.Duration
	lastAnswer time.Time
	lastEnd    time.Time
}

type waiter struct {
	admitted chan struct{}
	gaveUp   bool
}

// Begin waits until a call may be made. Unless it returns an error, end must be called when the call is over, with
// whether the procedure has answered.
func (l *Limits) Begin(ctx context.Context, c Call) (end func(answered bool), err error) {
	p, w := l.enter(&c)
	if w != nil {
		if err := l.wait(ctx, &c, p, w); err != nil {
			l.giveUp(&c, p, w)
			return nil, err
		}
	}
	began := time.Now()
	return func(answered bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		p.adapt(time.Since(began), answered)
		p.open--
		p.leave(c.Group)
	}, nil
}

// enter counts a call as open, or else queues it and returns its waiter.
func (l *Limits) enter(c *Call) (*procedure, *waiter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.find(name{c.Realm, c.Procedure})
	p.byGroup[c.Group]++
	if p.open < p.limit || p.byGroup[c.Group] == 1 && p.open < p.limit+spare {
		p.open++
		return p, nil
	}
	w := &waiter{admitted: make(chan struct{})}
	p.waiting.Push(c.Group, w)
	return p, w
}

// find returns a procedure. A new one replaces those that are no longer used.
func (l *Limits) find(n name) *procedure {
	if p := l.byName[n]; p != nil {
		return p
	}
	if l.byName == nil {
		l.byName = map[name]*procedure{}
	}
	maps.DeleteFunc(l.byName, func(_ name, p *procedure) bool {
		return len(p.byGroup) == 0 && time.Since(p.lastEnd) > forgetAfter
	})
	p := &procedure{limit: initialLimit, byGroup: map[string]int{}}
	l.byName[n] = p
	return p
}

func (l *Limits) wait(ctx context.Context, c *Call, p *procedure, w *waiter) error {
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
		case <-w.admitted:
			admitted = true
		case <-check.C:
		}
		if c.Unwanted != nil && c.Unwanted() {
			return ErrUnwanted
		}
		if time.Since(arrived) >= c.Patience && l.silence(p) >= c.Patience {
			return ErrSilent
		}
	}
	return nil
}

func (l *Limits) silence(p *procedure) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(p.lastAnswer)
}

// giveUp removes a call that waits, or that was admitted and is not made.
func (l *Limits) giveUp(c *Call, p *procedure, w *waiter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	select {
	case <-w.admitted:
		p.open--
	default:
		w.gaveUp = true
	}
	p.leave(c.Group)
}

// adapt changes the limit for a call that has ended and still counts as open.
func (p *procedure) adapt(took time.Duration, answered bool) {
	if answered {
		p.lastAnswer = time.Now()
		if p.fastest == 0 || took < p.fastest {
			p.fastest = max(took, 1)
		}
	}
	switch {
	case answered && took < max(prompt, p.fastest+p.fastest/8): // a procedure can be slow without having a queue
		if p.limit < initialLimit || 2*p.open >= p.limit {
			p.limit = min(p.limit+1, maxLimit)
		}
	case took >= late:
		p.limit = max(p.limit-1, minLimit)
	}
}

// leave removes a call from its group, and admits waiting calls.
func (p *procedure) leave(group string) {
	p.byGroup[group]--
	if p.byGroup[group] == 0 {
		delete(p.byGroup, group)
	}
	for p.open < p.limit && !p.waiting.Empty() {
		if w, _ := p.waiting.Pop(); !w.gaveUp {
			p.open++
			close(w.admitted)
		}
	}
	p.lastEnd = time.Now()
	if len(p.byGroup) == 0 { // the next burst may meet fewer callees
		p.limit = min(p.limit, initialLimit)
		p.fastest = 0
	}
}
