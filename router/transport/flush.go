package transport

import "github.com/wamp-operator/wamp-operator/internal/netio/backlog"

// Flush implements backlog.Flusher.
func (cn *conn) Flush(now bool) {
	cn.out.mu.Lock()
	cn.out.flushScheduled = false
	state := cn.out.writer
	switch {
	case state == writerBusy, cn.out.buf.Len() == 0:
		cn.out.mu.Unlock()
		return
	case !now, !cn.sock.Direct(), cn.closing.Load():
		cn.wakeAndUnlock(nil, 0)
		return
	}
	cn.out.writer = writerBusy // keep other goroutines from writing while this one does
	var few [2]backlog.Piece
	rest := cn.writeSome(cn.takeAndUnlock(few[:0]))
	cn.out.mu.Lock()
	cn.out.writer = state
	cn.out.buf.PutBack(rest)
	if cn.out.queued.Load() <= int64(cn.cfg.SoftLimit)/2 {
		cn.out.wakeWaiters()
	}
	if cn.out.buf.Len() > 0 || cn.closing.Load() {
		cn.wakeAndUnlock(nil, 0)
		return
	}
	cn.out.mu.Unlock()
}

// writeSome writes as much as possible without blocking, and returns the rest.
func (cn *conn) writeSome(pieces []backlog.Piece) []backlog.Piece {
	for i := range pieces {
		b := pieces[i].Bytes()
		n := cn.sock.TryWrite(b)
		cn.countWritten(n)
		cn.out.queued.Add(int64(-n))
		if n < len(b) {
			pieces[i].MarkWritten(n)
			return pieces[i:]
		}
		cn.releasePiece(&pieces[i])
	}
	return nil
}

// maxDeferred is how many queued bytes may be left for the reading goroutine to write. With more, the writer goroutine is
// woken.
const maxDeferred = 16 << 10

// deferWrite leaves queued messages to the reading goroutine, which writes them before it waits for
// the peer. It returns false when that goroutine is already waiting, or when too many bytes are
// queued. Called with out.mu held.
func (cn *conn) deferWrite() bool {
	if cn.out.queued.Load() > maxDeferred || cn.closing.Load() {
		return false
	}
	// Set this flag before loading cn.handling. writeDeferred uses the opposite order, so one of the two sees the other's
	// store.
	cn.hasDeferredWrite.Store(true)
	return cn.handling.Load()
}

// writeDeferred writes the queued messages whose write was postponed for batching. The reading goroutine calls it before it
// waits for input.
func (cn *conn) writeDeferred() {
	if !cn.in.dialed {
		return
	}
	cn.in.frames = 0
	cn.handling.Store(false)
	if cn.hasDeferredWrite.Load() {
		cn.hasDeferredWrite.Store(false)
		cn.Flush(true)
	}
}
