package session

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// queuedOverhead is the approximate memory, in bytes, that a queued message uses in addition to its content.
	queuedOverhead = 256
	// A session is congested when more than softEventLimit events wait for conversion or compression. Above maxEvents, its
	// senders block. With limits in bytes alone, small events for many sessions could pile up minutes of work.
	softEventLimit = 64
	maxEvents      = 256
	// Calls may queue up to 1/callBurstDivisor of the connection's hard limit. They stay below that limit even if JSON makes
	// them six times as large, and below the size at which senders block.
	callBurstDivisor = 8
	// maxEncoderWait is the longest wait for earlier messages to be converted or compressed. The sender may read a link
	// between routers, which breaks if it stays unread.
	maxEncoderWait = time.Second
	// linkBytesPerWait is how many bytes a link's reader adds to queues at their limit for each maxEncoderWait that it waits,
	// if its messages are no larger. That is forty times the rate that keeps a link up, because TCP passes a reader's progress
	// on to the writer in steps of megabytes.
	linkBytesPerWait = 1 << 20
)

// sendQueue holds the messages of a session that wait for conversion or compression, and the messages behind them. Its
// goroutine sends them in order. A session has a sendQueue only while messages wait.
//
// At the queue's limit a sender waits for the queue's goroutine, possibly with locks held. This cannot deadlock: the
// goroutine acquires a sender's lock only to report a failed message, and no sender waits during that time.
type sendQueue struct {
	session *Session
	// running is true from the first push until the last message has been sent. It changes with mu held.
	running atomic.Bool

	mu               sync.Mutex
	messages         []*queuedMessage // messages[0] is being sent
	bytes            int              // memory of the messages, also charged to Config.Memory
	events           int              // number of queued events that count against the limits softEventLimit and maxEvents
	reportingFailure bool             // the first message has failed, and its sender is being notified
	stalled          bool             // a sender has waited for maxEncoderWait; reset when the first message leaves
	detached         bool             // the session no longer points to this queue, and nothing is added
	changed          chan struct{}    // closed when a message leaves the queue or fails; nil while no goroutine waits
}

// queuedMessage is an entry of a sendQueue.
type queuedMessage struct {
	Deferred
	event  *transport.Shared // sent instead of Message if it is not nil
	action func()            // called instead of sending if it is not nil

	size           int
	converts       bool
	compresses     bool
	fromRouterLink bool
	retained       bool // exempt from the limits for events; see SendRetained
}

// copyForQueue returns a queue entry with a deep copy of the message, which may point into the sender's read buffer.
func copyForQueue(d Deferred) *queuedMessage {
	e := &queuedMessage{Deferred: d, size: wamp.SizeHint(&d.Message)}
	e.URI = strings.Clone(d.URI)
	e.Dict = d.Dict.Clone()
	e.Payload = d.Payload.Clone()
	if d.Shared != nil {
		e.size += d.Shared.Size
	}
	return e
}

func (m *queuedMessage) cost() int { return queuedOverhead + m.size }

func (m *queuedMessage) needsEncoding() bool { return m.converts || m.compresses }

// countsAsEvent reports whether the message counts against the limits on events that wait for conversion or compression.
func (m *queuedMessage) countsAsEvent() bool {
	return m.Type == wamp.Event && m.needsEncoding() && !m.retained
}

func (m *queuedMessage) finish(err error) (replacement *wamp.Message) {
	if m.Done == nil {
		return nil
	}
	return m.Done(err)
}

// continues reports whether m belongs to the same call as the given message, which has failed. If so, m must not be sent
// either.
func (m *queuedMessage) continues(refused *queuedMessage) bool {
	if m.Request != refused.Request {
		return false
	}
	switch refused.Type {
	case wamp.Result:
		return m.Type == wamp.Result || m.Type == wamp.Error && m.Of == wamp.Call
	case wamp.Invocation: // a later message of a progressive call; the callee still needs the INTERRUPT
		return m.Type == wamp.Invocation
	}
	return false
}

// queueMessage adds a message to the queue, unless the connection is closed.
func (s *Session) queueMessage(via *backlog.Via, e *queuedMessage) error {
	if s.Output().Closed {
		return transport.ErrClosed
	}
	e.compresses = s.compresses(e.size)
	e.fromRouterLink = via.MayBeLinkReader()
	s.push(e)
	return nil
}

// push adds an entry to the session's queue, which it creates if necessary.
func (s *Session) push(e *queuedMessage) {
	for {
		q := s.queue.Load()
		if q == nil {
			s.queue.CompareAndSwap(nil, &sendQueue{session: s})
		} else if q.add(e) {
			return
		}
	}
}

// add appends e, and starts the queue's goroutine if necessary. It returns false if the session no longer uses this queue.
func (q *sendQueue) add(e *queuedMessage) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.detached {
		return false
	}
	q.messages = append(q.messages, e)
	q.bytes += e.cost()
	q.session.cfg.Memory.Force(e.cost())
	if e.countsAsEvent() {
		q.events++
	}
	if !q.running.Swap(true) {
		go q.run(e)
	}
	return true
}

// release subtracts e from the queue's totals, and returns its memory to the budget. Called with mu held.
func (q *sendQueue) release(e *queuedMessage) {
	q.bytes -= e.cost()
	q.session.cfg.Memory.Give(e.cost())
	if e.countsAsEvent() {
		q.events--
	}
}

// run sends the messages until the queue is empty. Consecutive small events share a write to the socket.
func (q *sendQueue) run(first *queuedMessage) {
	var via backlog.Via
	defer via.Flush()
	batched := 0 // bytes of the events that wait for via.Flush
	for e := first; e != nil; e = q.next() {
		batched += e.size
		joinsBatch := e.Type == wamp.Event && batched <= backlog.MaxLinkEncodeBytes
		if !joinsBatch {
			via.Flush()
			batched = 0
		}
		if e.action != nil {
			e.action()
			continue
		}
		if err := q.write(&via, e); err != nil {
			q.refuse(e, err)
		} else {
			e.finish(nil)
		}
		if !joinsBatch {
			via.Flush()
		}
	}
}

// next removes the first message, and returns the next one. If there is none, the queue stops running.
func (q *sendQueue) next() *queuedMessage {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.release(q.messages[0])
	q.messages[0] = nil
	q.messages = q.messages[1:]
	q.reportingFailure = false
	q.stalled = false
	q.wakeWaiters()
	if len(q.messages) > 0 {
		return q.messages[0]
	}
	q.messages = nil
	q.running.Store(false)
	q.detached = true
	q.session.queue.Store(nil)
	return nil
}

// write converts a message and passes it to the connection, which compresses it.
func (q *sendQueue) write(via *backlog.Via, e *queuedMessage) (err error) {
	s := q.session
	if s.Output().Closed {
		return transport.ErrClosed
	}
	if e.needsEncoding() {
		if hold := BeforeEncoding.Load(); hold != nil {
			(*hold)()
		}
		defer budget.AcquireEncoder(s.Realm, e.size, e.fromRouterLink).Release()
	}
	if e.event != nil {
		return s.conn.SendShared(via, e.event)
	}
	if e.Shared != nil {
		e.Payload, err = e.Shared.Convert()
		if err != nil {
			return err
		}
	}
	m, err := s.prepare(&e.Message)
	if err != nil {
		return err
	}
	return s.conn.SendVia(via, m)
}

// refuse handles a failure to send e, the first message of the queue. It notifies the sender through Deferred.Done,
// and drops the later messages of the same call. If Done returns a message, refuse sends that in place of e.
func (q *sendQueue) refuse(e *queuedMessage, err error) {
	q.mu.Lock()
	q.reportingFailure = true
	q.wakeWaiters()
	q.mu.Unlock()

	replacement := e.finish(err)
	conn := q.session.conn
	if q.session.Output().Closed {
		return // the connection is closed, so all later messages fail too
	}
	for _, dropped := range q.dropContinuations(e) {
		dropped.finish(err)
	}
	if replacement != nil && errors.Is(conn.Send(replacement), transport.ErrTooLarge) {
		replacement.Payload = wamp.Payload{} // retry without the error text
		_ = conn.Send(replacement)
	}
}

// dropContinuations removes and returns the later messages of a refused message's call.
func (q *sendQueue) dropContinuations(refused *queuedMessage) (dropped []*queuedMessage) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.messages = slices.DeleteFunc(q.messages, func(e *queuedMessage) bool {
		if e == refused || !e.continues(refused) {
			return false
		}
		q.release(e)
		dropped = append(dropped, e)
		return true
	})
	return dropped
}

// isRunning reports whether a new message has to queue behind others. q may be nil.
func (q *sendQueue) isRunning() bool { return q != nil && q.running.Load() }

// full reports whether messages are queued and, together with the connection's buffer, exceed the connection's soft limit. q
// may be nil.
func (q *sendQueue) full() bool { return q != nil && q.check((*sendQueue).fullLocked) }

// fullFor reports whether a call of size bytes must wait: the queue is full, and the call does not fit behind the message
// that is being converted. q may be nil.
func (q *sendQueue) fullFor(size int) bool {
	return q != nil && q.check(func(q *sendQueue) bool { return q.fullForLocked(size) })
}

// fullForLocked is like fullFor. Called with mu held.
func (q *sendQueue) fullForLocked(size int) bool {
	out := q.session.Output()
	return q.fullLocked() && q.bytes-q.messages[0].cost()+size+out.Unread > max(out.SoftLimit, out.HardLimit/callBurstDivisor)
}

// awaitEncoder waits while only the router's own work keeps a call of size bytes out of the queue, and reports whether the
// call then fits. After a timeout, no sender waits until the first message has been sent.
//
// The timeout counts from when the call was read. Senders of large calls get here one after another, each with a permit to
// convert. If each waited anew, the realm's calls to other callees would get no permit until all these calls were compressed.
func (q *sendQueue) awaitEncoder(via *backlog.Via, size int) (fits bool) {
	readAt := via.Now()
	waited := time.Duration(backlog.Now() - readAt)
	ctx, cancel := context.WithTimeout(context.Background(), maxEncoderWait-waited)
	defer cancel()
	err := q.waitWhile(ctx, via, func() bool {
		fits = !q.fullForLocked(size)
		out := q.session.Output()
		return !fits && out.Unread <= out.SoftLimit && !q.reportingFailure && !q.stalled
	})
	if err != nil {
		q.mu.Lock()
		q.stalled = len(q.messages) > 0
		q.mu.Unlock()
	}
	return fits
}

// farBehind reports whether the queued messages exceed the connection's soft limit, without counting the connection's
// buffer. Streams are slowed down sooner for these messages than for buffered ones, because converting them to the client's
// serialization may multiply their size. q may be nil.
func (q *sendQueue) farBehind() bool {
	return q != nil && q.check(func(q *sendQueue) bool { return q.bytes > q.session.Output().SoftLimit })
}

// check evaluates condition with mu held.
func (q *sendQueue) check(condition func(*sendQueue) bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return condition(q)
}

// fullLocked reports whether messages are queued and, together with the connection's buffer, exceed the connection's soft
// limit. Called with mu held.
func (q *sendQueue) fullLocked() bool {
	out := q.session.Output()
	return q.bytes > 0 && q.bytes+out.Unread > out.SoftLimit
}

// congested reports whether publishers should wait: the queue is full, or more than softEventLimit events wait for conversion or
// compression. q may be nil.
func (q *sendQueue) congested() bool { return q != nil && q.check((*sendQueue).congestedLocked) }

// congestedLocked reports whether publishers should wait, because the queue is full or holds too many events. Called with mu
// held.
func (q *sendQueue) congestedLocked() bool { return q.events > softEventLimit || q.fullLocked() }

// atLimit reports whether the queue is so large that senders must block. Its thresholds are well below those at which
// clients are disconnected, for two reasons. The messages behind a slow conversion reach the connection in one burst, and
// queued copies use the same memory as the buffers of all clients. Called with mu held.
func (q *sendQueue) atLimit() bool {
	if q.reportingFailure || q.bytes <= budget.MaxSmallRequest {
		return false
	}
	out := q.session.Output()
	memory := q.session.cfg.Memory
	lowOnMemory := memory.Limit() > 0 && memory.Used() > memory.Limit()/2
	behindFirst := q.bytes - q.messages[0].cost()
	return lowOnMemory || q.events > maxEvents || behindFirst > out.HardLimit/4 || q.bytes+out.Unread > out.HardLimit
}

// awaitBelowLimit waits until atLimit is false, but no longer than timeout.
func (q *sendQueue) awaitBelowLimit(via *backlog.Via, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_ = q.waitWhile(ctx, via, q.atLimit)
}

// waitWhile waits until a condition is false or ctx ends. The condition is called with mu held, and must be false for an
// empty queue.
func (q *sendQueue) waitWhile(ctx context.Context, via *backlog.Via, condition func() bool) error {
	for {
		q.mu.Lock()
		if !condition() {
			q.mu.Unlock()
			return nil
		}
		if q.changed == nil {
			q.changed = make(chan struct{})
		}
		advanced := q.changed
		q.mu.Unlock()
		via.BeforeWait()
		select {
		case <-advanced:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// wakeWaiters makes waitWhile check its condition again. Called with mu held.
func (q *sendQueue) wakeWaiters() {
	if q.changed != nil {
		close(q.changed)
		q.changed = nil
	}
}
