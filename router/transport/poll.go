package transport

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"iter"
	"math"
	"net"
	"os"
	"sync"
	"time"
)

// longPollSession is a long-poll session: an in-memory connection whose other end is served by HTTP requests.
// Queues, limits and closing work as on any connection. A message counts as written when a request
// has received it, and a request that sends waits until the session has read its messages.
type longPollSession struct {
	id      string
	batch   batching
	httpEnd net.Conn // the HTTP handlers' end of a net.Pipe; conn has the other end
	conn    *conn
	idle    *time.Timer
	timeout time.Duration

	sending sync.Mutex // held by the request that sends

	mu       sync.Mutex
	current  *receiveRequest // the latest receive request, while it waits
	reading  sync.Mutex      // held by the HTTP request that receives messages; guards p.unsent
	unsent   []byte          // frames read from httpEnd but not yet sent in a response; the last may be incomplete
	reserved int             // bytes charged to the memory budget for p.unsent; guarded by p.reading
	ended    bool            // true once the session has ended, so the idle timer stays stopped
	fetched  chan struct{}   // signals that the client has fetched all buffered frames; has capacity 1
}

// receiveRequest is a long-poll request that waits for messages. done is closed when a newer request replaces it.
type receiveRequest struct{ done chan struct{} }

// pollPipeConn is the session's end of a long-poll pipe. It reports the local address of the HTTP connection.
type pollPipeConn struct {
	net.Conn
	local net.Addr
}

func (c *pollPipeConn) LocalAddr() net.Addr { return c.local }

// startIdle restarts the session's idle timer, unless a request is waiting or the session has ended.
func (p *longPollSession) startIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ended && p.current == nil {
		p.idle.Reset(p.timeout)
	}
}

// expire ends a session whose client has not polled within the idle timeout.
func (p *longPollSession) expire() {
	p.conn.stats.Silences.Add(1)
	p.conn.fail(ErrSilent)
}

// end stops the idle timer and closes the pipe. It is called when the session is over.
func (p *longPollSession) end() {
	p.mu.Lock()
	p.ended = true
	p.idle.Stop()
	p.mu.Unlock()
	_ = p.httpEnd.Close()
}

// awaitFetched waits until the client has fetched the last messages of an ended session, but at most for the idle timeout.
func (p *longPollSession) awaitFetched(stop <-chan struct{}) {
	timer := time.NewTimer(p.timeout)
	defer timer.Stop()
	for {
		p.reading.Lock()
		left := p.completeBytes() > 0
		p.reading.Unlock()
		if !left {
			return
		}
		select {
		case <-p.fetched:
		case <-timer.C:
			return
		case <-stop:
			return
		}
	}
}

// send passes messages to the session, which reads them at its own speed.
func (p *longPollSession) send(messages iter.Seq[[]byte]) error {
	p.sending.Lock()
	defer p.sending.Unlock()
	for m := range messages {
		head := binary.BigEndian.AppendUint32(nil, uint32(len(m)))
		if len(m) <= busyReadBufferSize { // copy a small message behind its header, to save a write
			head, m = append(head, m...), nil
		}
		_, err := p.httpEnd.Write(head)
		if err == nil && len(m) > 0 {
			_, err = p.httpEnd.Write(m)
		}
		if err != nil {
			return ErrClosed
		}
	}
	return nil
}

// refuse ends the session because of an oversized message. It writes only the length to the pipe, which makes the session's
// reader fail at its size limit.
func (p *longPollSession) refuse(size int) {
	p.sending.Lock()
	defer p.sending.Unlock()
	_, _ = p.httpEnd.Write(binary.BigEndian.AppendUint32(nil, uint32(size)))
}

// receive waits for messages, and passes to the callback either one message or, with batching, all available ones. It
// returns os.ErrDeadlineExceeded if none arrives within the given duration or before ctx ends, or if a later request
// replaces this one.
func (p *longPollSession) receive(ctx context.Context, wait time.Duration, answer func([]byte) error) error {
	me := &receiveRequest{done: make(chan struct{})}
	p.mu.Lock()
	if p.current != nil {
		close(p.current.done)
		_ = p.httpEnd.SetReadDeadline(time.Unix(1, 0))
	}
	p.current = me
	p.idle.Stop()
	p.mu.Unlock()
	defer p.startIdle()
	p.reading.Lock()
	defer p.reading.Unlock()
	defer func() {
		p.mu.Lock()
		if p.current == me {
			p.current = nil
		}
		p.mu.Unlock()
	}()
	p.mu.Lock()
	select {
	case <-me.done:
		p.mu.Unlock()
		return os.ErrDeadlineExceeded
	default:
		_ = p.httpEnd.SetReadDeadline(time.Now().Add(wait))
	}
	p.mu.Unlock()
	stop := context.AfterFunc(ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.current == me {
			_ = p.httpEnd.SetReadDeadline(time.Unix(1, 0))
		}
	})
	defer stop()
	whole := p.completeBytes()
	for whole == 0 {
		if cap(p.unsent)-len(p.unsent) < idleReadBufferSize {
			p.grow(max(4<<10, 2*cap(p.unsent)))
		}
		n, err := p.httpEnd.Read(p.unsent[len(p.unsent):cap(p.unsent)])
		p.unsent = p.unsent[:len(p.unsent)+n]
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			return os.ErrDeadlineExceeded
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe):
			return ErrClosed
		case err != nil:
			return err
		}
		whole = p.completeBytes()
	}
	return p.answer(whole, answer)
}

// answer builds a response body from the complete frames in unsent[:whole], and passes it to the callback answer. Without
// batching it uses only the first frame.
func (p *longPollSession) answer(whole int, answer func([]byte) error) error {
	frames := p.unsent[:whole]
	var body []byte
	switch p.batch {
	case unbatched:
		_, n := frameAt(frames)
		body, whole = frames[batchPrefix:n], n
	case batchLengths: // the pipe's frames already have this format
		body = frames
	case batchLines:
		for rest := frames; len(rest) > 0; {
			_, n := frameAt(rest)
			body = append(append(body, rest[batchPrefix:n]...), separator)
			rest = rest[n:]
		}
	}
	err := answer(body)
	p.unsent = p.unsent[:copy(p.unsent, p.unsent[whole:])]
	if len(p.unsent) == 0 {
		p.drop()
		select {
		case p.fetched <- struct{}{}:
		default:
		}
	}
	if err != nil { // the message is lost, so the session must end
		p.conn.fail(err)
	}
	return err
}

// grow enlarges the buffer p.unsent. It does not wait for memory, because the same bytes were already charged while they
// were in the connection's outbound queue. Called with the mutex p.reading held.
func (p *longPollSession) grow(size int) {
	grown := make([]byte, len(p.unsent), size)
	copy(grown, p.unsent)
	p.unsent = grown
	if size > busyReadBufferSize {
		p.conn.cfg.Memory.Force(size - p.reserved)
		p.reserved = size
	}
}

// drop frees the buffer p.unsent. Called with the mutex p.reading held.
func (p *longPollSession) drop() {
	p.conn.cfg.Memory.Give(p.reserved)
	p.unsent, p.reserved = nil, 0
}

// frameAt returns the length of the frame at the start of b, with its header, and whether b holds
// all of it.
func frameAt(b []byte) (ok bool, n int) {
	if len(b) < batchPrefix {
		return false, 0
	}
	n = batchPrefix + int(binary.BigEndian.Uint32(b))
	return n <= len(b), n
}

// completeBytes returns how many bytes at the start of p.unsent are complete frames.
func (p *longPollSession) completeBytes() (n int) {
	for {
		ok, size := frameAt(p.unsent[n:])
		if !ok {
			return n
		}
		n += size
	}
}

// pollFraming is the framing in the pipe of a long-poll session: four octets of length, followed by the message.
type pollFraming struct {
	batch batching // the batching of HTTP bodies; the pipe itself has no batches
}

func (*pollFraming) parse(b []byte, most *sizeLimit, f *frame) (bool, error) {
	if len(b) < batchPrefix {
		return false, nil
	}
	n := int(binary.BigEndian.Uint32(b))
	if n > most.bytes {
		return false, most.exceeded(uint64(n))
	}
	*f = frame{kind: frameData, fin: true, header: batchPrefix, length: n}
	return true, nil
}

func (*pollFraming) headerSize(int) int { return batchPrefix }

func (*pollFraming) writeHeader(b []byte, _ frameKind, payload int) {
	binary.BigEndian.PutUint32(b, uint32(payload))
}

func (*pollFraming) maxPayload() int { return math.MaxInt32 }
