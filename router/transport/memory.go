package transport

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
)

// Buffers for received messages grow with the data that has arrived. A buffer that is larger than
// usual messages need is taken from the router's memory, Config.Memory. While that is used up the
// connection is not read, which is back-pressure to its sender. Small messages have a reserve.
//
// These buffers together may take half of that memory. Handling a large message takes several times its size for a
// moment, for conversions and copies that are not counted, and the container must have room for that.

const (
	freeEarly = 4 << 10  // size up to which a buffer is not counted before the session is open
	freeUsual = readBusy // and after that
)

// setMemory gives the watcher the router's memory, which may be nil.
func (w *watcher) setMemory(memory *budget.Budget) {
	w.memory = memory
	if memory != nil {
		w.inputs = budget.NewWithReserve(0, memory)
		w.resizeInputs()
	}
}

// resizeInputs follows the limit of the router's memory, which can change.
func (w *watcher) resizeInputs() {
	if w.inputs != nil {
		w.inputs.SetLimit(w.memory.Limit() / 2)
	}
}

// memoryAwaited reports whether a connection, or another part of the router, waits for memory.
func (w *watcher) memoryAwaited() bool { return w.inputs.Waiting() || w.memory.Waiting() }

// cost returns how many bytes a buffer of this size counts.
func (in *inbound) cost(size int) int {
	if size <= in.free {
		return 0
	}
	return size
}

// chargeBuffer takes the difference between an old and a new buffer size from the budget, or
// returns it. It blocks while there is no memory, and its error ends the connection.
func (p *conn) chargeBuffer(old, size int) error {
	if size > maxLoopMessage {
		p.via.BeforeWait()
	}
	n := p.in.cost(size) - p.in.cost(old)
	switch {
	case n < 0:
		p.watcher.inputs.Give(-n)
	case n > 0:
		if err := p.takeMemory(n); err != nil {
			return err
		}
	}
	p.inputMemory.Add(int64(n))
	return nil
}

// takeMemory takes n bytes. While there is no memory the connection is not read.
func (p *conn) takeMemory(n int) error {
	memory, waited := p.watcher.inputs, false
	for {
		room := memory.Take(n)
		if room == nil {
			break
		}
		if p.watcher.favored.CompareAndSwap(nil, p) || p.watcher.favored.Load() == p {
			memory.Force(n)
			break
		}
		if !waited {
			waited = true
			p.stats.MemoryWaits.Add(1)
			p.via.BeforeWait()
		}
		if err := p.awaitMemory(room); err != nil {
			return err
		}
	}
	if waited {
		p.progressAt.Store(p.watcher.now())
	}
	return nil
}

// awaitMemory blocks until there may be memory, or the connection ends.
func (p *conn) awaitMemory(room *budget.Room) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	p.memoryWait.Store(&cancel)
	defer p.memoryWait.Store(nil)
	p.progressAt.CompareAndSwap(0, p.watcher.now())
	if !p.closing.Load() && p.watcher.favored.Load() != nil {
		_ = room.WaitRoom(ctx)
	}
	if p.closing.Load() {
		return p.failed(ErrClosed)
	}
	return nil
}

// progress records n more bytes of a counted message. A slow trickle is not progress: an eighth of
// the message's memory must arrive within the time that dropStalled allows.
func (p *conn) progress(n int) {
	if p.in.gained += n; p.progressAt.Load() == 0 || p.in.gained >= int(p.inputMemory.Load()/8) {
		p.in.gained = 0
		p.progressAt.Store(p.watcher.now())
	}
}

// releaseMessage returns the memory of the last message, except for the buffer that may hold the
// next one.
func (p *conn) releaseMessage() {
	in := &p.in
	p.watcher.unfavor(p)
	if in.want > readBusy && p.watcher.memoryAwaited() {
		in.want = readBusy
	}
	if cap(in.parts) > readBusy {
		_ = p.chargeBuffer(cap(in.parts), 0)
		in.parts = nil
	}
	if p.packing == nil || p.packing.deflate == nil {
		return
	}
	if d := p.packing.deflate; cap(d.inflated) > readBusy {
		_ = p.chargeBuffer(cap(d.inflated), 0)
		d.inflated = nil
	}
}

// dropInput returns all memory for received messages. Nothing is read afterwards.
func (p *conn) dropInput() {
	p.in.buf, p.in.parts, p.in.r, p.in.w = nil, nil, 0, 0
	if p.packing != nil {
		p.packing.rest = nil
		if p.packing.deflate != nil {
			p.packing.deflate.inflated = nil
		}
	}
	p.giveInput()
}

// giveInput returns the counted memory to the budget. It does not access buffers, so any goroutine
// may call it at the end.
func (p *conn) giveInput() {
	p.progressAt.Store(0)
	p.watcher.inputs.Give(int(p.inputMemory.Swap(0)))
	p.watcher.unfavor(p)
}

// Joined implements Conn.
func (p *conn) Joined() {
	p.request.Store(nil)
	p.in.use = bufferStale
	p.bound(&p.cfg.usual, freeUsual)
}

// Left implements Conn.
func (p *conn) Left() {
	p.bound(&p.cfg.early, freeEarly)
	p.SetRatePolicy(nil)
}

// bound sets the size limit for received messages, and the size up to which a buffer is not
// counted.
func (p *conn) bound(most *sizeLimit, free int) {
	p.readLimit.Store(most)
	in := &p.in
	in.free = free
	held := in.cost(len(in.buf)) + in.cost(cap(in.parts))
	if p.packing != nil && p.packing.deflate != nil {
		held += in.cost(cap(p.packing.deflate.inflated))
	}
	if more := held - int(p.inputMemory.Swap(int64(held))); more > 0 {
		p.watcher.inputs.Force(more)
	} else {
		p.watcher.inputs.Give(-more)
	}
}

// Large messages that each hold a part of the memory could wait for each other forever. So one of
// them is favored: it gets the memory that it needs, even beyond the limit, until it has been
// handled. Then the one with the most memory is favored.

// unfavor ends the turn of a connection, if it is favored.
func (w *watcher) unfavor(p *conn) {
	if w.favored.Load() == p && w.favored.CompareAndSwap(p, nil) && w.memoryAwaited() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.favor()
	}
}

// favor begins the next turn. Called with mu held.
func (w *watcher) favor() {
	if w.favored.Load() != nil {
		return
	}
	var next *conn
	for p := range w.conns {
		if p.memoryWait.Load() != nil && (next == nil || p.inputMemory.Load() > next.inputMemory.Load()) {
			next = p
		}
	}
	if next != nil && w.favored.CompareAndSwap(nil, next) {
		if wake := next.memoryWait.Load(); wake != nil {
			(*wake)()
		}
	}
}

// dropStalled drops connections whose large message has stalled for as long as a handshake may
// take, when others wait for memory. Called with mu held.
func (w *watcher) dropStalled(now int64) {
	if !w.memoryAwaited() {
		return
	}
	for p := range w.conns {
		since := p.progressAt.Load()
		if since != 0 && now-since >= int64(p.cfg.HandshakeTimeout) && p.memoryWait.Load() == nil && !p.closing.Load() {
			p.dropForMemory()
		}
	}
	// The connection may have ended when its turn began: then it has no memory and does not wait.
	if p := w.favored.Load(); p != nil && p.inputMemory.Load() == 0 && p.memoryWait.Load() == nil {
		w.favored.CompareAndSwap(p, nil)
	}
	w.favor()
}

func (p *conn) dropForMemory() {
	p.stats.Starved.Add(1)
	p.stats.MemoryRefused.Add(1)
	p.fail(ErrNoMemory)
}

// idle reports whether a peer that has been silent for this long no longer needs its buffer: after
// some seconds, or earlier when the buffer is counted.
func (p *conn) idle(since int64) bool {
	return since >= int64(quiet) || p.inputMemory.Load() > 0 && (since >= int64(quiet/5) || p.watcher.memoryAwaited())
}

// reclaim wakes the reading goroutine, so that it releases a buffer that a quiet connection does
// not need. It never blocks.
func (p *conn) reclaim() {
	if !p.out.mu.TryLock() {
		return
	}
	defer p.out.mu.Unlock()
	if !p.closing.Load() {
		_ = p.nc.SetReadDeadline(time.Unix(1, 0))
	}
}

// reclaimed continues reading after reclaim.
func (p *conn) reclaimed() {
	p.out.mu.Lock()
	defer p.out.mu.Unlock()
	if !p.closing.Load() {
		_ = p.nc.SetReadDeadline(time.Time{})
	}
	p.in.want, p.in.small, p.in.use = readIdle, 0, bufferStale
	p.largeBuffer.Store(false)
}
