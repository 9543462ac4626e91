package liveness

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

const (
	// minSilence is the shortest silence after which a host is unreachable.
	minSilence = time.Second
	// silentRTOs is the silence after which a host is unreachable, in TCP retransmission timeouts. Linux sends a segment at
	// 0, 1, 2 and 4 timeouts, so all four were lost: with 2% loss each way, that happens to one lone segment in 400,000.
	silentRTOs = 5
	// minAttempts is how many TCP segments or probes in a row must be unanswered before a host is unreachable. Time alone
	// proves nothing, since the probes of a full receive window are up to two minutes apart.
	minAttempts = 3
	// maxRTODoublings keeps a doubled retransmission timeout from overflowing.
	maxRTODoublings = 16
)

// tcpAckTracker decides from samples of a TCP connection whether the peer's host is unreachable.
type tcpAckTracker struct {
	stateAtLastAnswer socket.TCPState // the last sample of the TCP state that showed an answer from the peer
	segments          uint32          // TCPState.Segments of the previous sample
	waiting           bool            // true if a segment, probe or ping is unanswered
	// silence is how long a TCP segment, probe or ping has been unanswered. If retransmission timeouts reveal the segment's
	// age, it includes the time before the router noticed.
	silence          time.Duration
	sinceSuspected   time.Duration // time since a sample first showed minAttempts unanswered TCP segments or probes
	suspect          bool          // true once a sample has shown minAttempts unanswered TCP segments or probes
	sent             uint32        // TCPState.Sent of the previous sample
	sendsInSilence   int           // number of samples that showed newly sent segments while the peer was silent
	untilUnreachable time.Duration // time left until the host is unreachable; 0 if unknown
	// unreachable stays set until the host answers.
	unreachable bool
	// answered is true if the last sample showed an answer from the peer.
	answered bool
}

// observe adds a sample of the TCP state. elapsed is the time since the previous sample.
func (a *tcpAckTracker) observe(s socket.TCPState, elapsed time.Duration) {
	// While data is in flight and the peer's window is open, only an acknowledgement proves that the peer is reachable. The
	// peer's own retransmissions also arrive over a path that is broken in one direction.
	arrived := s.Segments != a.segments && (!s.InFlight || !s.WindowOpen)
	answered := a.segments == 0 || arrived || s.Progress != a.stateAtLastAnswer.Progress
	if answered {
		a.restart(s)
	}
	a.answered = answered
	if a.waiting {
		a.silence += elapsed
		if s.Sent != a.sent && s.WindowOpen {
			a.sendsInSilence++
		}
	}
	a.segments, a.sent, a.untilUnreachable = s.Segments, s.Sent, 0
	// Each new segment postpones the kernel's retransmissions. So count new segments as attempts too: the peer would have
	// acknowledged any that arrived.
	attempts := max(a.attempts(s), a.sendsInSilence)
	a.waiting = a.waiting || attempts > 0
	if attempts < minAttempts {
		return
	}
	if a.suspect {
		a.sinceSuspected += elapsed
	}
	a.suspect, a.untilUnreachable = true, max(0, s.RTO-a.sinceSuspected, max(minSilence, silentRTOs*s.RTO)-a.silence)
	a.unreachable = a.unreachable || a.untilUnreachable == 0
}

// restart resets the tracker, because the TCP state s shows that the peer has answered. A busy router reads that state late,
// so s may already show retransmission timeouts that followed the answer. They count as new silence. Waiting for further
// timeouts would take much longer than the router was busy, since the kernel doubles its pause after each.
func (a *tcpAckTracker) restart(s socket.TCPState) {
	// The kernel resets s.Timeouts when data is acknowledged in order. So if s.Acked has changed, all these retransmission
	// timeouts came after the peer's answer.
	counted := a.segments == 0 || s.Acked != a.stateAtLastAnswer.Acked
	*a = tcpAckTracker{stateAtLastAnswer: s}
	if !counted || s.Timeouts == 0 {
		return
	}
	a.stateAtLastAnswer.Timeouts = 0
	a.silence = min(s.SinceAck, s.RTO<<min(s.Timeouts, maxRTODoublings)-s.RTO)
}

// attempts returns how often the kernel has tried to reach the peer since its last answer.
func (a *tcpAckTracker) attempts(s socket.TCPState) int {
	// Count retransmission timeouts and unsent data as attempts too: without a route to the peer, the kernel sends nothing,
	// and counts only timeouts and probes.
	n := int(s.Probes) + max(int(s.Retransmitted-a.stateAtLastAnswer.Retransmitted), int(s.Timeouts)-int(a.stateAtLastAnswer.Timeouts))
	if s.InFlight || s.Unsent && s.WindowOpen {
		n++
	}
	return n
}
