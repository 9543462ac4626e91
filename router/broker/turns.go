package broker

import (
	"runtime"

	"github.com/wamp-operator/wamp-operator/router/cluster"
)

const (
	// lightBytes is the size of the stored events that may be sent under a lock that publishers need.
	lightBytes = 16 << 10
	// lightSearch is how many stored events may be searched without a turn.
	lightSearch = 256
)

// areLight reports whether events take at most lightBytes.
func areLight(events []*cluster.Event) bool {
	bytes := 0
	for _, e := range events {
		bytes += eventSize(e)
		if bytes > lightBytes {
			return false
		}
	}
	return true
}

// turns is a semaphore that admits the readers of a realm's stored events to half of the processors. Hundreds of them
// begin at once after a restart, and a link's reader would queue behind all of them for each lock and for a processor.
// A turn is taken before any lock that publishers need, and its holder waits for no client.
type turns chan struct{}

func newTurns() turns { return make(turns, max(1, runtime.GOMAXPROCS(0)/2)) }

func (t turns) take() { t <- struct{}{} }

func (t turns) release() { <-t }
