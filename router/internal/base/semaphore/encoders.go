package semaphore

import (
	"runtime"
	"sync"
)

// encoders has separate places for small and large messages, so that no small one waits for a slow conversion.
type encoders struct{ small, large Places }

var (
	// linkEncoders leave half of the processors to the links' readers and to ordinary messages.
	linkEncoders   = sync.OnceValue(func() encoders { return newEncoders(max(1, runtime.GOMAXPROCS(0)/2)) })
	clientEncoders = sync.OnceValue(func() encoders { return newEncoders(runtime.GOMAXPROCS(0)) })
)

func newEncoders(n int) encoders { return encoders{small: make(Places, n), large: make(Places, n)} }

// AcquireEncoder waits until a session's goroutine may convert or compress a message of the given size, which a link's reader
// or another sender has left to it. Unlock the result afterwards.
func AcquireEncoder(bytes int, fromLink bool) *sync.Mutex {
	pool := clientEncoders()
	if fromLink {
		pool = linkEncoders()
	}
	if bytes < Large {
		return pool.small.Acquire()
	}
	return pool.large.Acquire()
}
