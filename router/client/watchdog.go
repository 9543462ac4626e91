package client

import (
	"sync/atomic"
	"time"
)

const (
	// watchdogInterval is the time between two checks for a handler that blocks the reader goroutine.
	watchdogInterval = time.Millisecond
	// A handler is considered blocked when blockedChecks consecutive checks find it still running. If the timer fires late,
	// which suggests a busy machine, blockedChecksIfLate checks are needed.
	blockedChecks, blockedChecksIfLate = 2, 5
	// checksBeforeOffload is how many consecutive checks must find the reader goroutine running handlers of one registration
	// (or callbacks of Client.Go). Those handlers then get their own goroutines, so that they can use several CPUs.
	checksBeforeOffload = 16
	// minOffloaded and maxOffloaded bound how many calls of a slow handler run in their own goroutines before the reader
	// goroutine tries running the handler itself again.
	minOffloaded = 1 << 10
	maxOffloaded = 1 << 20
)

// task is one run of application code: a procedure's handler, or the callback of Client.Go.
type task interface{ do() }

// slowHandlerWatchdog detects handlers and callbacks that block the goroutine that reads the connection. They run on that
// goroutine because most return at once, and starting a goroutine would cost more than running them. When a handler blocks,
// another goroutine takes over reading, and the next handlers of its group get their own goroutines.
type slowHandlerWatchdog struct {
	// sequence is incremented before and after each handler on the reader goroutine, so it is odd while one runs.
	sequence        atomic.Uint64
	group           atomic.Pointer[handlerGroup]
	armed           atomic.Bool // true while the timer is running
	timer           *time.Timer
	lastSequence    uint64 // the value of sequence at the last check
	lastCheck       time.Time
	sameCallChecks  int // consecutive checks that found the same handler call running
	sameGroupChecks int // consecutive checks that found a handler of the same group running
	lastGroup       *handlerGroup
	read            func() // takes over reading the connection
	// flush makes the connection's writer send the messages that were left for the reader goroutine to write.
	flush func()
}

// handlerGroup records whether related handlers have been slow and need their own goroutines. Each registration has one
// group, and each session has one for the callbacks of Client.Go.
type handlerGroup struct {
	offloadsLeft atomic.Int64 // how many more handler calls get their own goroutine
	// lastOffloaded is how many calls were given their own goroutines when the handlers were last found slow. It grows
	// fourfold while they stay slow.
	lastOffloaded atomic.Int64
}

// shouldOffload reports whether the group's next handler call gets its own goroutine, and if so decrements g.offloadsLeft.
func (g *handlerGroup) shouldOffload() bool {
	return g.offloadsLeft.Load() > 0 && g.offloadsLeft.Add(-1) >= 0
}

func (g *handlerGroup) startOffloading() {
	n := min(max(4*g.lastOffloaded.Load(), minOffloaded), maxOffloaded)
	g.lastOffloaded.Store(n)
	g.offloadsLeft.Store(n)
}

func newSlowHandlerWatchdog(read, flush func()) *slowHandlerWatchdog {
	g := &slowHandlerWatchdog{read: read, flush: flush}
	g.timer = time.AfterFunc(time.Hour, g.check)
	g.timer.Stop()
	return g
}

// busy reports whether a handler or callback is running on the reader goroutine.
func (w *slowHandlerWatchdog) busy() bool { return w.sequence.Load()&1 == 1 }

// run runs t on the calling goroutine, which must be the connection's reader. It returns false if t was so slow that another
// goroutine has taken over reading.
func (w *slowHandlerWatchdog) run(k *handlerGroup, t task) bool {
	if w.group.Load() != k { // an atomic load is cheaper than a store
		w.group.Store(k)
	}
	sequence := w.sequence.Add(1)
	if !w.armed.Load() && w.armed.CompareAndSwap(false, true) {
		w.lastCheck = time.Now()
		w.timer.Reset(watchdogInterval)
	}
	t.do()
	if !w.sequence.CompareAndSwap(sequence, sequence+1) {
		return false
	}
	if k.lastOffloaded.Load() != 0 {
		k.lastOffloaded.Store(0)
	}
	return true
}

// check runs on each tick of the timer, in its own goroutine. If a handler blocks the reader goroutine, check takes over
// reading. It lets the timer stop when no handler has run since the last tick.
func (w *slowHandlerWatchdog) check() {
	now, k := w.sequence.Load(), w.group.Load()
	running := now&1 == 1
	if running {
		w.flush()
	}
	if running && now == w.lastSequence {
		w.sameCallChecks++
	} else {
		w.sameCallChecks = 0
	}
	// A late tick means that the machine is busy, not that the handler is blocked.
	last := w.lastCheck
	w.lastCheck = time.Now()
	late := w.lastCheck.Sub(last) > 3*watchdogInterval
	switch {
	case (w.sameCallChecks >= blockedChecksIfLate || w.sameCallChecks >= blockedChecks && !late) && w.sequence.CompareAndSwap(now, now+1):
		k.startOffloading()
		w.lastSequence, w.sameGroupChecks, w.sameCallChecks = 0, 0, 0
		w.armed.Store(false)
		w.read()
		return
	case late:
	case running && k == w.lastGroup:
		if w.sameGroupChecks++; w.sameGroupChecks >= checksBeforeOffload {
			k.startOffloading()
			w.sameGroupChecks = 0
		}
	default:
		w.sameGroupChecks = 0
	}
	idle := now == w.lastSequence && !running
	w.lastSequence, w.lastGroup = now, k
	if !idle {
		w.timer.Reset(watchdogInterval)
		return
	}
	w.armed.Store(false)
	// A handler has just started. It may have seen w.armed still true and not started the timer, so start the timer here.
	if w.sequence.Load() != now && w.armed.CompareAndSwap(false, true) {
		w.timer.Reset(watchdogInterval)
	}
}
