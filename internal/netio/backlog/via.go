package backlog

import (
	"runtime"
	"sync/atomic"
	"time"
)

// Flusher is a connection with queued messages.
type Flusher interface {
	// Flush starts writing the queued messages, and does not block. If now is true, the calling goroutine writes as much as
	// it can without waiting. The connection's writer goroutine writes the rest.
	Flush(now bool)
}

// Via batches the writes caused by a goroutine that reads a connection. The reader passes its Via with each message that it
// sends in response to its input. The destination then need not wake its writer goroutine, because the reader flushes all
// destinations before it reads again or waits. After one received message the reader does the writes itself; after several
// it wakes the writers, which will have more to write. Only the reading goroutine uses its Via. Other goroutines pass nil,
// which wakes writers at once.
type Via struct {
	// Soon, if true, leaves the write to the destination's own reading goroutine while that goroutine is handling input. It
	// then writes before it waits for more input. This is for dialed (client) connections.
	Soon bool

	linkReader bool // true if the goroutine reads a link to another router
	// compressedEventBytes counts the bytes of events that the goroutine has compressed since the last Flush. It is at most
	// MaxLinkEncodeBytes.
	compressedEventBytes int32

	messagesRead int
	toFlush      []Flusher
	readAt       Moment // when the current messages were read; 0 until Now is called
	readerID     uint32
	loop         Loop // nil unless the goroutine runs an event loop
}

// Loop is an event loop, whose goroutine reads many connections and must not wait.
type Loop interface {
	// HandOver continues the loop in another goroutine.
	HandOver()
}

var lastReaderID atomic.Uint32

// Number returns a number that identifies the reading goroutine that owns v, for spreading goroutines over shards. It
// returns 0 if v is nil.
func (v *Via) Number() uint32 {
	if v == nil {
		return 0
	}
	if v.readerID == 0 {
		v.readerID = lastReaderID.Add(1)
	}
	return v.readerID
}

// Moment is a time in nanoseconds since the start of the process. It is never 0.
type Moment int64

var processStart = time.Now()

// Now returns the current time as a Moment.
func Now() Moment { return Moment(time.Since(processStart)) + 1 }

// Time converts m to a time with a monotonic clock reading.
func (m Moment) Time() time.Time { return processStart.Add(time.Duration(m - 1)) }

// Now returns when the goroutine read the messages that it is handling. It reads the clock once for all these messages. For
// a nil Via it returns the current time.
func (v *Via) Now() Moment {
	if v != nil && v.readAt != 0 {
		return v.readAt
	}
	return v.readClock()
}

// readClock is the slow path of Now. It is separate so that Now can be inlined.
func (v *Via) readClock() Moment {
	if v == nil {
		return Now()
	}
	v.readAt = Now()
	return v.readAt
}

// Received counts a message that the goroutine has read. After several messages, Flush wakes the writer goroutines instead
// of writing directly.
func (v *Via) Received() { v.messagesRead++ }

// Busy makes the next Flush wake the connections' writer goroutines instead of writing directly.
func (v *Via) Busy() { v.messagesRead = 2 }

// Promise registers a connection to be flushed by the next Flush. The caller must not register the connection again before
// that.
func (v *Via) Promise(f Flusher) { v.toFlush = append(v.toFlush, f) }

// Flush starts the writes of all connections for which the goroutine has queued messages. The goroutine must call it before
// it reads again, and when it ends. Before any other wait it calls BeforeWait.
func (v *Via) Flush() {
	now := v.messagesRead <= 1 || v.loop != nil
	v.messagesRead, v.readAt = 0, 0
	v.compressedEventBytes = 0
	for i, f := range v.toFlush {
		v.toFlush[i] = nil
		f.Flush(now)
	}
	v.toFlush = v.toFlush[:0]
}

// writesBeforeYield is how many connections WriteAll writes to before it yields the processor.
const writesBeforeYield = 64

// WriteAll is like Flush, but always writes to the connections from the calling goroutine, however many there are. It lets
// other goroutines run in between.
func (v *Via) WriteAll() {
	for i, f := range v.toFlush {
		f.Flush(true)
		if i%writesBeforeYield == writesBeforeYield-1 {
			runtime.Gosched()
		}
	}
	clear(v.toFlush)
	v.toFlush = v.toFlush[:0]
	v.Flush()
}

// BeforeWait must be called before the goroutine blocks or begins long work. It flushes the registered connections. If the
// goroutine runs an event loop, another goroutine takes the loop over. BeforeWait does nothing on a nil Via.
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

// BeforeLongWork must be called before the goroutine sends to many connections. If the goroutine runs an event loop, another
// goroutine takes the loop over. The next Flush wakes the writer goroutines, so that they share the system calls.
// BeforeLongWork does nothing on a nil Via.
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

// LeaveLoop records that the reader no longer runs in an event loop. It appends the connections with postponed writes to
// dst, for the loop to flush.
func (v *Via) LeaveLoop(dst []Flusher) []Flusher {
	dst = append(dst, v.toFlush...)
	clear(v.toFlush)
	v.toFlush, v.messagesRead, v.readAt, v.loop = v.toFlush[:0], 0, 0, nil
	return dst
}
