package transport

import (
	"fmt"
	"net"
	"runtime"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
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
func (cn *conn) write() {
	var few [2]backlog.Piece
	pieces, err := few[:0], error(nil)
	for err == nil {
		var ended bool
		if pieces, ended = cn.nextPieces(pieces[:0]); ended {
			break
		}
		if len(pieces) == 0 {
			return
		}
		failed := cn.failure.Load()
		for i := range pieces {
			switch b := pieces[i].Bytes(); {
			case err != nil:
			case i > 0 && cn.failure.Load() != failed: // the connection was just dropped: discard the remaining frames, so that its final message is next
				cn.out.queued.Add(int64(-len(b)))
			default:
				err = cn.writeAll(b)
			}
			cn.releasePiece(&pieces[i])
			pieces[i] = backlog.Piece{}
		}
	}
	cn.end(err)
	cn.watcher.remove(cn)
	close(cn.done)
}

// nextPieces waits for output, and returns all queued frames. It returns no frames if the writer must exit. ended is true if
// the connection is closing and everything is written.
func (cn *conn) nextPieces(dst []backlog.Piece) (pieces []backlog.Piece, ended bool) {
	cn.out.mu.Lock()
	for cn.out.buf.Len() == 0 {
		if cn.closing.Load() {
			cn.out.mu.Unlock()
			return nil, true
		}
		if cn.out.pingOnly {
			cn.out.pingOnly, cn.out.writer = false, writerAbsent
			cn.out.mu.Unlock()
			return nil, false
		}
		if cn.out.wake == nil {
			cn.out.wake = make(chan struct{}, 1)
		}
		wake := cn.out.wake
		cn.out.writer, cn.out.idleSweeps = writerAsleep, 0
		cn.out.mu.Unlock()
		if _, wanted := <-wake; !wanted {
			return nil, false
		}
		// The goroutine that woke the writer often has more to send, so let it run first.
		runtime.Gosched()
		cn.out.mu.Lock()
	}
	pieces = cn.takeAndUnlock(dst)
	return pieces, false
}

// takeAndUnlock returns all queued frames. Called with mu held, which it releases.
func (cn *conn) takeAndUnlock(dst []backlog.Piece) []backlog.Piece {
	if cn.packing != nil {
		cn.finishBatch()
	}
	pieces := cn.out.buf.Take(dst)
	messages := cn.out.messages
	cn.out.messages = 0
	cn.out.mu.Unlock()
	cn.stats.MessagesOut.Add(uint64(messages))
	return pieces
}

// stopIdleWriter ends a writer that has been asleep for a while. It never blocks.
func (cn *conn) stopIdleWriter() {
	if !cn.out.mu.TryLock() {
		return
	}
	defer cn.out.mu.Unlock()
	if cn.out.writer != writerAsleep {
		return
	}
	if cn.out.idleSweeps++; cn.out.idleSweeps >= maxIdleSweeps {
		close(cn.out.wake)
		cn.out.writer, cn.out.wake = writerAbsent, nil
	}
}

// writeAll writes b in chunks, to distinguish a slow peer from one that reads nothing.
func (cn *conn) writeAll(b []byte) error {
	for len(b) > 0 {
		chunk := b[:min(len(b), writeChunk)]
		cn.writeSince.Store(cn.watcher.now())
		n, err := cn.sock.Write(chunk)
		cn.writeSince.Store(0)
		cn.countWritten(n)
		queued := cn.out.queued.Add(int64(-len(chunk)))
		if err != nil {
			return err
		}
		b = b[len(chunk):]
		if queued <= int64(cn.cfg.SoftLimit)/2 {
			cn.out.mu.Lock()
			cn.out.wakeWaiters()
			cn.out.mu.Unlock()
		}
	}
	return nil
}

// end closes the connection after the last write. If everything was written, it first closes the sending half and discards
// input for at most a second. Closing with unread input would reset the connection, and the reset can overtake the last
// message.
func (cn *conn) end(err error) {
	if err != nil {
		err = fmt.Errorf("writing to the peer: %w", err)
		cn.failure.CompareAndSwap(nil, &err)
	}
	cn.out.mu.Lock()
	cn.startClosing()
	cn.releaseOutputMemory(cn.out.buf.Drop())
	cn.out.mu.Unlock()
	nc := cn.nc
	if cn.loop != nil {
		nc = &cn.loop.stream
	}
	if err == nil {
		closeWriteAndDrain(nc)
	}
	_ = nc.Close()
}

// closeWriteAndDrain closes the sending half of nc and drains its input. It does nothing if nc cannot be half-closed.
func closeWriteAndDrain(nc net.Conn) {
	if half, ok := nc.(socket.HalfCloser); ok && half.CloseWrite() == nil {
		drain(nc)
	}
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
