package eventloop

import (
	"runtime"
	"sync"
)

// floodThreshold is the number of consecutive calls of Reader.Step that leave input unread, after which a connection is treated
// as flooding and is read outside the event loop.
const floodThreshold = 8

// floodReaders reads the connections that keep sending more than the router handles, round-robin, in goroutines outside the
// event loop. That keeps the latency of other clients low: the loop can sleep between their messages, and the kernel
// schedules a thread that has slept sooner than a busy one.
type floodReaders struct {
	mu      sync.Mutex // locked after Conn.mu
	waiting queue
	running int // number of goroutines; at least 1 while a connection is queued
	// limit is the most goroutines that read flooding connections: half of GOMAXPROCS, which follows the container's CPU
	// limit.
	limit int
}

// trackFlooding updates the count of consecutive calls of Reader.Step that left input unread. It reports whether the connection is
// flooding, and so must be read outside the event loop next. Called with mu held.
func (c *Conn) trackFlooding(next NextStep) bool {
	if next != AfterOthers {
		c.backloggedSteps = 0
		return false
	}
	c.backloggedSteps = min(c.backloggedSteps+1, floodThreshold)
	return c.backloggedSteps == floodThreshold && runtime.GOMAXPROCS(0) > 1
}

// add queues the flooding connection c to be read. It starts no additional goroutine for a single queued connection, because
// the caller is usually a goroutine of f that is about to dequeue it.
func (f *floodReaders) add(c *Conn) {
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

// next dequeues a connection. It returns nil if the calling goroutine must exit.
func (f *floodReaders) next() *Conn {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.waiting.n == 0 || f.running > f.limit {
		f.running--
		return nil
	}
	return f.waiting.pop()
}

func (f *floodReaders) run() {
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

// HandOver starts another goroutine to read the flooding connections, because the current one is about to block. It
// implements backlog.Loop.
func (f *floodReaders) HandOver() { go f.run() }
