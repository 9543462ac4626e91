package transport

import (
	"net"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

const (
	// The TCP keep-alive settings that package net applies to accepted connections.
	defaultProbeInterval = 15 * time.Second
	defaultProbes        = 9
	// maxProbes is the largest count of TCP keep-alive probes that Linux accepts. It is used so that the router drops a
	// silent connection before the kernel does. The kernel would send its TCP reset only once, so a client whose network
	// recovers later would miss it and never reconnect.
	maxProbes = 127
)

// silenceError is an error with its own text that matches ErrSilent in errors.Is.
type silenceError string

func (s silenceError) Error() string      { return string(s) }
func (silenceError) Is(target error) bool { return target == ErrSilent }

// livenessConn implements liveness.Conn.
type livenessConn struct{ p *conn }

// Liveness implements Conn.
func (cn *conn) Liveness() liveness.Conn { return livenessConn{cn} }

func (c livenessConn) Watch() *liveness.Watch { return c.p.watch.Load() }
func (c livenessConn) Queued() bool           { return c.p.out.queued.Load() > 0 }
func (c livenessConn) Reading() bool          { return c.p.readSince.Load() != 0 }
func (c livenessConn) CanPing() bool          { return c.p.kind != LongPoll && !c.p.noPings.Load() }

// Attach wakes the previous Watch, so that the Monitor releases it at the next check.
func (c livenessConn) Attach(w *liveness.Watch) { c.p.watch.Swap(w).Wake() }

func (c livenessConn) TCPState() (socket.TCPState, bool) { return socket.ReadTCPState(rawConn(c.p.nc)) }

func (c livenessConn) ProbeEvery(interval time.Duration) {
	count := maxProbes
	if interval == 0 {
		interval, count = c.p.probeInterval(), defaultProbes
	}
	socket.SetKeepAlive(rawConn(c.p.nc), min(interval, c.p.probeInterval()), count)
}

func (c livenessConn) SetRawSocketPings(on bool) {
	if c.p.kind != RawSocket {
		return
	}
	if c.p.noPings.Store(!on); c.p.probeInterval() != defaultProbeInterval {
		c.ProbeEvery(0)
	}
}

func (c livenessConn) Ping() {
	var via backlog.Via
	c.p.ping(&via)
	via.Flush()
}

func (c livenessConn) Drop(why string) {
	if !c.p.closing.Load() {
		c.p.stats.Silences.Add(1)
		c.p.fail(silenceError(why))
	}
}

// probeInterval returns the interval of TCP keep-alive probes. For a peer that cannot be pinged, the probes replace pings,
// and so are at least as frequent.
func (cn *conn) probeInterval() time.Duration {
	if cn.noPings.Load() && cn.cfg.KeepAlive > 0 {
		return min(cn.cfg.KeepAlive, defaultProbeInterval)
	}
	return defaultProbeInterval
}

// checkHost drops the peer if its host is gone. It is for peers that pings cannot test.
func (cn *conn) checkHost() {
	if cn.cfg.hostIsGone(rawConn(cn.nc)) {
		livenessConn{cn}.Drop("the peer's host acknowledged nothing for three times limits.keepAlive")
	}
}

// hostIsGone reports whether the peer's host has acknowledged nothing for three times KeepAlive, the time that two unanswered
// pings take. With data in flight, the kernel would keep trying for a quarter of an hour.
func (c *Config) hostIsGone(raw net.Conn) bool {
	s, ok := socket.ReadTCPState(raw)
	return ok && c.KeepAlive > 0 && s.SinceAck >= 3*c.KeepAlive && max(s.Probes, s.Timeouts) >= 2
}
