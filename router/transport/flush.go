package transport

import "github.com/wamp-operator/wamp-operator/router/internal/base/backlog"

// Flush implements backlog.Flusher.
func (p *conn) Flush(now bool) {
	p.out.mu.Lock()
	p.out.flushScheduled = false
	state := p.out.writer
	switch {
	case state == writerBusy, p.out.buf.Len() == 0:
		p.out.mu.Unlock()
		return
	case !now, !p.sock.Direct(), p.closing.Load():
		p.wakeAndUnlock(nil, 0)
		return
	}
	p.out.writer = writerBusy // keep other goroutines from writing while this one does
	var few [2]backlog.Piece
	rest := p.writeSome(p.takeAndUnlock(few[:0]))
	p.out.mu.Lock()
	p.out.writer = state
	p.out.buf.PutBack(rest)
	if p.out.queued.Load() <= int64(p.cfg.SoftLimit)/2 {
		p.out.wakeWaiters()
	}
	if p.out.buf.Len() > 0 || p.closing.Load() {
		p.wakeAndUnlock(nil, 0)
		return
	}
	p.out.mu.Unlock()
}

// writeSome writes as much as possible without blocking, and returns the rest.
func (p *conn) writeSome(pieces []backlog.Piece) []backlog.Piece {
	for i := range pieces {
		b := pieces[i].Bytes()
		n := p.sock.TryWrite(b)
		p.countWritten(n)
		p.out.queued.Add(int64(-n))
		if n < len(b) {
			pieces[i].MarkWritten(n)
			return pieces[i:]
		}
		p.releasePiece(&pieces[i])
	}
	return nil
}

// maxDeferred is how many queued bytes may be left for the reading goroutine to write. With more, the writer goroutine is
// woken.
const maxDeferred = 16 << 10

// deferWrite leaves queued messages to the reading goroutine, which writes them before it waits for
// the peer. It returns false when that goroutine is already waiting, or when too many bytes are
// queued. Called with out.mu held.
func (p *conn) deferWrite() bool {
	if p.out.queued.Load() > maxDeferred || p.closing.Load() {
		return false
	}
	// Set this flag before loading p.handling. writeDeferred uses the opposite order, so one of the two sees the other's
	// store.
	p.hasDeferredWrite.Store(true)
	return p.handling.Load()
}

// writeDeferred writes the queued messages whose write was postponed for batching. The reading goroutine calls it before it
// waits for input.
func (p *conn) writeDeferred() {
	if !p.in.dialed {
		return
	}
	p.in.frames = 0
	p.handling.Store(false)
	if p.hasDeferredWrite.Load() {
		p.hasDeferredWrite.Store(false)
		p.Flush(true)
	}
}
