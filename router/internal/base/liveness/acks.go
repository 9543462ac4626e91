package liveness

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
)

const (
	// minSilence is the shortest silence after which a host is unreachable.
	minSilence = time.Second
	// silentRTOs is that silence in retransmission timeouts. Linux sends a segment at 0, 1, 2 and 4
	// timeouts, so all four were lost: with 2% loss each way, that happens to one lone segment in 400,000.
	silentRTOs = 5
	// minAttempts is how many segments or probes in a row must be unanswered. Time alone proves nothing,
	// since the probes of a full window are up to two minutes apart.
	minAttempts = 3
	// maxDoublings keeps a doubled retransmission timeout from overflowing.
	maxDoublings = 16
)

// acks decides from samples of a TCP connection whether the peer's host is unreachable.
type acks struct {
	answered socket.TCPState // the last sample that showed an answer
	segments uint32          // of the previous sample
	waiting  bool            // an earlier sample showed an unanswered attempt, or was followed by a ping
	silence  time.Duration   // since that sample, or since the attempt if timeouts tell its age
	overdue  time.Duration   // since the first sample that showed minAttempts
	suspect  bool            // there was such a sample
	sent     uint32          // of the previous sample
	further  int             // samples in the silence that showed more segments sent
	due      time.Duration   // until more silence makes the host unreachable; 0 if that is not known
	// unreachable stays set until the host answers.
	unreachable bool
}

// observe adds a sample that was taken elapsed after the previous one.
func (a *acks) observe(s socket.TCPState, elapsed time.Duration) {
	// While the peer has room for data in flight, only an acknowledgement of it counts: its own
	// retransmissions also arrive over a line that is broken one way.
	arrived := s.Segments != a.segments && (!s.InFlight || !s.WindowOpen)
	if a.segments == 0 || arrived || s.Progress != a.answered.Progress {
		a.restart(s)
	}
	if a.waiting {
		a.silence += elapsed
		if s.Sent != a.sent && s.WindowOpen {
			a.further++
		}
	}
	a.segments, a.sent, a.due = s.Segments, s.Sent, 0
	// Each new segment postpones the kernel's retransmissions, but any that arrived would be acknowledged too.
	attempts := max(a.attempts(s), a.further)
	a.waiting = a.waiting || attempts > 0
	if attempts < minAttempts {
		return
	}
	if a.suspect {
		a.overdue += elapsed
	}
	a.suspect, a.due = true, max(0, s.RTO-a.overdue, max(minSilence, silentRTOs*s.RTO)-a.silence)
	a.unreachable = a.unreachable || a.due == 0
}

// restart forgets the samples before one that shows an answer. If the router was busy, that sample comes late, and
// may show timeouts that followed the answer. They count: the kernel doubles its pause after each, so waiting for
// others in their place would take much longer than the router was busy.
func (a *acks) restart(s socket.TCPState) {
	// The kernel counts timeouts anew when data is acknowledged in order.
	counted := a.segments == 0 || s.Acked != a.answered.Acked
	*a = acks{answered: s}
	if !counted || s.Timeouts == 0 {
		return
	}
	a.answered.Timeouts = 0
	a.silence = min(s.SinceAck, s.RTO<<min(s.Timeouts, maxDoublings)-s.RTO)
}

// attempts returns how often the kernel has tried to reach the peer since its last answer.
func (a *acks) attempts(s socket.TCPState) int {
	// Without a route nothing is sent: then only timeouts and probes are counted, and data stays unsent.
	n := int(s.Probes) + max(int(s.Retransmitted-a.answered.Retransmitted), int(s.Timeouts)-int(a.answered.Timeouts))
	if s.InFlight || s.Unsent && s.WindowOpen {
		n++
	}
	return n
}
