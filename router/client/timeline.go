package client

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// This file gives each change of Service.Active its place among the events. An event belongs to the period in which it has
// arrived. A period begins when the events of the earlier ones are handled, so that a handler reads the value of its event's
// arrival. The events of an undecided period wait for the election.

// maxStall is how long a change waits while no earlier event ends. A hung handler must not stop those of all other topics.
const maxStall = 20 * time.Second

var errLateEvents = errors.New("events that have arrived while the instance was active are handled as a standby")

// role is the result of the election for this instance.
type role uint8

const (
	roleStandby role = iota
	roleActive
	roleUndecided
)

type period struct {
	// role is guarded by timeline.mu.
	role role
	// begun is true while the period's events may be handled. open counts those that are not handled yet.
	begun atomic.Bool
	open  atomic.Int64
	// wasActive is true once the period has had roleActive, until a late event of it is reported.
	wasActive atomic.Bool
}

// timeline holds the periods of a Service.
type timeline struct {
	active atomic.Bool
	// latest is the period of a new event. delayed is true while a change waits for earlier events.
	latest  atomic.Pointer[period]
	delayed atomic.Bool
	// isRead is true once the program has read Service.Active.
	isRead atomic.Bool
	// late is the latest active period whose events were handled as a standby, or nil.
	late   atomic.Pointer[period]
	losses *stopLosses

	mu      sync.Mutex
	periods []*period
	// changed is closed and replaced at each change.
	changed chan struct{}
	// waitingHandlers counts the waits for an activation that an event's handler may have begun. The activation cannot wait for those.
	waitingHandlers int
	timer           *time.Timer
	stopping        bool
}

func newTimeline(losses *stopLosses) *timeline {
	first := &period{}
	first.begun.Store(true)
	t := &timeline{periods: []*period{first}, losses: losses, changed: make(chan struct{})}
	t.latest.Store(first)
	return t
}

// nextChange returns a channel that is closed at the next change.
func (t *timeline) nextChange() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.changed
}

// update calls change with t.mu held, and then begins the periods that are due.
func (t *timeline) update(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
	t.delayed.Store(t.hasChange()) // before the counts are read, or finishEvent could miss the change
	hurries := t.latest.Load().role == roleActive && t.waitingHandlers > 0
	for len(t.periods) > 1 && (t.periods[0].open.Load() == 0 || (hurries && t.hasChange())) {
		t.endPeriod()
	}
	present := t.periods[0].role
	t.active.Store(present == roleActive)
	for _, p := range t.periods {
		if p.role != present {
			break
		}
		if present == roleActive {
			p.wasActive.Store(true)
		}
		p.begun.Store(present != roleUndecided)
	}
	t.delayed.Store(t.hasChange())
	switch {
	case !t.hasChange(), present == roleUndecided, t.latest.Load().role == roleUndecided: // no event waits for a handler
		t.cancelTimer()
	case t.timer == nil:
		t.timer = time.AfterFunc(maxStall, t.giveUp)
	}
	close(t.changed)
	t.changed = make(chan struct{})
}

// hasChange reports whether the periods differ in their roles. t.mu must be held.
func (t *timeline) hasChange() bool {
	latest := t.latest.Load()
	return slices.ContainsFunc(t.periods, func(p *period) bool { return p.role != latest.role })
}

// change sets the role for the events that arrive from now on, and for those that wait for the election.
func (t *timeline) change(to role) { t.update(func() { t.setLatest(to) }) }

func (t *timeline) setLatest(to role) {
	if t.stopping && to == roleUndecided {
		to = roleStandby
	}
	for _, p := range t.periods {
		if p.role == roleUndecided {
			p.role = to
		}
	}
	if t.latest.Load().role != to {
		next := &period{role: to}
		t.periods = append(t.periods, next)
		t.latest.Store(next)
	}
}

// interrupt makes the instance inactive at once. The events that have arrived while it was active wait for the next change.
func (t *timeline) interrupt() {
	t.update(func() {
		for _, p := range t.periods {
			if p.role == roleActive {
				p.role = roleUndecided
				p.begun.Store(false)
			}
		}
		if t.stopping {
			t.setLatest(roleStandby)
		}
	})
}

// stopWaiting lets the events of a stopping service be handled without an election.
func (t *timeline) stopWaiting() {
	t.update(func() {
		t.stopping = true
		t.setLatest(t.latest.Load().role)
	})
}

// hurry applies a delayed activation at once, because the active instance's other work begins.
func (t *timeline) hurry() {
	if !t.delayed.Load() {
		return
	}
	t.update(func() {
		for t.latest.Load().role == roleActive && t.hasChange() {
			t.endPeriod()
		}
	})
}

// beginWaitForActivation keeps an event's handler that needs an active instance from waiting for itself. Call end after the wait.
func (t *timeline) beginWaitForActivation() (end func()) {
	handlers := 0
	t.update(func() {
		if t.periods[0].begun.Load() && t.periods[0].open.Load() > 0 {
			handlers = 1
		}
		t.waitingHandlers += handlers
	})
	return func() { t.update(func() { t.waitingHandlers -= handlers }) }
}

// delaysLoad reports whether the standby's events are still being handled. The predecessor's save includes them, so they must
// not change the loaded state.
func (t *timeline) delaysLoad() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hasChange() && t.periods[0].begun.Load() && t.waitingHandlers == 0
}

// hasBacklog reports whether events of the given role remain, apart from those whose handlers wait for an activation.
func (t *timeline) hasBacklog(of role) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	var open int64
	for _, p := range t.periods {
		if p.role == of {
			open += p.open.Load()
		}
	}
	return open > int64(t.waitingHandlers)
}

// addEvent returns the period of an event that has just arrived. finishEvent must follow.
func (t *timeline) addEvent() *period {
	p := t.latest.Load()
	p.open.Add(1)
	return p
}

// awaitBegin waits until the events of p may be handled, or ctx has ended.
func (t *timeline) awaitBegin(ctx context.Context, p *period) {
	for !p.begun.Load() && ctx.Err() == nil {
		changed := t.nextChange()
		if p.begun.Load() {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// beginEvent logs an event of p that the program may ignore, although no standby has taken it.
func (t *timeline) beginEvent(p *period) {
	if !t.active.Load() && t.isRead.Load() && p.wasActive.Swap(false) {
		t.late.Store(p)
		slog.Error(errLateEvents.Error())
	}
}

// noteRead records a read of Service.Active. Late events are lost only if they can have seen it false.
func (t *timeline) noteRead() {
	t.isRead.Store(true)
	if p := t.late.Load(); p != nil && p.open.Load() > 0 && !t.active.Load() {
		t.losses.record(errLateEvents)
	}
}

func (t *timeline) finishEvent(p *period) {
	isLast := p.open.Add(-1) == 0
	switch {
	case !t.delayed.Load():
	case isLast:
		t.update(t.cancelTimer)
	default:
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.timer != nil {
			t.timer.Reset(maxStall)
		}
	}
}

// giveUp makes the latest change take effect.
func (t *timeline) giveUp() {
	t.update(func() {
		if t.hasChange() {
			slog.Warn("Service.Active changes before the handlers of earlier events have finished")
		}
		for t.hasChange() {
			t.endPeriod()
		}
	})
}

func (t *timeline) endPeriod() {
	t.periods[0].begun.Store(true)
	t.periods = t.periods[1:]
	t.cancelTimer()
}

func (t *timeline) cancelTimer() {
	if t.timer != nil {
		t.timer.Stop()
		t.timer = nil
	}
}
