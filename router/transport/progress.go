package transport

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
)

// A router cannot see a client read. It sees the client's host, or a proxy, accept bytes, and those hold
// megabytes: they accept a burst, and then nothing for minutes while the client reads steadily. A ping waits
// behind all of it. So a peer earns time for the bytes that it has accepted, as long as the slowest reader
// would need for them. It counts as stalled or silent only after that.
//
// Two rules keep the earned time short for a peer that hangs. A peer with much output gets a marked ping once
// in KeepAlive, whose pong proves that all before it was read. And a callee with unread invocations, for which
// callers wait, keeps little of its time whenever it sends something.

const (
	// slowestRead is how many bytes the slowest reader takes in one WriteTimeout: 8 KiB/s by default.
	slowestRead = 80 << 10
	// maxUnread is how many accepted bytes are assumed to be unread at most.
	maxUnread = 8 << 20
	// calleeUnread is how many of them a callee is assumed not to have read when it has sent something.
	calleeUnread = 2 * slowestRead

	// markedPing is the payload of a ping that measures progress.
	markedPing = "read"
)

// timeToRead returns how long the slowest reader takes for bytes that are on their way to it.
func (c *Config) timeToRead(bytes int64) int64 {
	return int64(float64(min(bytes, maxUnread)) / slowestRead * float64(c.WriteTimeout))
}

// readDeadline returns when the slowest reader has read further bytes, if it has read the earlier ones by
// the deadline before.
func (c *Config) readDeadline(before, now, bytes int64) int64 {
	return min(max(before, now)+c.timeToRead(bytes), now+c.timeToRead(maxUnread))
}

// outputSigns are what the goroutines of a connection record for its watcher.
type outputSigns struct {
	written  atomic.Uint32 // bytes that the socket has taken; it wraps around
	sampled  uint32        // written at the last check; belongs to the watcher
	invoked  atomic.Bool   // an INVOCATION was queued that may be unread
	answered atomic.Bool   // the pong for a marked ping has arrived
	progress *progress     // nil while the peer has little to read; belongs to the watcher

	// roundTrips is the number of calls of BeginRoundTrip whose pong has not arrived.
	roundTrips atomic.Int32
}

// progress estimates how far a peer has read. Times are those of the watcher.
type progress struct {
	acked      uint64 // socket.TCPState.Acked at the last check
	acceptedAt int64  // when the peer last accepted bytes
	readBy     int64  // when the slowest reader has read all accepted bytes

	// calleeBy is readBy for the bytes since the peer's last input. readSince is that of the connection at
	// the last check; it changes with input.
	calleeBy  int64
	readSince int64

	// pingedAt is when the last marked ping was queued, or when the estimate began.
	pingedAt int64
	pingOpen bool
	// ahead is how many bytes the peer has to accept before the open ping. It is negative for those behind it.
	ahead int64
	// pingBy is when the slowest reader gets to the open ping. Without one it is readBy.
	pingBy int64
}

// countWritten counts bytes that the socket has taken.
func (p *conn) countWritten(n int) {
	p.stats.BytesOut.Add(uint64(n))
	p.signs.written.Add(uint32(n))
}

// trackProgress updates the estimate. It is called at each check of the watcher.
func (p *conn) trackProgress(now int64) {
	s := &p.signs
	total := s.written.Load()
	written := int64(total - s.sampled)
	s.sampled = total
	blocked := p.takeSince.Load() != 0
	first := s.progress == nil
	if first && !blocked && p.cfg.timeToRead(written) < int64(p.watcher.interval) {
		if s.invoked.Load() {
			s.invoked.Store(false)
		}
		return
	}
	if first {
		s.progress = &progress{pingedAt: now}
		written += writeChunk // a write that is blocked is not counted yet
	}
	g := s.progress
	accepted := written
	state, isTCP := socket.ReadTCPState(rawConn(p.nc))
	if isTCP {
		accepted = int64(state.Acked - g.acked)
		g.acked = state.Acked
	}
	if first {
		accepted = min(accepted, written)
	}
	g.noteInput(p.cfg, now, p.readSince.Load())
	g.accept(p.cfg, now, accepted)
	if s.answered.Swap(false) && g.pingOpen {
		g.confirm(p.cfg, now)
		s.invoked.Store(false)
	}
	idle := !blocked && !state.Unsent && !g.pingOpen
	if idle && g.readBy <= now+int64(p.watcher.interval) {
		s.progress = nil
	}
}

func (g *progress) noteInput(cfg *Config, now, readSince int64) {
	if readSince == 0 || readSince != g.readSince {
		g.calleeBy = now + cfg.timeToRead(calleeUnread)
	}
	g.readSince = readSince
}

func (g *progress) accept(cfg *Config, now, bytes int64) {
	if bytes <= 0 {
		return
	}
	g.acceptedAt = now
	g.readBy = cfg.readDeadline(g.readBy, now, bytes)
	g.calleeBy = cfg.readDeadline(g.calleeBy, now, bytes)
	if !g.pingOpen || g.ahead > 0 {
		g.pingBy = g.readBy
	}
	g.ahead -= bytes
}

// confirm handles the pong for the open ping. Only the bytes behind that ping can be unread.
func (g *progress) confirm(cfg *Config, now int64) {
	behind := max(0, -g.ahead) + writeChunk // ahead was too large by the part of a blocked write
	g.readBy = min(g.readBy, now+cfg.timeToRead(behind))
	g.pingBy = g.readBy
	g.pingOpen = false
}

// stalled reports whether the peer has stopped reading.
func (p *conn) stalled(now int64) bool {
	since := p.takeSince.Load()
	g := p.signs.progress
	if since == 0 || g == nil || now-max(since, g.acceptedAt) <= int64(p.cfg.WriteTimeout) {
		return false
	}
	state, _ := socket.ReadTCPState(rawConn(p.nc))
	hostGone := state.Timeouts >= 2 && state.SinceAck > p.cfg.WriteTimeout
	return hostGone || now > p.limitForCallee(g.readBy)
}

// pingsMayBeUnread reports whether the pings to a silent peer may still wait behind other output.
func (p *conn) pingsMayBeUnread(now int64) bool {
	g := p.signs.progress
	return g != nil && now <= p.limitForCallee(g.pingBy)+int64(p.cfg.WriteTimeout)
}

func (p *conn) limitForCallee(deadline int64) int64 {
	if p.signs.invoked.Load() {
		return min(deadline, p.signs.progress.calleeBy)
	}
	return deadline
}

// markedPingDue reports whether the peer is to get a marked ping now, and then records it as sent.
func (p *conn) markedPingDue(now int64) bool {
	g := p.signs.progress
	if g == nil || g.pingOpen || p.cfg.KeepAlive <= 0 || p.noPings.Load() || now-g.pingedAt < int64(p.cfg.KeepAlive) {
		return false
	}
	state, _ := socket.ReadTCPState(rawConn(p.nc))
	g.ahead = p.out.queued.Load() + int64(state.UnsentBytes)
	g.pingOpen = true
	g.pingedAt = now
	return true
}

// sendMarkedPing queues a marked ping.
func (p *conn) sendMarkedPing() { p.sendPing(markedPing) }

// sendPing queues a ping with a payload.
func (p *conn) sendPing(payload string) {
	p.out.mu.Lock()
	if p.closing.Load() {
		p.out.mu.Unlock()
		return
	}
	p.sendControl(nil, framePing, []byte(payload))
}

// notePong records the payload of a pong.
func (p *conn) notePong(payload []byte) {
	switch string(payload) {
	case markedPing:
		p.signs.answered.Store(true)
	case roundTripPing:
		p.signs.roundTrips.Add(-1)
	}
}

// Drains waits for room, at most for a time. It reports whether there is room, or the peer has taken as
// many bytes meanwhile as make room in a queue that is just full.
func (p *conn) Drains(ctx context.Context, within time.Duration) bool {
	before := p.signs.written.Load()
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	if err := p.WaitRoom(ctx); !errors.Is(err, context.DeadlineExceeded) {
		return !errors.Is(err, ErrClosed)
	}
	return int(p.signs.written.Load()-before) >= p.cfg.SoftLimit/2
}
