package memnet

import (
	"cmp"
	"math/bits"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

const (
	// retransmissionTimeout is that of Linux on a fast network.
	retransmissionTimeout = 204 * time.Millisecond
	// defaultKeepAlive is the interval of keep-alive probes that package net sets.
	defaultKeepAlive = 15 * time.Second
)

// ShowAcknowledgements lets the peers of a host read the TCP state of their connections to it, so that routers can tell
// whether it is cut off or only paused. Other hosts look like hosts behind a proxy.
func (h *Host) ShowAcknowledgements() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.showsAcks = true
}

// sender is the kernel's state for one direction of a connection. A host acknowledges at once unless it is cut off.
type sender struct {
	segments, acked uint32 // the segments with data that were sent, and those of them that were acknowledged
	probesAcked     uint32
	lastAck         time.Time
	unackedSince    time.Time // when the oldest unacknowledged segment was sent
	keepAlive       time.Duration
	// probesFrom is the earliest time of a keep-alive probe: when its interval was last set.
	probesFrom time.Time
}

// isCut reports whether segments or their acknowledgements are lost.
func (f *flow) isCut() bool {
	_, there := f.net.cuts[direction{f.from.ip, f.to.ip}]
	_, back := f.net.cuts[direction{f.to.ip, f.from.ip}]
	return there || back || f.to.dark
}

// countSegment records that a segment with data was sent.
func (f *flow) countSegment() {
	s := &f.sender
	if s.acked == s.segments {
		s.unackedSince = time.Now()
	}
	s.segments++
	if !f.isCut() {
		s.acked = s.segments
		s.lastAck = time.Now()
	}
}

// unansweredProbes returns how many keep-alive probes were sent since the last acknowledgement.
func (s *sender) unansweredProbes() int64 {
	interval := cmp.Or(s.keepAlive, defaultKeepAlive)
	first := s.lastAck.Add(interval)
	if first.Before(s.probesFrom) {
		first = s.probesFrom
	}
	if time.Now().Before(first) {
		return 0
	}
	return 1 + int64(time.Since(first)/interval)
}

var _ socket.Emulator = (*endpoint)(nil)

// TCPState implements socket.Emulator.
func (c *endpoint) TCPState() (socket.TCPState, bool) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if !c.out.to.showsAcks || c.out.writeEnd {
		return socket.TCPState{}, false
	}
	s := &c.out.sender
	if !c.out.isCut() && (s.acked != s.segments || s.unansweredProbes() > 0) {
		s.acked = s.segments
		s.probesAcked++
		s.lastAck = time.Now()
	}
	state := socket.TCPState{
		Segments: 1 + s.acked + s.probesAcked + c.in.received, Received: c.in.received, Progress: s.acked, Acked: uint64(s.acked),
		Sent: s.segments, InFlight: s.acked != s.segments, WindowOpen: true, RTO: retransmissionTimeout, SinceAck: time.Since(s.lastAck),
	}
	if state.InFlight { // the timeout doubles with each retransmission
		state.Timeouts = uint8(bits.Len64(uint64(time.Since(s.unackedSince)/retransmissionTimeout)+1) - 1)
	} else {
		state.Probes = uint8(min(s.unansweredProbes(), 127))
	}
	return state, true
}

// SetKeepAlive implements socket.Emulator.
func (c *endpoint) SetKeepAlive(interval time.Duration) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.out.sender.keepAlive = interval
	c.out.sender.probesFrom = time.Now()
}
