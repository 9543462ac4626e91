package transport

import (
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	"github.com/gobwas/ws"

	"github.com/wamp-operator/wamp-operator/router/internal/base/bufcopy"
	"github.com/wamp-operator/wamp-operator/router/internal/base/eventloop"
)

const (
	idleReadBufferSize = 512      // size of the read buffer of a quiet connection
	busyReadBufferSize = 32 << 10 // size up to which full reads grow the buffer; messages may be larger
	maxKeptReadBuffer  = 16 << 20 // largest buffer that is kept after a large message, unless memory is short
	quietPeriod        = 5 * time.Second

	smallReadsBeforeShrink = 64 // the buffer is halved after this many reads in a row used less than a quarter of it
)

// inbound is the state of a connection's reading goroutine. buf[r:w] holds the bytes that have arrived and are not parsed
// yet.
type inbound struct {
	buf                 []byte
	r, w                int
	use                 bufferUse
	targetSize          int          // the buffer size that suits recent traffic
	smallReadCount      int          // consecutive reads that used less than a quarter of the target buffer size
	frame               frame        // the header of the last frame
	fragments           []byte       // the fragments of the current message so far
	inFragmentedMessage bool         // true while a fragmented message is incomplete
	deflated            bool         // true if the fragmented message is compressed
	messages            int          // messages read but not yet added to Stats
	err                 error        // the first error, which is returned from then on
	limiter             *rateLimiter // nil without a message rate limit
	frames              int          // frames handled since the last read or pass of the event loop; see framesBeforeYield
	readInterrupted     bool         // the last ReadMessage was interrupted, and the next one continues it
	maxUncharged        int          // buffers up to this size are not charged to the memory budget
	bytesSinceProgress  int          // bytes of a large message received since its progress was last recorded
	dialed              bool         // true for a client, whose reading goroutine may also write; see deferWrite
	waitStartedAt       int64        // watcher.now() at the start of the current wait for input, or 0
	pongsRefilledAt     int64        // when the token bucket for pongs is full again; see mayPong
}

func (in *inbound) start(early []byte) {
	in.targetSize = max(idleReadBufferSize, len(early))
	in.buf = make([]byte, in.targetSize)
	in.w = copy(in.buf, early)
}

// ReadMessage implements Conn.
func (p *conn) ReadMessage() ([]byte, error) {
	in := &p.in
	if in.err == nil {
		var message []byte
		if message, in.err = p.readMessage(); in.err == nil {
			in.messages++
			in.readInterrupted, in.use = false, bufferActive
			if p.progressAt.Load() != 0 {
				p.progressAt.Store(0)
			}
			p.via.Received()
			return message, nil
		}
		if err := in.err; errors.Is(err, ErrSuspended) || errors.Is(err, ErrWoken) {
			in.err = nil
			return nil, err
		}
		p.endReading()
	}
	return nil, in.err
}

// endReading records the reason for the close frame and releases the input.
func (p *conn) endReading() {
	p.via.BeforeWait()
	p.writeDeferred()
	p.countMessages()
	code, reason := closeCode(p.in.err)
	if code == CloseTooBig {
		p.stats.Oversizes.Add(1)
		p.noteOversized()
	}
	p.dropInput()
	p.out.mu.Lock()
	p.out.code, p.out.reason = code, reason
	p.out.mu.Unlock()
}

// An idle connection keeps the stack frames of all functions from readMessage to the system call. These frames must be small
// for the stack to shrink to 4 KiB, so the errors are created outside those functions.
var (
	errInterleavedMessage     = protocolError(CloseProtocolError, "a WebSocket message begins inside another")
	errUnexpectedContinuation = protocolError(CloseProtocolError, "a WebSocket message is continued that never began")
)

// beginMessage runs once before each message is read. It applies the rate limit, and releases the memory of the previous
// message. batched is true if both messages are in the same batch.
func (p *conn) beginMessage(batched bool) {
	p.in.readInterrupted = true
	if p.in.frame.length >= minImmediateFlushSize && !batched && p.loop != nil {
		p.via.Flush()
	}
	p.awaitRate()
	if !batched && p.inputMemory.Load() > 0 {
		p.releaseMessage()
	}
}

func (p *conn) readMessage() ([]byte, error) {
	in := &p.in
	batched := p.packing != nil && len(p.packing.unreadBatch) > 0
	if !in.readInterrupted {
		p.beginMessage(batched)
	}
	if batched {
		if err := p.countFrame(0); err != nil {
			return nil, err
		}
		return p.nextOfBatch(p.packing.unreadBatch)
	}
	if p.closing.Load() {
		return nil, p.closeReasonOr(ErrClosed)
	}
	for {
		payload, err := p.readFrame()
		f := &in.frame
		if err != nil {
			return nil, err
		}
		switch f.kind {
		case frameData:
			if in.inFragmentedMessage {
				return nil, errInterleavedMessage
			}
			if f.fin {
				return p.unpackWhole(payload, f.deflated)
			}
			in.inFragmentedMessage, in.deflated = true, f.deflated
			in.fragments = in.fragments[:0]
			if err := p.appendFragment(payload); err != nil {
				return nil, err
			}
		case frameContinued:
			if !in.inFragmentedMessage {
				return nil, errUnexpectedContinuation
			}
			if err := p.appendFragment(payload); err != nil {
				return nil, err
			}
			if f.fin {
				in.inFragmentedMessage = false
				return p.unpackWhole(in.fragments, in.deflated)
			}
		case framePing:
			p.noPings.Store(false) // a library that sends pings also answers them
			p.noteControl(framePing)
			p.pong(payload)
			p.awaitRate()
		case framePong:
			p.noteControl(framePong)
			p.notePong(payload)
			p.awaitRate()
		case frameClose:
			return nil, parseClose(payload)
		}
	}
}

// noteControl records a ping or a pong.
func (p *conn) noteControl(kind frameKind) {
	p.heartbeat.noteControl(kind, p.in.w > p.in.r)
	if !p.in.inFragmentedMessage { // reset the stall timer, which fill may have started by mistaking this ping or pong for part of a large message
		p.progressAt.Store(0)
	}
}

// appendFragment appends a part of a fragmented message to the earlier ones.
func (p *conn) appendFragment(payload []byte) error {
	in, most := &p.in, p.readLimit.Load()
	n := len(in.fragments) + len(payload)
	if n > most.bytes {
		return most.exceeded(uint64(n))
	}
	if n > cap(in.fragments) {
		size := max(n, min(2*cap(in.fragments), most.bytes))
		if err := p.chargeBuffer(cap(in.fragments), size); err != nil {
			return err
		}
		in.fragments = bufcopy.Resize(in.fragments, size)[:len(in.fragments)]
	}
	in.fragments = append(in.fragments, payload...)
	return nil
}

// unpackWhole decompresses and splits a complete transport message as needed, and returns its first WAMP message.
func (p *conn) unpackWhole(b []byte, deflated bool) ([]byte, error) {
	if p.packing == nil {
		return b, nil
	}
	return p.unpack(b, deflated)
}

// readFrame reads the next complete frame into in.frame and returns its unmasked payload.
func (p *conn) readFrame() ([]byte, error) {
	in := &p.in
	f := &in.frame
	for {
		ok, err := p.framing.parse(in.buf[in.r:in.w], p.readLimit.Load(), f)
		if err != nil {
			return nil, err
		}
		total := f.header + f.length
		if ok && in.w-in.r >= total {
			if err := p.countFrame(f.length); err != nil {
				return nil, err
			}
			payload := in.buf[in.r+f.header : in.r+total : in.r+total]
			in.r += total
			if f.masked {
				ws.Cipher(payload, f.mask, 0)
			}
			return payload, nil
		}
		if !ok {
			total = 0
		}
		if err := p.fill(total); err != nil {
			return nil, err
		}
	}
}

// framesBeforeYield is how many frames of one read are handled before the goroutine yields the processor. Clients that wait
// for answers rarely send that many at once. Clients that send continuously would otherwise keep the processor until the
// scheduler preempts them after ten milliseconds. An event loop moves on to its next connection after the same number.
const framesBeforeYield = 64

// bytesPerCountedFrame makes a reader of large frames yield the processor sooner: this many bytes of payload count as one
// more frame toward the limit framesBeforeYield.
const bytesPerCountedFrame = 4 << 10

// countFrame counts a frame, or a message of a batch, before it is handled. After framesBeforeYield it yields the processor. In
// an event loop it returns ErrSuspended instead, so that other connections are served.
func (p *conn) countFrame(length int) error {
	if p.in.frames >= framesBeforeYield {
		if p.maySuspend() {
			p.loop.returnToLoop()
			p.loop.next = eventloop.AfterOthers
			return ErrSuspended
		}
		p.in.frames = 0
		p.via.Flush()
		p.writeDeferred()
		runtime.Gosched()
		p.handling.Store(p.in.dialed)
	}
	p.in.frames += 1 + length/bytesPerCountedFrame
	return nil
}

// fill reads once from the connection into the read buffer. total is the size of the frame that begins at in.r, or 0 if that
// is not known yet.
func (p *conn) fill(total int) error {
	in := &p.in
	// The read below may block, so first write postponed output, and reset the count of frames handled without yielding. In
	// an event loop, loopReader.Step does that instead; for a client that reads its socket directly, Socket.BeforeWait does.
	if p.loop == nil && (!in.dialed || !p.sock.Direct()) {
		in.frames = 0
		p.writeDeferred()
	}
	in.borrowBuffer()
	if size := in.sizeFor(total); size != len(in.buf) {
		if err := p.resize(size); err != nil {
			return err
		}
	} else {
		in.compact(total)
	}
	if p.maySuspend() {
		p.loop.chooseReader(in.messages)
	}
	p.countMessages()
	if p.woken.Load() {
		p.via.Flush()
		p.woken.Store(false)
		return ErrWoken
	}
	if in.waitStartedAt == 0 {
		in.waitStartedAt = p.watcher.now()
	}
	if in.w > in.r && p.inputMemory.Load() > 0 {
		p.progressAt.CompareAndSwap(0, p.watcher.now())
	}
	p.readSince.Store(in.waitStartedAt)
	n, err := p.read(in.buf[in.w:], total)
	if errors.Is(err, ErrSuspended) { // the event loop goes on waiting for input, so keep readSince, the start of that wait
		p.releaseBuffer()
		return err
	}
	p.readSince.Store(0)
	if n > 0 {
		if in.dialed {
			p.handling.Store(true)
		}
		in.w += n
		p.stats.BytesIn.Add(uint64(n))
		p.unansweredPings.Store(0)
		p.heartbeat.noteInput()
		p.watch.Load().Input()
		in.adaptBufferSize(time.Duration(p.watcher.now() - in.waitStartedAt))
		in.waitStartedAt = 0
		if p.inputMemory.Load() > 0 {
			p.recordInputProgress(n)
		}
		if p.closing.Load() {
			return p.closeReasonOr(ErrClosed)
		}
		return nil
	}
	return p.readFailed(err)
}

// readFailed returns the error for a read without data.
func (p *conn) readFailed(err error) error {
	in := &p.in
	switch {
	case p.closing.Load():
		return p.closeReasonOr(err)
	case errors.Is(err, io.EOF) && in.r != in.w:
		return fmt.Errorf("reading from the peer: %w", io.ErrUnexpectedEOF)
	case errors.Is(err, io.EOF):
		return io.EOF
	case err == nil:
		return nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		p.afterReadInterrupt()
		return nil
	}
	return fmt.Errorf("reading from the peer: %w", err)
}

// sizeFor returns the size of the read buffer for receiving a frame of total bytes, and remembers it for the next frame.
// total is 0 if it is unknown. The buffer grows to at most twice the bytes that have arrived, so a peer cannot allocate
// memory just by announcing a length.
func (in *inbound) sizeFor(total int) int {
	have, size := in.w-in.r, in.targetSize
	switch {
	case total <= size:
		return size
	case have < len(in.buf) && len(in.buf) <= 2*total:
		size = max(size, len(in.buf))
	case have < len(in.buf): // shrink a buffer that is more than twice as large as this frame
		size = max(size, total)
	default:
		size = max(size, min(total, 2*have))
	}
	in.targetSize = max(in.targetSize, min(size, maxKeptReadBuffer))
	return size
}

// resize moves the unparsed input into a new read buffer of the given size, and adjusts the memory budget.
func (p *conn) resize(size int) error {
	in := &p.in
	if size > in.maxUncharged || len(in.buf) > in.maxUncharged {
		if err := p.chargeBuffer(len(in.buf), size); err != nil {
			return err
		}
	}
	in.move(size)
	p.largeBuffer.Store(size > maxUnchargedInHandshake)
	return nil
}

func (in *inbound) move(size int) {
	in.buf, in.r, in.w = bufcopy.Resize(in.buf[in.r:in.w], size), 0, in.w-in.r
}

// compact moves the unparsed data to the start of the buffer if the rest of the current frame needs the space. total is the
// frame's size in bytes.
func (in *inbound) compact(total int) {
	if in.r == in.w || in.r > 0 && (in.w == len(in.buf) || in.r+total > len(in.buf)) {
		in.w = copy(in.buf, in.buf[in.r:in.w])
		in.r = 0
	}
}

// adaptBufferSize adjusts the target size of the read buffer after a read. A read that filled the buffer increases it, many
// small reads decrease it, and a long wait resets it to the minimum.
func (in *inbound) adaptBufferSize(waited time.Duration) {
	switch {
	case waited >= quietPeriod:
		in.targetSize, in.smallReadCount = idleReadBufferSize, 0
	case in.w == len(in.buf):
		in.targetSize, in.smallReadCount = max(in.targetSize, min(2*in.targetSize, busyReadBufferSize)), 0
	case in.w-in.r >= in.targetSize/4:
		in.smallReadCount = 0
	default:
		if in.smallReadCount++; in.smallReadCount == smallReadsBeforeShrink {
			in.targetSize, in.smallReadCount = max(in.targetSize/2, idleReadBufferSize), 0
		}
	}
}

func (p *conn) countMessages() {
	if n := p.in.messages; n > 0 {
		p.stats.MessagesIn.Add(uint64(n))
		p.in.messages = 0
	}
}
