package eventloop

import (
	"runtime"
	"sync"
)

// floodSteps is the number of steps in a row with input left, from which on a connection floods.
const floodSteps = 8

// floods runs the steps of connections that flood, in turn, in goroutines beside the loop. The loop then
// sleeps between the messages of other clients, and the kernel runs a thread that has slept sooner than a busy one.
type floods struct {
	mu      sync.Mutex // locked after Conn.mu
	waiting queue
	running int // goroutines; at least one while a connection waits
	limit   int // of running: half of the processors, whose number follows the container's CPU limit
}

// floods reports whether the next step runs beside the loop. Called with mu held.
func (c *Conn) floods(next Next) bool {
	if next != Later {
		c.streak = 0
		return false
	}
	c.streak = min(c.streak+1, floodSteps)
	return c.streak == floodSteps && runtime.GOMAXPROCS(0) > 1
}

// add queues a step. One waiting connection needs no further goroutine: the caller is usually a goroutine of f,
// which takes a connection next.
func (f *floods) add(c *Conn) {
	limit := max(1, runtime.GOMAXPROCS(0)/2)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.limit = limit
	f.waiting.push(c)
	if f.running == 0 || f.waiting.n > 1 && f.running < f.limit {
		f.running++
		go f.run()
	}
}

// next returns nil when the goroutine is to end.
func (f *floods) next() *Conn {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.waiting.n == 0 || f.running > f.limit {
		f.running--
		return nil
	}
	return f.waiting.pop()
}

func (f *floods) run() {
	for c := f.next(); c != nil; c = f.next() {
		via := c.reader.Via()
		via.EnterLoop(f)
		next := c.reader.Step()
		handedOver := !via.InLoop()
		via.Flush()
		via.LeaveLoop(nil)
		c.park(next)
		if handedOver {
			return
		}
	}
}

// HandOver implements backlog.Loop.
func (f *floods) HandOver() { go f.run() }
