package transport

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// watcher periodically checks all connections of a server or a dialer. It pings silent ones, and
// drops those that do not answer, do not read or do not finish closing. One ticker serves all of
// them, so an idle connection costs no timer and no system call. It runs while there are
// connections.
type watcher struct {
	interval        time.Duration
	clock           atomic.Int64 // coarse monotonic nanoseconds
	memory          *budget.Budget
	inputBudget     *budget.Budget       // the child budget of memory for received messages; see memory.go
	backlogBytes    atomic.Int64         // bytes charged for the outbound queues; see backlogs.go
	backlogExceeded chan struct{}        // signals that the outbound queues are too large; has capacity 1
	budgetExempt    atomic.Pointer[conn] // the one connection that may exceed the memory budget; see memory.go

	mu    sync.Mutex
	conns map[*conn]struct{}
	stop  chan struct{}
}

var processStart = time.Now()

func monotonic() int64 { return int64(time.Since(processStart)) + 1 }

func newWatcher(interval time.Duration) *watcher {
	return &watcher{interval: interval, backlogExceeded: make(chan struct{}, 1), conns: map[*conn]struct{}{}}
}

// now returns the time of the last periodic check, in monotonic nanoseconds. It is never 0.
func (w *watcher) now() int64 { return w.clock.Load() }

func (w *watcher) add(p *conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conns[p] = struct{}{}
	if len(w.conns) == 1 {
		w.clock.Store(monotonic())
		w.stop = make(chan struct{})
		go w.run(w.stop)
	}
}

func (w *watcher) remove(p *conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.conns, p)
	if len(w.conns) == 0 {
		close(w.stop)
	}
}

func (w *watcher) run(stop chan struct{}) {
	t := time.NewTicker(w.interval)
	defer t.Stop()
	var via backlog.Via
	for {
		select {
		case <-stop:
			return
		case <-w.backlogExceeded:
			w.dropLargestBacklogs(stop)
			continue
		case <-t.C:
		}
		now := monotonic()
		w.clock.Store(now)
		w.resizeInputBudget()
		var silent, behind []*conn
		w.mu.Lock()
		for p := range w.conns {
			if p.check(now) {
				silent = append(silent, p)
			}
			if p.heartbeatDue() {
				behind = append(behind, p)
			}
		}
		w.dropStalled(now)
		w.mu.Unlock()
		for _, p := range silent {
			p.ping(&via)
			via.Flush()
		}
		for _, p := range behind {
			p.sendHeartbeat(&via)
			via.Flush()
		}
	}
}

// each calls f for every connection.
func (w *watcher) each(f func(*conn)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for p := range w.conns {
		f(p)
	}
}

// check performs the periodic checks of one connection. It reports whether a ping is due.
func (cn *conn) check(now int64) bool {
	cn.trackProgress(now)
	if cn.stalled(now) && cn.failure.Load() == nil {
		cn.stats.Stalls.Add(1)
		cn.fail(ErrStalled)
		return false
	}
	if by := cn.closeDeadline.Load(); by != 0 {
		if now > by {
			cn.failure.CompareAndSwap(nil, new(ErrClosed))
			cn.closeDeadline.Store(math.MaxInt64)
			cn.Abort()
		}
		return false
	}
	cn.stopIdleWriter()
	if cn.claimProgressPing(now) {
		go cn.sendProgressPing() // the watcher must not wait for the connection's lock
	}
	// The peer's silence is measured only while this side reads: a reader that is blocked by back-pressure has not checked
	// for data.
	since := cn.readSince.Load()
	if since != 0 && cn.largeBuffer.Load() && cn.shouldFreeBuffer(now-since) {
		cn.requestBufferRelease()
	}
	if cn.cfg.KeepAlive <= 0 || since == 0 {
		return false
	}
	switch pings := cn.unansweredPings.Load(); {
	case now-since < int64(pings+1)*int64(cn.cfg.KeepAlive):
	case cn.noPings.Load():
		if cn.unansweredPings.Add(1) > 2 {
			cn.checkHost()
		}
	case pings >= 2 && cn.pingsMayBeUnread(now):
		cn.checkHost()
	case pings >= 2:
		cn.stats.Silences.Add(1)
		cn.fail(ErrSilent)
	default:
		cn.unansweredPings.Add(1)
		return true
	}
	return false
}
