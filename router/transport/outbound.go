package transport

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Send implements Conn.
func (p *conn) Send(m *wamp.Message) error { return p.SendVia(nil, m) }

// SendVia implements Conn.
func (p *conn) SendVia(via *backlog.Via, m *wamp.Message) error {
	foreign := m.Dict.Raw != nil && m.Dict.Format != p.format ||
		!m.Payload.Empty() && m.Payload.Format != p.format
	if foreign {
		return p.sendTranscoded(via, m)
	}
	if m.Type == wamp.Invocation && !p.peerReadSignals.invocationQueued.Load() {
		p.peerReadSignals.invocationQueued.Store(true)
	}
	if p.packing != nil {
		return p.sendPacked(via, m, nil)
	}
	p.out.mu.Lock()
	start, head, err := p.beginFrame(wamp.SizeHint(m))
	if err == nil {
		p.out.buf.Last = wamp.Append(p.out.buf.Last, p.format, m)
	}
	return p.finishFrame(via, frameData, start, head, err)
}

// sendTranscoded sends a message that has parts in another serialization. It transcodes them before out.mu is locked.
func (p *conn) sendTranscoded(via *backlog.Via, m *wamp.Message) error {
	own := *m
	var err error
	if own.Dict, err = m.Dict.InWithin(p.format, p.SendLimit()); err != nil {
		return fmt.Errorf("sending %s: %w", m.Type, asTooLarge(err))
	}
	if own.Payload, err = m.Payload.InWithin(p.format, p.SendLimit()); err != nil {
		return fmt.Errorf("sending %s: %w", m.Type, asTooLarge(err))
	}
	return p.SendVia(via, &own)
}

// SendEncoded implements Conn.
func (p *conn) SendEncoded(message []byte) error { return p.SendEncodedVia(nil, message) }

// SendEncodedVia implements backlog.EncodedSender.
func (p *conn) SendEncodedVia(via *backlog.Via, message []byte) error {
	if p.packing != nil {
		return p.sendPacked(via, nil, message)
	}
	p.out.mu.Lock()
	start, head, err := p.beginFrame(len(message))
	if err == nil {
		p.out.buf.Last = append(p.out.buf.Last, message...)
	}
	return p.finishFrame(via, frameData, start, head, err)
}

// zeros are appended to reserve space for a header.
var zeros [16]byte

// beginFrame starts a data frame of about n bytes and reserves its header. Called with mu held.
func (p *conn) beginFrame(n int) (start, head int, err error) {
	if p.closing.Load() {
		return 0, 0, ErrClosed
	}
	p.reserve(n + len(zeros))
	start, head = len(p.out.buf.Last), p.framing.headerSize(n)
	p.out.buf.Last = append(p.out.buf.Last, zeros[:head]...)
	return start, head, nil
}

// finishFrame completes the frame that beginFrame started, or removes it after an error, and releases out.mu. The header's
// size was estimated from the size of the message; the payload is moved only if that estimate was wrong.
func (p *conn) finishFrame(via *backlog.Via, kind frameKind, start, head int, err error) error {
	if err != nil {
		p.out.mu.Unlock()
		return err
	}
	n := len(p.out.buf.Last) - start - head
	if p.framing.headerSize(n) != head {
		head = p.fitHeader(start, head, n)
	}
	before := p.out.queued.Load()
	if n > p.framing.maxPayload() || !p.mayQueue(before, int64(head+n)) {
		p.out.buf.Last = p.out.buf.Last[:start]
		p.out.mu.Unlock()
		if n > p.framing.maxPayload() {
			return ErrTooLarge
		}
		return p.dropOverflow()
	}
	p.framing.writeHeader(p.out.buf.Last[start:], kind, n)
	p.out.messages++
	p.wakeAndUnlock(via, head+n)
	return nil
}

// fitHeader resizes the space reserved for the header of the buffer's last frame to suit a payload of n bytes, and returns
// the new header size. start is the frame's offset, and head the size reserved so far. Called with out.mu held.
func (p *conn) fitHeader(start, head, n int) int {
	h := p.framing.headerSize(n)
	if h == head {
		return h
	}
	if h > head {
		p.out.buf.Last = append(p.out.buf.Last, zeros[:h-head]...)
	}
	copy(p.out.buf.Last[start+h:], p.out.buf.Last[start+head:start+head+n])
	p.out.buf.Last = p.out.buf.Last[:start+h+n]
	return h
}

// wakeAndUnlock adds n to the queued bytes, arranges for the queue to be written, and releases out.mu. If the sending
// goroutine batches its writes (via is not nil), the write waits for its next flush. Otherwise the writer goroutine is woken
// or started.
func (p *conn) wakeAndUnlock(via *backlog.Via, n int) {
	p.out.queued.Add(int64(n))
	p.watch.Load().Wake()
	before := p.out.writer
	if via != nil && via.Soon && before != writerBusy && p.deferWrite() {
		p.out.mu.Unlock()
		return
	}
	if via != nil && before != writerBusy {
		again := p.out.flushScheduled
		p.out.flushScheduled = true
		p.out.mu.Unlock()
		if !again {
			via.Promise(p)
		}
		return
	}
	p.out.writer = writerBusy
	wake := p.out.wake
	p.out.mu.Unlock()
	switch before {
	case writerAsleep:
		wake <- struct{}{}
	case writerAbsent:
		go p.write()
	}
}

// sendControl queues a control frame. Called with mu held, which it releases.
func (p *conn) sendControl(via *backlog.Via, kind frameKind, payload []byte) {
	if p.packing != nil {
		p.finishBatch()
	}
	p.reserve(len(payload) + len(zeros))
	start, head := len(p.out.buf.Last), p.framing.headerSize(len(payload))
	p.out.buf.Last = append(append(p.out.buf.Last, zeros[:head]...), payload...)
	p.framing.writeHeader(p.out.buf.Last[start:], kind, len(payload))
	p.wakeAndUnlock(via, head+len(payload))
}

// ping sends a ping to a silent peer.
func (p *conn) ping(via *backlog.Via) {
	p.out.mu.Lock()
	if p.closing.Load() {
		p.out.mu.Unlock()
		return
	}
	p.out.pingOnly = p.out.writer == writerAbsent && !p.sock.Direct()
	p.sendControl(via, framePing, nil)
}

// pong answers a ping.
func (p *conn) pong(payload []byte) {
	p.out.mu.Lock()
	if p.closing.Load() || p.Full() && !p.in.mayPong(len(payload)) {
		p.out.mu.Unlock()
		return
	}
	var via *backlog.Via
	if p.maySuspend() {
		via = &p.via
	}
	p.sendControl(via, framePong, payload)
}

// These constants limit the rate of pongs while a connection's outbound queue is full.
const (
	// pongInterval is the average time between two pongs to a peer whose outbound queue is full.
	pongInterval = 100 * time.Millisecond
	// pongBurst is how many pongs may be sent at once to a peer whose outbound queue is full. Pings arrive together after
	// the network or the router has stalled.
	pongBurst = 64
	// largestPong is the largest payload of a pong to a peer whose outbound queue is full. It is WebSocket's limit for
	// control frames.
	largestPong = 125
)

// mayPong reports whether a ping may be answered although the outbound queue is full. Some must be, because a callee with
// waiting calls has a full queue most of the time. But a flood of pings must not grow the queue further.
func (in *inbound) mayPong(size int) bool {
	now := monotonic()
	paidUntil := now + int64(pongInterval)
	if in.pongsRefilledAt != 0 {
		paidUntil = max(in.pongsRefilledAt, now) + int64(pongInterval)
	}
	if size > largestPong || time.Duration(paidUntil-now) > pongBurst*pongInterval {
		return false
	}
	in.pongsRefilledAt = paidUntil
	return true
}

// Full implements Conn.
func (p *conn) Full() bool {
	queued := p.out.queued.Load()
	return queued > int64(p.cfg.SoftLimit) || queued > guaranteedBacklog && budgetExhausted(p.cfg.Memory)
}

// FarBehind reports whether the peer has so much unread output that senders must slow down even if they ignore Full, as the
// callees of progressive results do. That is the case if the outbound queue is Full, and either exceeds
// (HardLimit-MaxMessage)/4 or more than half of the router's memory is in use.
func (p *conn) FarBehind() bool {
	if !p.Full() {
		return false
	}
	limit := p.cfg.Memory.Limit()
	return p.out.queued.Load() > int64(p.cfg.HardLimit-p.cfg.MaxMessage)/4 || limit > 0 && p.cfg.Memory.Used() > limit/2
}

// PeerClosed implements Conn.
func (p *conn) PeerClosed() bool {
	if p.loop != nil {
		return p.loop.stream.raw.PeerClosed()
	}
	return socket.PeerClosed(rawConn(p.nc))
}

// WaitRoom implements Conn.
func (p *conn) WaitRoom(ctx context.Context) error {
	for {
		p.out.mu.Lock()
		if p.closing.Load() {
			p.out.mu.Unlock()
			return ErrClosed
		}
		if !p.Full() {
			p.out.mu.Unlock()
			return nil
		}
		if p.out.spaceAvailable == nil {
			p.out.spaceAvailable = make(chan struct{})
		}
		room := p.out.spaceAvailable
		p.out.mu.Unlock()
		select {
		case <-room:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// wakeWaiters wakes the goroutines that wait for space in the outbound queue. Called with mu held.
func (o *outbound) wakeWaiters() {
	if o.spaceAvailable != nil {
		close(o.spaceAvailable)
		o.spaceAvailable = nil
	}
}

// Close implements Conn.
func (p *conn) Close() {
	p.out.mu.Lock()
	p.close(p.out.code, p.out.reason, nil, p.cfg.CloseTimeout)
}

// CloseWith implements Conn.
func (p *conn) CloseWith(code CloseCode, reason string) {
	var last *wamp.Message
	if !p.closing.Load() {
		last = p.lastMessage(&CloseError{Code: code, Reason: reason})
	}
	p.out.mu.Lock()
	p.close(code, reason, last, p.cfg.CloseTimeout)
}

// close begins a graceful close. It queues a WebSocket close frame or, on other transports, the given last message if that
// is not nil. The peer has the given duration to read the remaining output. Called with out.mu held, which it releases.
func (p *conn) close(code CloseCode, reason string, last *wamp.Message, within time.Duration) {
	if p.closing.Load() {
		p.out.mu.Unlock()
		return
	}
	p.startClosing()
	p.closeDeadline.Store(p.watcher.now() + int64(within))
	if p.kind == WebSocket {
		p.sendControl(nil, frameClose, closePayload(code, reason))
		return
	}
	n := 0
	if last != nil {
		n = p.queueLast(last)
	}
	p.wakeAndUnlock(nil, n)
}

// queueLast appends a message to the buffer of a connection that is closing, and returns its size.
// A message that exceeds the peer's maximum size is left out. Called with mu held.
func (p *conn) queueLast(m *wamp.Message) int {
	p.reserve(wamp.SizeHint(m) + len(zeros))
	b := &p.out.buf
	start, head := len(b.Last), p.framing.headerSize(wamp.SizeHint(m))
	b.Last = wamp.Append(append(b.Last, zeros[:head]...), p.format, m)
	n := len(b.Last) - start - head
	if n > p.framing.maxPayload() {
		b.Last = b.Last[:start]
		return 0
	}
	p.framing.writeHeader(b.Last[start:], frameData, n)
	p.out.messages++
	return head + n
}

// startClosing makes further sends fail, and wakes the goroutines that wait for room in the queue or for memory. Called with
// out.mu held.
func (p *conn) startClosing() {
	p.closing.Store(true)
	p.out.wakeWaiters()
	if stop := p.memoryWait.Load(); stop != nil {
		(*stop)()
	}
}

// Abort implements Conn.
func (p *conn) Abort() {
	p.out.mu.Lock()
	p.startClosing()
	p.out.queued.Add(int64(-p.out.buf.Len()))
	p.releaseOutputMemory(p.out.buf.Drop())
	p.out.messages = 0
	_ = rawConn(p.nc).Close()
	p.wakeAndUnlock(nil, 0)
}
