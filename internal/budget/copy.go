package budget

import "runtime"

// This file copies large buffers without stalling the process.

// copyChunk is how many bytes are copied without a chance to preempt the goroutine.
const copyChunk = 64 << 10

// copyPermits limits concurrent large copies to half of the processors, so that the others stay free for small messages.
var copyPermits = make(Permits, runtime.NumCPU())

// Resize returns a new buffer of the given size that begins with b. The first use of megabytes of memory can
// take tens of milliseconds. A plain copy cannot be preempted meanwhile, and so stops the whole
// process when the garbage collector begins or ends. Resize may wait when size is large.
func Resize(b []byte, size int) []byte {
	if size < LargeMessageSize {
		to := make([]byte, size)
		copy(to, b)
		return to
	}
	defer copyPermits[:max(1, min(len(copyPermits), runtime.GOMAXPROCS(0)/2))].Acquire().Unlock()
	to := make([]byte, size)
	for at := 0; at < len(b); at += copyChunk {
		copy(to[at:], b[at:min(at+copyChunk, len(b))])
		runtime.Gosched()
	}
	return to
}
