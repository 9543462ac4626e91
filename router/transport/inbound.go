package transport

import (
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	"github.com/gobwas/ws"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop"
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
func (cn *conn) ReadMessage() ([]byte, error) {
	in := &cn.in
	if in.err == nil {
		var message []byte
		if message, in.err = cn.readMessage(); in.err == nil {
			in.messages++
			in.readInterrupted, in.use = false, bufferActive
			if cn.progressAt.Load() != 0 {
				cn.progressAt.Store(0)
			}
			cn.via.Received()
			return message, nil
		}
		if err := in.err; errors.Is(err, ErrSuspended) || errors.Is(err, ErrWoken) {
			in.err = nil
			return nil, err
		}
		cn.endReading()
	}
	return nil, in.err
}

// endReading records the reason for the close frame and releases the input.
func (cn *conn) endReading() {
	cn.via.BeforeWait()
	cn.writeDeferred()
	cn.countMessages()
	code, reason := closeCode(cn.in.err)
	if code == CloseTooBig {
		cn.stats.Oversizes.Add(1)
		cn.noteOversized()
	}
	cn.dropInput()
	cn.out.mu.Lock()
	cn.out.code, cn.out.reason = code, reason
	cn.out.mu.Unlock()
}

// An idle connection keeps the stack frames of all functions from readMessage to the system call. These frames must be small
// for the stack to shrink to 4 KiB, so the errors are created outside those functions.
var (
	errInterleavedMessage     = protocolError(CloseProtocolError, "a WebSocket message begins inside another")
	errUnexpectedContinuation = protocolError(CloseProtocolError, "a WebSocket message is continued that never began")
)

// beginMessage runs once before each message is read. It applies the rate limit, and releases the memory of the previous
// message. batched is true if both messages are in the same batch.
func (cn *conn) beginMessage(batched bool) {
	cn.in.readInterrupted = true
	if cn.in.frame.length >= minImmediateFlushSize && !batched && cn.loop != nil {
		cn.via.Flush()
	}
	cn.awaitRate()
	if !batched && cn.inputMemory.Load() > 0 {
		cn.releaseMessage()
	}
}

func (cn *conn) readMessage() ([]byte, error) {
	in := &cn.in
	batched := cn.packing != nil && len(cn.packing.unreadBatch) > 0
	if !in.readInterrupted {
		cn.beginMessage(batched)
	}
	if batched {
		if err := cn.countFrame(0); err != nil {
			return nil, err
		}
		return cn.nextOfBatch(cn.packing.unreadBatch)
	}
	if cn.closing.Load() {
		return nil, cn.closeReasonOr(ErrClosed)
	}
	for {
		payload, err := cn.readFrame()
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
				return cn.unpackWhole(payload, f.deflated)
			}
			in.inFragmentedMessage, in.deflated = true, f.deflated
			in.fragments = in.fragments[:0]
			if err := cn.appendFragment(payload); err != nil {
				return nil, err
			}
		case frameContinued:
			if !in.inFragmentedMessage {
				return nil, errUnexpectedContinuation
			}
			if err := cn.appendFragment(payload); err != nil {
				return nil, err
			}
			if f.fin {
				in.inFragmentedMessage = false
				return cn.unpackWhole(in.fragments, in.deflated)
			}
		case framePing:
			cn.noPings.Store(false) // a library that sends pings also answers them
			cn.noteControl(framePing)
			cn.pong(payload)
			cn.awaitRate()
		case framePong:
			cn.noteControl(framePong)
			cn.notePong(payload)
			cn.awaitRate()
		case frameClose:
			return nil, parseClose(payload)
		}
	}
}

// noteControl records a ping or a pong.
func (cn *conn) noteControl(kind frameKind) {
	cn.heartbeat.noteControl(kind, cn.in.w > cn.in.r)
	if !cn.in.inFragmentedMessage { // reset the stall timer, which fill may have started by mistaking this ping or pong for part of a large message
		cn.progressAt.Store(0)
	}
}

// appendFragment appends a part of a fragmented message to the earlier ones.
func (cn *conn) appendFragment(payload []byte) error {
	in, most := &cn.in, cn.readLimit.Load()
	n := len(in.fragments) + len(payload)
	if n > most.bytes {
		return most.exceeded(uint64(n))
	}
	if n > cap(in.fragments) {
		size := max(n, min(2*cap(in.fragments), most.bytes))
		if err := cn.chargeBuffer(cap(in.fragments), size); err != nil {
			return err
		}
		in.fragments = budget.Resize(in.fragments, size)[:len(in.fragments)]
	}
	in.fragments = append(in.fragments, payload...)
	return nil
}

// unpackWhole decompresses and splits a complete transport message as needed, and returns its first WAMP message.
func (cn *conn) unpackWhole(b []byte, deflated bool) ([]byte, error) {
	if cn.packing == nil {
		return b, nil
	}
	return cn.unpack(b, deflated)
}

// readFrame reads the next complete frame into in.frame and returns its unmasked payload.
func (cn *conn) readFrame() ([]byte, error) {
	in := &cn.in
	f := &in.frame
	for {
		ok, err := cn.framing.parse(in.buf[in.r:in.w], cn.readLimit.Load(), f)
		if err != nil {
			return nil, err
		}
		total := f.header + f.length
		if ok && in.w-in.r >= total {
			if err := cn.countFrame(f.length); err != nil {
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
		if err := cn.fill(total); err != nil {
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
func (cn *conn) countFrame(length int) error {
	if cn.in.frames >= framesBeforeYield {
		if cn.maySuspend() {
			cn.loop.returnToLoop()
			cn.loop.next = eventloop.AfterOthers
			return ErrSuspended
		}
		cn.in.frames = 0
		cn.via.Flush()
		cn.writeDeferred()
		runtime.Gosched()
		cn.handling.Store(cn.in.dialed)
	}
	cn.in.frames += 1 + length/bytesPerCountedFrame
	return nil
}

// fill reads once from the connection into the read buffer. total is the size of the frame that begins at in.r, or 0 if that
// is not known yet.
func (cn *conn) fill(total int) error {
	in := &cn.in
	// The read below may block, so first write postponed output, and reset the count of frames handled without yielding. In
	// an event loop, loopReader.Step does that instead; for a client that reads its socket directly, Socket.BeforeWait does.
	if cn.loop == nil && (!in.dialed || !cn.sock.Direct()) {
		in.frames = 0
		cn.writeDeferred()
	}
	in.borrowBuffer()
	if size := in.sizeFor(total); size != len(in.buf) {
		if err := cn.resize(size); err != nil {
			return err
		}
	} else {
		in.compact(total)
	}
	if cn.maySuspend() {
		cn.loop.chooseReader(in.messages)
	}
	cn.countMessages()
	if cn.woken.Load() {
		cn.via.Flush()
		cn.woken.Store(false)
		return ErrWoken
	}
	if in.waitStartedAt == 0 {
		in.waitStartedAt = cn.watcher.now()
	}
	if in.w > in.r && cn.inputMemory.Load() > 0 {
		cn.progressAt.CompareAndSwap(0, cn.watcher.now())
	}
	cn.readSince.Store(in.waitStartedAt)
	n, err := cn.read(in.buf[in.w:], total)
	if errors.Is(err, ErrSuspended) { // the event loop goes on waiting for input, so keep readSince, the start of that wait
		cn.releaseBuffer()
		return err
	}
	cn.readSince.Store(0)
	if n > 0 {
		if in.dialed {
			cn.handling.Store(true)
		}
		in.w += n
		cn.stats.BytesIn.Add(uint64(n))
		cn.unansweredPings.Store(0)
		cn.heartbeat.noteInput()
		cn.watch.Load().Input()
		in.adaptBufferSize(time.Duration(cn.watcher.now() - in.waitStartedAt))
		in.waitStartedAt = 0
		if cn.inputMemory.Load() > 0 {
			cn.recordInputProgress(n)
		}
		if cn.closing.Load() {
			return cn.closeReasonOr(ErrClosed)
		}
		return nil
	}
	return cn.readFailed(err)
}

// readFailed returns the error for a read without data.
func (cn *conn) readFailed(err error) error {
	in := &cn.in
	switch {
	case cn.closing.Load():
		return cn.closeReasonOr(err)
	case errors.Is(err, io.EOF) && in.r != in.w:
		return fmt.Errorf("reading from the peer: %w", io.ErrUnexpectedEOF)
	case errors.Is(err, io.EOF):
		return io.EOF
	case err == nil:
		return nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		cn.afterReadInterrupt()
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
func (cn *conn) resize(size int) error {
	in := &cn.in
	if size > in.maxUncharged || len(in.buf) > in.maxUncharged {
		if err := cn.chargeBuffer(len(in.buf), size); err != nil {
			return err
		}
	}
	in.move(size)
	cn.largeBuffer.Store(size > maxUnchargedInHandshake)
	return nil
}

func (in *inbound) move(size int) {
	in.buf, in.r, in.w = budget.Resize(in.buf[in.r:in.w], size), 0, in.w-in.r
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

func (cn *conn) countMessages() {
	if n := cn.in.messages; n > 0 {
		cn.stats.MessagesIn.Add(uint64(n))
		cn.in.messages = 0
	}
}
