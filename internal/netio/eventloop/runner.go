package eventloop

import (
	"runtime"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

const (
	// longPass is how long a pass of the loop may take before another goroutine is started to help.
	longPass = time.Millisecond
	// yieldEvery is how often the loop's goroutines call runtime.Gosched while they occupy all processors.
	yieldEvery = 500 * time.Microsecond
)

// ObserveRunner is a test hook for detecting code that blocks an event loop. Package looptest sets it before the first loop
// starts. Each goroutine of a loop calls the hook when it starts, and the returned function when it exits. The counter work
// is odd while the goroutine must not block.
var ObserveRunner func(work *atomic.Uint64) (ended func())

// runner is a goroutine that runs a loop.
type runner struct {
	*Loop
	flushing    []backlog.Flusher
	checkedAt   backlog.Moment
	workCounter *atomic.Uint64 // odd while the goroutine must not block; nil outside of tests
}

func (r *runner) run() {
	if ObserveRunner != nil {
		r.workCounter = new(atomic.Uint64)
		defer ObserveRunner(r.workCounter)()
	}
	now := backlog.Now()
	r.checkedAt = now
	r.mu.Lock()
	for {
		r.progress++
		switch c := r.next(now); {
		case c != nil:
			if !r.step(c, now) {
				return
			}
			now = backlog.Now()
		case len(r.flushes) > 0 && !r.mayDelayWrites(now):
			r.flush()
		case r.polling || r.finished():
			r.runners--
			r.mu.Unlock()
			return
		default:
			r.poll()
			now = backlog.Now()
			r.countPass()
			r.beginPass(now)
		}
	}
}

// finished reports whether the loop has ended. Called with mu held, while no runner polls.
func (r *runner) finished() bool {
	if r.closing && !r.ended && len(r.conns) == 0 && r.empty() {
		r.ended = true
		r.watchdog.Stop()
		r.poller.close()
	}
	return r.ended
}

// step calls Reader.Step for c once, and reports whether the goroutine still runs the event loop. Called with mu held. It
// returns with mu held when it reports true.
func (r *runner) step(c *Conn, now backlog.Moment) bool {
	yield := time.Duration(now-r.checkedAt) > yieldEvery && r.checkPass(now)
	r.mu.Unlock()
	if yield {
		runtime.Gosched()
	}
	via := c.reader.Via()
	via.EnterLoop(r)
	r.countWork()
	next := c.reader.Step()
	if !via.InLoop() {
		via.Flush()
		c.park(next)
		return false
	}
	r.countWork()
	r.flushing = via.LeaveLoop(r.flushing)
	c.park(next)
	r.mu.Lock()
	r.recordStep(next, len(r.flushes) == 0, now)
	r.flushes = append(r.flushes, r.flushing...)
	clear(r.flushing)
	r.flushing = r.flushing[:0]
	return true
}

// checkPass starts another goroutine if the current pass has taken longer than longPass. It reports whether the loop's
// goroutines already occupy all processors. Called with mu held.
func (r *runner) checkPass(now backlog.Moment) bool {
	r.checkedAt = now
	if r.runners >= runtime.GOMAXPROCS(0) {
		return true
	}
	if time.Duration(now-r.began) > longPass && !r.empty() {
		r.addRunner()
	}
	return false
}

// HandOver lets another goroutine continue the event loop, because the current one is about to block. It implements
// backlog.Loop.
func (r *runner) HandOver() {
	r.countWork()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.runners--
	r.addRunner()
}

// flush writes the output that the readers have queued in this pass of the event loop. Called with mu held, which it
// releases meanwhile.
func (r *runner) flush() {
	r.flushing, r.flushes = r.flushes, r.flushing
	r.mu.Unlock()
	r.countWork()
	for _, f := range r.flushing {
		f.Flush(true)
	}
	r.countWork()
	clear(r.flushing)
	r.flushing = r.flushing[:0]
	r.mu.Lock()
}

// poll delivers epoll events to their connections. If there is no other work, it waits for an event. Called with mu held,
// which it releases meanwhile.
func (r *runner) poll() {
	wait := r.empty()
	r.polling, r.asleep = true, wait
	r.mu.Unlock()
	events := r.poller.poll(wait)
	r.mu.Lock()
	r.asleep = false
	for i := range events {
		events[i].conn = r.conns[events[i].id]
	}
	r.mu.Unlock()
	for _, e := range events {
		if e.conn != nil {
			e.conn.notify(e)
		}
	}
	clear(events)
	r.mu.Lock()
	r.polling = false
	r.startWatchdog()
}

func (r *runner) countWork() {
	if r.workCounter != nil {
		r.workCounter.Add(1)
	}
}

// event is a change of the state of a socket.
type event struct {
	id                                 uint64
	conn                               *Conn
	readable, writable, hungUp, urgent bool
}
