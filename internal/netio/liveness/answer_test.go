package liveness

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// mutePeer answers no ping, and records the interval of its keep-alive probes.
type mutePeer struct {
	*peer
	probeInterval time.Duration
}

func (*mutePeer) OpenRoundTrips() int                 { return 1 }
func (p *mutePeer) ProbeEvery(interval time.Duration) { p.probeInterval = interval }

func TestClientThatReadsItsBacklogIsNotSilent(t *testing.T) {
	for name, x := range map[string]struct {
		change func(s *socket.TCPState, at time.Duration)
		silent bool
	}{
		"reading": {change: func(s *socket.TCPState, at time.Duration) {
			s.Unsent, s.WindowOpen, s.Acked = true, false, uint64(at/time.Second)
		}},
		"frozen with a full buffer":     {silent: true, change: func(s *socket.TCPState, _ time.Duration) { s.Unsent, s.WindowOpen = true, false }},
		"frozen while its buffer fills": {silent: true, change: func(s *socket.TCPState, at time.Duration) { s.Acked = uint64(at) }},
	} {
		synctest.Test(t, func(t *testing.T) {
			conn := &mutePeer{peer: &peer{path: changed(idle, x.change), began: time.Now()}}
			if got := StaysSilent(t.Context(), conn, 5*time.Second); got != x.silent {
				t.Errorf("%s: StaysSilent() = %t, want %t", name, got, x.silent)
			}
		})
	}
}

func TestCheckLeavesTheProbesOfANewCalleeToTheMonitor(t *testing.T) {
	for _, registers := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			answersLate := changed(idle, func(s *socket.TCPState, at time.Duration) { s.Segments += uint32(at / time.Second) })
			conn := &mutePeer{peer: &peer{path: answersLate, noPings: true, began: time.Now()}}
			if registers {
				time.AfterFunc(500*ms, func() { NewMonitor().Watch(conn, conn.peer) })
			}
			StaysSilent(t.Context(), conn, 5*time.Second)
			if restored := conn.probeInterval == 0; restored == registers {
				t.Errorf("the client registers: %t, and the default probes are restored: %t", registers, restored)
			}
		})
	}
}
