package transport

import "sync"

// A quiet connection in an event loop has no read buffer. It gives up that of the handshake at once, and
// a later one when the watcher reclaims it.

// bufferUse is what the read buffer has held.
type bufferUse uint8

const (
	bufferActive bufferUse = iota // a recent message
	bufferStale                   // no recent message
	bufferUnused                  // no message at all; it is from idleBuffers
)

// idleBuffers keeps pings and pongs from making garbage. A buffer that has held a message is not
// returned, so a reference that outlives its message never shows the bytes of another client.
var idleBuffers = sync.Pool{New: func() any { return new([readIdle]byte) }}

// borrowBuffer takes a small read buffer from the pool if the connection has none.
func (in *inbound) borrowBuffer() {
	if in.buf == nil {
		in.buf, in.use = idleBuffers.Get().(*[readIdle]byte)[:], bufferUnused
	}
}

// releaseBuffer is called when reading is suspended for lack of input.
func (p *conn) releaseBuffer() {
	in := &p.in
	if in.r != in.w {
		return
	}
	p.largeBuffer.Store(in.use == bufferActive)
	if in.use == bufferActive {
		return
	}
	if in.use == bufferUnused && len(in.buf) == readIdle {
		idleBuffers.Put((*[readIdle]byte)(in.buf))
	}
	_ = p.chargeBuffer(len(in.buf), 0)
	in.buf, in.r, in.w, in.want = nil, 0, 0, readIdle
}
