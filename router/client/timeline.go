package client

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// This file gives each change of Service.Active its place among the events. An event belongs to the period in which it has
// arrived. A period begins when the events of the earlier ones are handled, so that a handler reads the value of its event's
// arrival. The events of an undecided period wait for the election.

// maxChangeDelay is how long a change waits for earlier events. A hung handler must not stop those of all other topics.
const maxChangeDelay = 20 * time.Second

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
}

// timeline holds the periods of a Service.
type timeline struct {
	active atomic.Bool
	// latest is the period of a new event. delayed is true while a change waits for earlier events.
	latest  atomic.Pointer[period]
	delayed atomic.Bool

	mu      sync.Mutex
	periods []*period
	// changed is closed and replaced at each change.
	changed chan struct{}
	// waitingHandlers counts the calls of WaitActive that an event's handler may have made. An activation cannot wait for those.
	waitingHandlers int
	timer           *time.Timer
	stopping        bool
}

func newTimeline() *timeline {
	first := &period{}
	first.begun.Store(true)
	t := &timeline{periods: []*period{first}, changed: make(chan struct{})}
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
	t.delayed.Store(len(t.periods) > 1) // before the counts are read, or finishEvent could miss the change
	hurries := t.latest.Load().role == roleActive && t.waitingHandlers > 0
	for len(t.periods) > 1 && (hurries || t.periods[0].open.Load() == 0) {
		t.endPeriod()
	}
	first := t.periods[0]
	t.active.Store(first.role == roleActive)
	first.begun.Store(first.role != roleUndecided)
	t.delayed.Store(len(t.periods) > 1)
	switch {
	case first.role == roleUndecided:
		t.cancelTimer()
	case len(t.periods) > 1 && t.timer == nil:
		t.timer = time.AfterFunc(maxChangeDelay, t.giveUp)
	}
	close(t.changed)
	t.changed = make(chan struct{})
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
		for t.latest.Load().role == roleActive && len(t.periods) > 1 {
			t.endPeriod()
		}
	})
}

// beginWaitForActivation keeps an event's handler that calls WaitActive from waiting for itself. Call end after the wait.
func (t *timeline) beginWaitForActivation() (end func()) {
	handlers := 0
	t.update(func() {
		if first := t.periods[0]; first.begun.Load() && first.open.Load() > 0 {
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
	return len(t.periods) > 1 && t.periods[0].begun.Load() && t.waitingHandlers == 0
}

// waitWhile waits while earlier events cause a delay. After timeout, it forces the latest change to take effect.
func (t *timeline) waitWhile(delayed func() bool, timeout time.Duration) {
	defer time.AfterFunc(timeout, t.giveUp).Stop()
	for changed := t.nextChange(); delayed(); changed = t.nextChange() {
		<-changed
	}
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

func (t *timeline) finishEvent(p *period) {
	if p.open.Add(-1) == 0 && t.delayed.Load() {
		t.update(func() {})
	}
}

func (t *timeline) giveUp() {
	t.update(func() {
		if len(t.periods) > 1 {
			slog.Warn("Service.Active changes before the handlers of earlier events have finished")
		}
		for len(t.periods) > 1 {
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
