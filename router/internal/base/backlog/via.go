package backlog

import (
	"runtime"
	"sync/atomic"
	"time"
)

// Flusher is a connection with queued messages.
type Flusher interface {
	// Flush makes sure that queued messages are written: by this goroutine when now is set and it
	// need not wait, otherwise by the connection's writer. It does not block.
	Flush(now bool)
}

// EncodedSender is a connection that can leave the write of an encoded message to a Via.
type EncodedSender interface {
	SendEncodedVia(via *Via, message []byte) error
}

// Via batches the messages that a reading goroutine sends. It is passed along with each message
// that results from a received one. A connection whose writer is asleep need not wake it, because
// the reader flushes the connection before it reads again or waits. After one received message the
// reader writes the results itself; after several it wakes the writers, which will have more to
// write. Only the reading goroutine uses its Via. Other goroutines pass nil, which wakes writers at
// once.
type Via struct {
	// Soon leaves messages to the goroutine that reads from the same connection while it handles
	// what it has read. It writes them before it waits for more. This is for dialed connections.
	Soon bool

	linkReader bool  // see work.go
	eventWork  int32 // since the last Flush; at most LinkWork

	received int
	promised []Flusher
	now      Moment // when the messages at hand were read; 0 if it is not known yet
	number   uint32
	loop     Loop // nil unless the goroutine runs an event loop
}

// Loop is an event loop, whose goroutine reads many connections and must not wait.
type Loop interface {
	// HandOver continues the loop in another goroutine.
	HandOver()
}

var lastNumber atomic.Uint32

// Number returns a number for the goroutine, by which goroutines can be spread. It is 0 for those that
// have no Via.
func (v *Via) Number() uint32 {
	if v == nil {
		return 0
	}
	if v.number == 0 {
		v.number = lastNumber.Add(1)
	}
	return v.number
}

// Moment is a time in nanoseconds since the start of the process. It is never 0.
type Moment int64

var processStart = time.Now()

// Now returns the present time.
func Now() Moment { return Moment(time.Since(processStart)) + 1 }

// Now returns when the goroutine read the messages that it is handling. They share one reading of
// the clock. For other goroutines, which have no Via, it returns the present time.
func (v *Via) Now() Moment {
	if v != nil && v.now != 0 {
		return v.now
	}
	return v.readClock()
}

// readClock is the rare part of Now, which keeps Now small enough to be inlined.
func (v *Via) readClock() Moment {
	if v == nil {
		return Now()
	}
	v.now = Now()
	return v.now
}

// Received counts a received message.
func (v *Via) Received() { v.received++ }

// Busy makes the next Flush wake the writers, as after several messages.
func (v *Via) Busy() { v.received = 2 }

// Promise registers a connection for the next Flush. A connection is registered once until it is
// flushed.
func (v *Via) Promise(f Flusher) { v.promised = append(v.promised, f) }

// Flush flushes the registered connections. The goroutine must call it before it reads again, and
// when it ends. Before any other wait it calls BeforeWait.
func (v *Via) Flush() {
	now := v.received <= 1 || v.loop != nil
	v.received, v.now = 0, 0
	v.eventWork = 0
	for i, f := range v.promised {
		v.promised[i] = nil
		f.Flush(now)
	}
	v.promised = v.promised[:0]
}

// writesAtOnce is how many connections WriteAll writes to before it yields the processor.
const writesAtOnce = 64

// WriteAll is Flush for a goroutine that has time: it writes to the connections itself, however many they are,
// and lets other goroutines run in between.
func (v *Via) WriteAll() {
	for i, f := range v.promised {
		f.Flush(true)
		if i%writesAtOnce == writesAtOnce-1 {
			runtime.Gosched()
		}
	}
	clear(v.promised)
	v.promised = v.promised[:0]
	v.Flush()
}

// BeforeWait must be called before the goroutine waits, or begins long work. It flushes. A goroutine
// that runs an event loop hands the loop over, and continues as an ordinary one. A nil Via does nothing.
func (v *Via) BeforeWait() {
	if v == nil {
		return
	}
	v.Flush()
	if loop := v.loop; loop != nil {
		v.loop = nil
		loop.HandOver()
	}
}

// BeforeLongWork must be called before the goroutine sends to many connections. It hands an event loop
// over. The next Flush wakes the writers, so that they share the system calls. A nil Via does nothing.
func (v *Via) BeforeLongWork() {
	if v == nil {
		return
	}
	if v.loop != nil {
		v.BeforeWait()
	}
	v.Busy()
}

// InLoop reports whether the goroutine runs an event loop.
func (v *Via) InLoop() bool { return v != nil && v.loop != nil }

// EnterLoop records that the goroutine of an event loop reads the next messages.
func (v *Via) EnterLoop(loop Loop) { v.loop = loop }

// LeaveLoop reverts EnterLoop. It appends the registered connections to dst, for the loop to flush.
func (v *Via) LeaveLoop(dst []Flusher) []Flusher {
	dst = append(dst, v.promised...)
	clear(v.promised)
	v.promised, v.received, v.now, v.loop = v.promised[:0], 0, 0, nil
	return dst
}
