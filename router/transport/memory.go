package transport

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
)

// Buffers for received messages grow with the data that has arrived. A buffer that is larger than usual messages need is
// charged to the router's budget, Config.Memory. While the budget is used up, the connection is not read, which is
// back-pressure to its sender. Small messages have a reserve.
//
// All read buffers together may use half of the budget. Handling a large message briefly needs several times its size, for
// conversions and copies that are not charged, and the container must have room for that.

const (
	// maxUnchargedInHandshake is the largest read buffer that is exempt from the memory budget before the session is open.
	maxUnchargedInHandshake = 4 << 10
	// maxUnchargedInSession is the largest read buffer that is exempt from the memory budget in an open session.
	maxUnchargedInSession = busyReadBufferSize
)

// setMemory sets the router's memory budget, which may be nil, and creates its child budget for received messages.
func (w *watcher) setMemory(memory *budget.Budget) {
	w.memory = memory
	if memory != nil {
		w.inputBudget = budget.NewWithReserve(0, memory)
		w.resizeInputBudget()
	}
}

// resizeInputBudget sets the budget for received messages to half of the router's memory limit, which can change.
func (w *watcher) resizeInputBudget() {
	if w.inputBudget != nil {
		w.inputBudget.SetLimit(w.memory.Limit() / 2)
	}
}

// hasMemoryWaiters reports whether a connection, or another part of the router, waits for memory.
func (w *watcher) hasMemoryWaiters() bool { return w.inputBudget.Waiting() || w.memory.Waiting() }

// cost returns how many bytes a read buffer of the given size is charged to the memory budget.
func (in *inbound) cost(size int) int {
	if size <= in.maxUncharged {
		return 0
	}
	return size
}

// chargeBuffer adjusts the memory budget for a buffer whose size changes from old to size. It blocks while there is no
// memory, and its error ends the connection.
func (cn *conn) chargeBuffer(old, size int) error {
	if size > maxLoopMessage {
		cn.via.BeforeWait()
	}
	n := cn.in.cost(size) - cn.in.cost(old)
	switch {
	case n < 0:
		cn.watcher.inputBudget.Give(-n)
	case n > 0:
		if err := cn.takeMemory(n); err != nil {
			return err
		}
	}
	cn.inputMemory.Add(int64(n))
	return nil
}

// takeMemory reserves n bytes in the budget for received messages. It blocks while there is no memory, so the connection is
// not read meanwhile.
func (cn *conn) takeMemory(n int) error {
	memory, waited := cn.watcher.inputBudget, false
	for {
		room := memory.Take(n)
		if room == nil {
			break
		}
		if cn.watcher.budgetExempt.CompareAndSwap(nil, cn) || cn.watcher.budgetExempt.Load() == cn {
			memory.Force(n)
			break
		}
		if !waited {
			waited = true
			cn.stats.MemoryWaits.Add(1)
			cn.via.BeforeWait()
		}
		if err := cn.awaitMemory(room); err != nil {
			return err
		}
	}
	if waited {
		cn.progressAt.Store(cn.watcher.now())
	}
	return nil
}

// awaitMemory blocks until there may be memory, or the connection ends.
func (cn *conn) awaitMemory(room *budget.Shortfall) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	cn.memoryWait.Store(&cancel)
	defer cn.memoryWait.Store(nil)
	cn.progressAt.CompareAndSwap(0, cn.watcher.now())
	if !cn.closing.Load() && cn.watcher.budgetExempt.Load() != nil {
		_ = room.WaitRoom(ctx)
	}
	if cn.closing.Load() {
		return cn.closeReasonOr(ErrClosed)
	}
	return nil
}

// recordInputProgress records the arrival of n more bytes of a large message. A slow trickle is not progress: the message
// counts as stalled unless the bytes that arrive within HandshakeTimeout amount to an eighth of the memory reserved for it.
func (cn *conn) recordInputProgress(n int) {
	if cn.in.bytesSinceProgress += n; cn.progressAt.Load() == 0 || cn.in.bytesSinceProgress >= int(cn.inputMemory.Load()/8) {
		cn.in.bytesSinceProgress = 0
		cn.progressAt.Store(cn.watcher.now())
	}
}

// releaseMessage frees the large buffers of the previous message, except for the read buffer, which may already hold the
// next message.
func (cn *conn) releaseMessage() {
	in := &cn.in
	cn.watcher.endBudgetExemption(cn)
	if in.targetSize > busyReadBufferSize && cn.watcher.hasMemoryWaiters() {
		in.targetSize = busyReadBufferSize
	}
	if cap(in.fragments) > busyReadBufferSize {
		_ = cn.chargeBuffer(cap(in.fragments), 0)
		in.fragments = nil
	}
	if cn.packing == nil || cn.packing.deflate == nil {
		return
	}
	if d := cn.packing.deflate; cap(d.inflated) > busyReadBufferSize {
		_ = cn.chargeBuffer(cap(d.inflated), 0)
		d.inflated = nil
	}
}

// dropInput frees all buffers for received messages. Nothing is read afterwards.
func (cn *conn) dropInput() {
	cn.in.buf, cn.in.fragments, cn.in.r, cn.in.w = nil, nil, 0, 0
	if cn.packing != nil {
		cn.packing.unreadBatch = nil
		if cn.packing.deflate != nil {
			cn.packing.deflate.inflated = nil
		}
	}
	cn.releaseInputMemory()
}

// releaseInputMemory releases the connection's reservation for received messages in the memory budget. It does not access the
// buffers, so any goroutine may call it when the connection ends.
func (cn *conn) releaseInputMemory() {
	cn.progressAt.Store(0)
	cn.watcher.inputBudget.Give(int(cn.inputMemory.Swap(0)))
	cn.watcher.endBudgetExemption(cn)
}

// Joined implements Conn.
func (cn *conn) Joined() {
	cn.opening.clear(cn.stats)
	cn.request.Store(nil)
	cn.in.use = bufferStale
	cn.setInputLimits(&cn.cfg.sessionLimit, maxUnchargedInSession)
}

// Left implements Conn.
func (cn *conn) Left() {
	cn.setInputLimits(&cn.cfg.handshakeLimit, maxUnchargedInHandshake)
	cn.SetRatePolicy(nil)
}

// setInputLimits sets the size limit for received messages. free is the size up to which a read buffer is not charged to the
// memory budget.
func (cn *conn) setInputLimits(most *sizeLimit, free int) {
	cn.readLimit.Store(most)
	in := &cn.in
	in.maxUncharged = free
	held := in.cost(len(in.buf)) + in.cost(cap(in.fragments))
	if cn.packing != nil && cn.packing.deflate != nil {
		held += in.cost(cap(cn.packing.deflate.inflated))
	}
	if more := held - int(cn.inputMemory.Swap(int64(held))); more > 0 {
		cn.watcher.inputBudget.Force(more)
	} else {
		cn.watcher.inputBudget.Give(-more)
	}
}

// Connections whose large messages each hold a part of the memory could wait for each other forever. So one connection is
// exempt from the budget: it gets the memory that it needs, even beyond the limit, until its message has been handled. Then
// the exemption passes to the waiting connection that holds the most memory.

// endBudgetExemption ends p's permission to exceed the memory budget, if p has it, and passes the permission to a waiting connection.
func (w *watcher) endBudgetExemption(p *conn) {
	if w.budgetExempt.Load() == p && w.budgetExempt.CompareAndSwap(p, nil) && w.hasMemoryWaiters() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.grantBudgetExemption()
	}
}

// grantBudgetExemption permits the waiting connection that holds the most memory to exceed the budget, unless a connection already has that
// permission. Called with mu held.
func (w *watcher) grantBudgetExemption() {
	if w.budgetExempt.Load() != nil {
		return
	}
	var next *conn
	for p := range w.conns {
		if p.memoryWait.Load() != nil && (next == nil || p.inputMemory.Load() > next.inputMemory.Load()) {
			next = p
		}
	}
	if next != nil && w.budgetExempt.CompareAndSwap(nil, next) {
		if wake := next.memoryWait.Load(); wake != nil {
			(*wake)()
		}
	}
}

// dropStalled drops the connections whose incoming large message has made no progress for HandshakeTimeout, but only while
// others wait for memory. Called with mu held.
func (w *watcher) dropStalled(now int64) {
	if !w.hasMemoryWaiters() {
		return
	}
	for p := range w.conns {
		since := p.progressAt.Load()
		if since != 0 && now-since >= int64(p.cfg.HandshakeTimeout) && p.memoryWait.Load() == nil && !p.closing.Load() {
			p.dropForMemory()
		}
	}
	// The connection that may exceed the budget may have ended just as it was chosen. It then neither holds memory nor waits
	// for any.
	if p := w.budgetExempt.Load(); p != nil && p.inputMemory.Load() == 0 && p.memoryWait.Load() == nil {
		w.budgetExempt.CompareAndSwap(p, nil)
	}
	w.grantBudgetExemption()
}

func (cn *conn) dropForMemory() {
	cn.stats.Starved.Add(1)
	cn.stats.MemoryRefused.Add(1)
	cn.fail(ErrNoMemory)
}

// shouldFreeBuffer reports whether the read buffer should be freed, given how many nanoseconds the peer has been silent. A
// buffer that is charged to the memory budget is freed sooner.
func (cn *conn) shouldFreeBuffer(since int64) bool {
	return since >= int64(quietPeriod) || cn.inputMemory.Load() > 0 && (since >= int64(quietPeriod/5) || cn.watcher.hasMemoryWaiters())
}

// requestBufferRelease wakes the reading goroutine, so that it releases a buffer that a quiet connection does
// not need. It never blocks.
func (cn *conn) requestBufferRelease() {
	if !cn.out.mu.TryLock() {
		return
	}
	defer cn.out.mu.Unlock()
	if !cn.closing.Load() {
		_ = cn.nc.SetReadDeadline(time.Unix(1, 0))
	}
}

// afterReadInterrupt runs on the reading goroutine after another goroutine has interrupted its read, to wake it or to free
// its buffer. It clears the read deadline, and lets the read buffer shrink.
func (cn *conn) afterReadInterrupt() {
	cn.out.mu.Lock()
	defer cn.out.mu.Unlock()
	if !cn.closing.Load() {
		_ = cn.nc.SetReadDeadline(time.Time{})
	}
	cn.in.targetSize, cn.in.smallReadCount, cn.in.use = idleReadBufferSize, 0, bufferStale
	cn.largeBuffer.Store(false)
}
