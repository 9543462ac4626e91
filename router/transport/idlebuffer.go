package transport

import "sync"

// An idle connection in an event loop has no read buffer. It frees the buffer of its handshake at once, and any later buffer
// when the watcher finds the connection idle.

// bufferUse records whether the read buffer has held a message, which determines whether it is kept, freed or pooled.
type bufferUse uint8

const (
	bufferActive bufferUse = iota // the buffer has held a message recently
	bufferStale                   // the buffer has held a message, but not recently
	bufferUnused                  // the buffer is from idleBuffers, and has never held a message
)

// idleBuffers pools the read buffers of idle connections, so that pings and pongs allocate nothing. A buffer that has held a
// message is not put back, so a reference that outlives its message never shows the bytes of another client.
var idleBuffers = sync.Pool{New: func() any { return new([idleReadBufferSize]byte) }}

// borrowBuffer takes a small read buffer from the pool if the connection has none.
func (in *inbound) borrowBuffer() {
	if in.buf == nil {
		in.buf, in.use = idleBuffers.Get().(*[idleReadBufferSize]byte)[:], bufferUnused
	}
}

// releaseBuffer frees the read buffer if it is empty and has held no recent message. It is called when reading is suspended
// for lack of input.
func (cn *conn) releaseBuffer() {
	in := &cn.in
	if in.r != in.w {
		return
	}
	cn.largeBuffer.Store(in.use == bufferActive)
	if in.use == bufferActive {
		return
	}
	if in.use == bufferUnused && len(in.buf) == idleReadBufferSize {
		idleBuffers.Put((*[idleReadBufferSize]byte)(in.buf))
	}
	_ = cn.chargeBuffer(len(in.buf), 0)
	in.buf, in.r, in.w, in.targetSize = nil, 0, 0, idleReadBufferSize
}
