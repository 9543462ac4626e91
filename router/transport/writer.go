package transport

import (
	"fmt"
	"net"
	"runtime"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
)

const (
	writeChunk         = 128 << 10       // the most bytes per blocking write; each completed write shows that the peer still reads
	linger             = time.Second     // how long a closed connection waits for the peer to close
	closeReasonTimeout = 3 * time.Second // how long a dropped peer may take to read the reason
)

// writerState is the state of a connection's writer goroutine. The goroutine exits when the connection has sent nothing for
// a while, which frees its stack.
type writerState uint8

const (
	writerAbsent writerState = iota
	writerAsleep             // the writer waits on outbound.wake
	// writerBusy means that no wake-up is needed: the writer will check the buffer again or has exited with the connection,
	// or a reading goroutine is writing.
	writerBusy
)

// maxIdleSweeps is how many periodic checks must find a writer goroutine asleep before it is stopped.
const maxIdleSweeps = 2

// write is the connection's writer goroutine. It returns when it has been idle for a while, or when the connection has
// ended.
func (p *conn) write() {
	var few [2]backlog.Piece
	pieces, err := few[:0], error(nil)
	for err == nil {
		var ended bool
		if pieces, ended = p.nextPieces(pieces[:0]); ended {
			break
		}
		if len(pieces) == 0 {
			return
		}
		failed := p.failure.Load()
		for i := range pieces {
			switch b := pieces[i].Bytes(); {
			case err != nil:
			case i > 0 && p.failure.Load() != failed: // the connection was just dropped: discard the remaining frames, so that its final message is next
				p.out.queued.Add(int64(-len(b)))
			default:
				err = p.writeAll(b)
			}
			p.releasePiece(&pieces[i])
			pieces[i] = backlog.Piece{}
		}
	}
	p.end(err)
	p.watcher.remove(p)
	close(p.done)
}

// nextPieces waits for output, and returns all queued frames. It returns no frames if the writer must exit. ended is true if
// the connection is closing and everything is written.
func (p *conn) nextPieces(dst []backlog.Piece) (pieces []backlog.Piece, ended bool) {
	p.out.mu.Lock()
	for p.out.buf.Len() == 0 {
		if p.closing.Load() {
			p.out.mu.Unlock()
			return nil, true
		}
		if p.out.pingOnly {
			p.out.pingOnly, p.out.writer = false, writerAbsent
			p.out.mu.Unlock()
			return nil, false
		}
		if p.out.wake == nil {
			p.out.wake = make(chan struct{}, 1)
		}
		wake := p.out.wake
		p.out.writer, p.out.idleSweeps = writerAsleep, 0
		p.out.mu.Unlock()
		if _, wanted := <-wake; !wanted {
			return nil, false
		}
		// The goroutine that woke the writer often has more to send, so let it run first.
		runtime.Gosched()
		p.out.mu.Lock()
	}
	pieces = p.takeAndUnlock(dst)
	return pieces, false
}

// takeAndUnlock returns all queued frames. Called with mu held, which it releases.
func (p *conn) takeAndUnlock(dst []backlog.Piece) []backlog.Piece {
	if p.packing != nil {
		p.finishBatch()
	}
	pieces := p.out.buf.Take(dst)
	messages := p.out.messages
	p.out.messages = 0
	p.out.mu.Unlock()
	p.stats.MessagesOut.Add(uint64(messages))
	return pieces
}

// stopIdleWriter ends a writer that has been asleep for a while. It never blocks.
func (p *conn) stopIdleWriter() {
	if !p.out.mu.TryLock() {
		return
	}
	defer p.out.mu.Unlock()
	if p.out.writer != writerAsleep {
		return
	}
	if p.out.idleSweeps++; p.out.idleSweeps >= maxIdleSweeps {
		close(p.out.wake)
		p.out.writer, p.out.wake = writerAbsent, nil
	}
}

// writeAll writes b in chunks, to distinguish a slow peer from one that reads nothing.
func (p *conn) writeAll(b []byte) error {
	for len(b) > 0 {
		chunk := b[:min(len(b), writeChunk)]
		p.writeSince.Store(p.watcher.now())
		n, err := p.sock.Write(chunk)
		p.writeSince.Store(0)
		p.countWritten(n)
		queued := p.out.queued.Add(int64(-len(chunk)))
		if err != nil {
			return err
		}
		b = b[len(chunk):]
		if queued <= int64(p.cfg.SoftLimit)/2 {
			p.out.mu.Lock()
			p.out.wakeWaiters()
			p.out.mu.Unlock()
		}
	}
	return nil
}

// end closes the connection after the last write. If everything was written, it first closes the sending half and discards
// input for at most a second. Closing with unread input would reset the connection, and the reset can overtake the last
// message.
func (p *conn) end(err error) {
	if err != nil {
		err = fmt.Errorf("writing to the peer: %w", err)
		p.failure.CompareAndSwap(nil, &err)
	}
	p.out.mu.Lock()
	p.startClosing()
	p.releaseOutputMemory(p.out.buf.Drop())
	p.out.mu.Unlock()
	nc := p.nc
	if p.loop != nil {
		nc = &p.loop.stream
	}
	if half, ok := nc.(socket.HalfCloser); ok && err == nil && half.CloseWrite() == nil {
		drain(nc)
	}
	_ = nc.Close()
}

const (
	unthrottledDrainBytes = 64 << 10 // bytes of a closing connection's input that are discarded without pauses
	drainPause            = 20 * time.Millisecond
)

// drain discards input until the peer closes the connection or the linger timeout expires. A peer that is still sending a
// large message is read slowly, so that many such peers do not load the router.
func drain(nc net.Conn) {
	if nc.SetReadDeadline(time.Now().Add(linger)) != nil {
		return
	}
	var few [512]byte
	for read := 0; read < unthrottledDrainBytes; {
		n, err := nc.Read(few[:])
		if err != nil {
			return
		}
		read += n
	}
	many := make([]byte, unthrottledDrainBytes)
	for {
		if _, err := nc.Read(many); err != nil {
			return
		}
		time.Sleep(drainPause)
	}
}
