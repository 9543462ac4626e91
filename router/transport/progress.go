package transport

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// A router cannot see a client read. It only sees the client's host, or a proxy, accept bytes, and their buffers hold
// megabytes: they accept a burst, and then nothing for minutes while the client reads steadily. A ping waits behind all
// these bytes. So a peer's deadline is extended by the time that the slowest tolerated reader would need for the accepted
// bytes. Only after that is the peer treated as stalled or silent.
//
// Two rules ensure that a hanging peer is detected soon, despite the time allowed for reading buffered output. First, a peer
// with much output gets a ping with a special payload once per KeepAlive, whose pong proves that all earlier output was
// read. Second, the time allowed to a callee with unread invocations is cut short whenever it sends something, because
// callers are waiting.

const (
	// minBytesPerTimeout is how many bytes the slowest tolerated peer reads in one WriteTimeout: 8 KiB/s by default.
	minBytesPerTimeout = 80 << 10
	// maxUnread is the most unread bytes that are assumed to be buffered in a peer's host and proxies.
	maxUnread = 8 << 20
	// maxCalleeUnread is the most unread bytes that are assumed to be buffered for a callee that has just sent something.
	maxCalleeUnread = 2 * minBytesPerTimeout

	// pauseTimeouts is how many times WriteTimeout the reader of a stream may accept nothing, however small its buffers are.
	pauseTimeouts = 3

	// progressPing is the payload of a ping whose pong shows that the peer has read all output up to that ping.
	progressPing = "read"
)

// timeToRead returns how many nanoseconds a peer needs to read the given number of bytes at the lowest tolerated rate. The
// number is capped at maxUnread.
func (c *Config) timeToRead(bytes int64) int64 {
	return int64(float64(min(bytes, maxUnread)) / minBytesPerTimeout * float64(c.WriteTimeout))
}

// readDeadline extends an earlier deadline (before) by the time that a peer needs to read the given number of bytes at the
// lowest tolerated rate. The result is never further from now than the time to read maxUnread bytes.
func (c *Config) readDeadline(before, now, bytes int64) int64 {
	return min(max(before, now)+c.timeToRead(bytes), now+c.timeToRead(maxUnread))
}

// peerReadSignals holds the observations from which the periodic check of a connection estimates how much of its output the
// peer has read. The connection's goroutines record them.
type peerReadSignals struct {
	written            atomic.Uint32     // total bytes that the socket has accepted; wraps around
	writtenAtLastCheck uint32            // the total of written bytes at the last periodic check; only that check uses it
	invocationQueued   atomic.Bool       // an INVOCATION was queued that may be unread
	mayPause           atomic.Bool       // the peer has received a stream; see pauseTimeouts
	pongReceived       atomic.Bool       // the peer has answered the ping that measures how far it has read
	progress           *peerReadProgress // nil while the peer has little to read; only the periodic check uses it

	// roundTrips counts the pending checks (BeginRoundTrip) that the peer has read all earlier output. Each ends with a
	// pong.
	roundTrips atomic.Int32
}

// peerReadProgress estimates how far a peer has read. Its times are on the clock of watcher.now.
type peerReadProgress struct {
	acked      uint64 // bytes that the peer's TCP had acknowledged at the last check
	acceptedAt int64  // when the peer last accepted bytes
	readBy     int64  // when the slowest tolerated peer would have read all accepted bytes

	// calleeReadBy is the deadline by which a callee must have read its output. It is stricter than for other peers, because
	// callers are waiting: it allows for only maxCalleeUnread bytes, plus those sent since the callee's last input.
	// readSince is a copy of conn.readSince from the last periodic check; a change reveals new input.
	calleeReadBy int64
	readSince    int64

	// pingedAt is when the last ping that measures the peer's reading (progressPing) was queued, or else when the estimate
	// began.
	pingedAt    int64
	pingPending bool
	// bytesBeforePing is how many bytes of output the peer must still accept before it gets the pending ping, whose pong
	// will show how far it has read. It becomes negative as the peer accepts bytes behind that ping.
	bytesBeforePing int64
	// pingReadBy is when a peer that reads at the lowest tolerated rate would reach the pending ping in its input. Without a
	// pending ping it equals readBy.
	pingReadBy int64
}

// countWritten records that the socket has accepted n bytes.
func (cn *conn) countWritten(n int) {
	cn.stats.BytesOut.Add(uint64(n))
	cn.peerReadSignals.written.Add(uint32(n))
}

// trackProgress updates the estimate of how far the peer has read. The watcher calls it at each periodic check.
func (cn *conn) trackProgress(now int64) {
	s := &cn.peerReadSignals
	total := s.written.Load()
	written := int64(total - s.writtenAtLastCheck)
	s.writtenAtLastCheck = total
	blocked := cn.writeSince.Load() != 0
	first := s.progress == nil
	if first && !blocked && cn.cfg.timeToRead(written) < int64(cn.watcher.interval) {
		if s.invocationQueued.Load() {
			s.invocationQueued.Store(false)
		}
		return
	}
	if first {
		s.progress = &peerReadProgress{pingedAt: now}
		written += writeChunk // the socket may have accepted part of a blocked write, which written omits
	}
	g := s.progress
	accepted := written
	state, isTCP := socket.ReadTCPState(rawConn(cn.nc))
	if isTCP {
		accepted = int64(state.Acked - g.acked)
		g.acked = state.Acked
	}
	if first {
		accepted = min(accepted, written)
	}
	g.noteInput(cn.cfg, now, cn.readSince.Load())
	g.recordAccepted(cn.cfg, now, accepted)
	if s.pongReceived.Swap(false) && g.pingPending {
		g.recordPong(cn.cfg, now)
		s.invocationQueued.Store(false)
	}
	idle := !blocked && !state.Unsent && !g.pingPending
	if idle && g.readBy <= now+int64(cn.watcher.interval) {
		s.progress = nil
	}
}

func (p *peerReadProgress) noteInput(cfg *Config, now, readSince int64) {
	if readSince == 0 || readSince != p.readSince {
		p.calleeReadBy = now + cfg.timeToRead(maxCalleeUnread)
	}
	p.readSince = readSince
}

func (p *peerReadProgress) recordAccepted(cfg *Config, now, bytes int64) {
	if bytes <= 0 {
		return
	}
	p.acceptedAt = now
	p.readBy = cfg.readDeadline(p.readBy, now, bytes)
	p.calleeReadBy = cfg.readDeadline(p.calleeReadBy, now, bytes)
	if !p.pingPending || p.bytesBeforePing > 0 {
		p.pingReadBy = p.readBy
	}
	p.bytesBeforePing -= bytes
}

// recordPong shortens the read deadlines after a pong has shown that the peer has read all output up to the ping. Only the
// bytes behind that ping can still be unread.
func (p *peerReadProgress) recordPong(cfg *Config, now int64) {
	behind := max(0, -p.bytesBeforePing) + writeChunk // bytesBeforePing may have included the accepted part of a blocked write
	p.readBy = min(p.readBy, now+cfg.timeToRead(behind))
	p.pingReadBy = p.readBy
	p.pingPending = false
}

// stalled reports whether the peer has stopped reading.
func (cn *conn) stalled(now int64) bool {
	since := cn.writeSince.Load()
	g := cn.peerReadSignals.progress
	if since == 0 || g == nil || now-max(since, g.acceptedAt) <= int64(cn.cfg.WriteTimeout) {
		return false
	}
	state, _ := socket.ReadTCPState(rawConn(cn.nc))
	hostGone := state.Timeouts >= 2 && state.SinceAck > cn.cfg.WriteTimeout
	deadline := g.readBy
	if cn.peerReadSignals.mayPause.Load() {
		deadline = max(deadline, g.acceptedAt+pauseTimeouts*int64(cn.cfg.WriteTimeout))
	}
	return hostGone || now > cn.limitForCallee(deadline)
}

// AllowPauses implements Conn.
func (cn *conn) AllowPauses() { cn.peerReadSignals.mayPause.Store(true) }

// pingsMayBeUnread reports whether the pings to a silent peer may still wait behind other output.
func (cn *conn) pingsMayBeUnread(now int64) bool {
	g := cn.peerReadSignals.progress
	return g != nil && now <= cn.limitForCallee(g.pingReadBy)+int64(cn.cfg.WriteTimeout)
}

func (cn *conn) limitForCallee(deadline int64) int64 {
	if cn.peerReadSignals.invocationQueued.Load() {
		return min(deadline, cn.peerReadSignals.progress.calleeReadBy)
	}
	return deadline
}

// claimProgressPing reports whether the peer should now get a ping that measures how far it has read. If so, it records the ping
// as sent.
func (cn *conn) claimProgressPing(now int64) bool {
	g := cn.peerReadSignals.progress
	if g == nil || g.pingPending || cn.cfg.KeepAlive <= 0 || cn.noPings.Load() || now-g.pingedAt < int64(cn.cfg.KeepAlive) {
		return false
	}
	state, _ := socket.ReadTCPState(rawConn(cn.nc))
	g.bytesBeforePing = cn.out.queued.Load() + int64(state.UnsentBytes)
	g.pingPending = true
	g.pingedAt = now
	return true
}

func (cn *conn) sendProgressPing() { cn.sendPing(progressPing) }

// sendPing queues a ping with a payload.
func (cn *conn) sendPing(payload string) {
	cn.out.mu.Lock()
	if cn.closing.Load() {
		cn.out.mu.Unlock()
		return
	}
	cn.sendControl(nil, framePing, []byte(payload))
}

// notePong records a pong whose payload shows that the peer has read all output up to the ping (progressPing or
// roundTripPing).
func (cn *conn) notePong(payload []byte) {
	switch string(payload) {
	case progressPing:
		cn.peerReadSignals.pongReceived.Store(true)
	case roundTripPing:
		cn.peerReadSignals.roundTrips.Add(-1)
	}
}

// AwaitDrain implements Conn. The peer reads fast enough if it has meanwhile read SoftLimit/2 bytes, which would have made
// room had the queue been only at its limit.
func (cn *conn) AwaitDrain(ctx context.Context, within time.Duration) bool {
	before := cn.peerReadSignals.written.Load()
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	if err := cn.WaitRoom(ctx); !errors.Is(err, context.DeadlineExceeded) {
		return !errors.Is(err, ErrClosed)
	}
	return int(cn.peerReadSignals.written.Load()-before) >= cn.cfg.SoftLimit/2
}
