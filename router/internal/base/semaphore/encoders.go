package semaphore

import (
	"runtime"
	"sync"
)

// encoders holds separate permits for encoding small and large messages, so that no small message waits for a slow
// conversion.
type encoders struct{ small, large Permits }

var (
	// linkEncoders limits the encoding of messages from other routers to half of the processors. The rest is for the links'
	// readers and for ordinary messages.
	linkEncoders   = sync.OnceValue(func() encoders { return newEncoders(max(1, runtime.GOMAXPROCS(0)/2)) })
	clientEncoders = sync.OnceValue(func() encoders { return newEncoders(runtime.GOMAXPROCS(0)) })
)

func newEncoders(n int) encoders { return encoders{small: make(Permits, n), large: make(Permits, n)} }

// AcquireEncoder waits for a permit to convert or compress a message of the given size on the receiving session's goroutine.
// fromLink is true if the message comes from the reader of a link to another router. Unlock the result to release the
// permit.
func AcquireEncoder(bytes int, fromLink bool) *sync.Mutex {
	pool := clientEncoders()
	if fromLink {
		pool = linkEncoders()
	}
	if bytes < LargeMessageSize {
		return pool.small.Acquire()
	}
	return pool.large.Acquire()
}
