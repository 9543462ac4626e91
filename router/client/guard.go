package client

import (
	"sync/atomic"
	"time"
)

const (
	// watchdogInterval is the time between two checks for a handler that blocks the reader goroutine.
	patience = time.Millisecond
	// A handler is considered blocked when blockedChecks consecutive checks find it still running. If the timer fires late,
	// which suggests a busy machine, blockedChecksIfLate checks are needed.
	still, stillLate = 2, 5
	// busyChecks is how many consecutive checks must find handlers of one group running before that group's handlers get
	// their own goroutines, so that they can use several CPUs.
	manyLooks = 16
	// minOffloaded and maxOffloaded bound how many calls of a slow handler run in their own goroutines before the reader
	// goroutine tries running the handler itself again.
	leastAway = 1 << 10
	mostAway  = 1 << 20
)

// task is one run of application code: a procedure's handler, or the callback of Client.Go.
type task interface{ do() }

// slowHandlerWatchdog detects handlers and callbacks that block the goroutine that reads the connection. They run on that
// goroutine because most return at once, and starting a goroutine would cost more than running them. When a handler blocks,
// another goroutine takes over reading, and the next handlers of its group get their own goroutines.
type guard struct {
	// sequence is incremented before and after each handler on the reader goroutine, so it is odd while one runs.
	turn    atomic.Uint64
	kind    atomic.Pointer[kind]
	watched atomic.Bool // true while the timer is running
	timer   *time.Timer
	seen    uint64 // the value of sequence at the last check
	at      time.Time
	same    int // consecutive checks that found the same handler call running
	looks   int // consecutive checks that found a handler of the same group running
	last    *kind
	read    func() // takes over reading the connection
	// flush makes the connection's writer send the messages that were left for the reader goroutine to write.
	flush func()
}

// handlerGroup records whether related handlers have been slow and need their own goroutines. Each registration has one
// group, and each session has one for the callbacks of Client.Go.
type kind struct {
	away atomic.Int64 // how many more handler calls get their own goroutine
	// lastOffloaded is the value that remaining last started from. It grows fourfold while the handlers stay slow.
	slow atomic.Int64
}

// shouldOffload reports whether the group's next handler call gets its own goroutine, and if so decrements k.remaining.
func (k *kind) apart() bool { return k.away.Load() > 0 && k.away.Add(-1) >= 0 }

func (k *kind) send() {
	n := min(max(4*k.slow.Load(), leastAway), mostAway)
	k.slow.Store(n)
	k.away.Store(n)
}

func newGuard(read, flush func()) *guard {
	g := &guard{read: read, flush: flush}
	g.timer = time.AfterFunc(time.Hour, g.look)
	g.timer.Stop()
	return g
}

// busy reports whether a handler or callback is running on the reader goroutine.
func (g *guard) busy() bool { return g.turn.Load()&1 == 1 }

// run runs t on the calling goroutine, which must be the connection's reader. It returns false if t was so slow that another
// goroutine has taken over reading.
func (g *guard) run(k *kind, t task) bool {
	if g.kind.Load() != k { // an atomic load is cheaper than a store
		g.kind.Store(k)
	}
	turn := g.turn.Add(1)
	if !g.watched.Load() && g.watched.CompareAndSwap(false, true) {
		g.at = time.Now()
		g.timer.Reset(patience)
	}
	t.do()
	if !g.turn.CompareAndSwap(turn, turn+1) {
		return false
	}
	if k.slow.Load() != 0 {
		k.slow.Store(0)
	}
	return true
}

// check runs on each tick of the timer, in its own goroutine. If a handler blocks the reader goroutine, check takes over
// reading. It lets the timer stop when no handler has run since the last tick.
func (g *guard) look() {
	now, k := g.turn.Load(), g.kind.Load()
	running := now&1 == 1
	if running {
		g.flush()
	}
	if running && now == g.seen {
		g.same++
	} else {
		g.same = 0
	}
	// A late tick means that the machine is busy, not that the handler is blocked.
	last := g.at
	g.at = time.Now()
	late := g.at.Sub(last) > 3*patience
	switch {
	case (g.same >= stillLate || g.same >= still && !late) && g.turn.CompareAndSwap(now, now+1):
		k.send()
		g.seen, g.looks, g.same = 0, 0, 0
		g.watched.Store(false)
		g.read()
		return
	case late:
	case running && k == g.last:
		if g.looks++; g.looks >= manyLooks {
			k.send()
			g.looks = 0
		}
	default:
		g.looks = 0
	}
	idle := now == g.seen && !running
	g.seen, g.last = now, k
	if !idle {
		g.timer.Reset(patience)
		return
	}
	g.watched.Store(false)
	// A handler has just started, and may have seen armed still set, so restart the timer on its behalf.
	if g.turn.Load() != now && g.watched.CompareAndSwap(false, true) {
		g.timer.Reset(patience)
	}
}
