package broker

import (
	"runtime"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
)

const (
	// maxLockedBytes is the maximum total size of stored events that may be sent while holding a lock that publishers need.
	maxLockedBytes = 16 << 10
	// maxSearchWithoutPermit is the largest number of stored events that may be searched without acquiring the semaphore
	// that limits concurrent readers.
	maxSearchWithoutPermit = 256
)

// maySendUnderLock reports whether events are small enough in total to be sent while publishers are blocked.
func maySendUnderLock(events []*events.Event) bool {
	bytes := 0
	for _, e := range events {
		bytes += eventSize(e)
		if bytes > maxLockedBytes {
			return false
		}
	}
	return true
}

// readSemaphore limits the concurrent readers of a realm's stored events to half of GOMAXPROCS. Hundreds of readers start at
// once after a restart, and the goroutine that reads a link from another router would queue behind them for locks and CPU
// time. A permit must be acquired before any lock that publishers need, and its holder must not wait for a client.
type readSemaphore chan struct{}

func newReadSemaphore() readSemaphore { return make(readSemaphore, max(1, runtime.GOMAXPROCS(0)/2)) }

func (s readSemaphore) acquire() { s <- struct{}{} }

func (s readSemaphore) release() { <-s }
