package liveness

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// probedPeer is an idle peer whose kernel sends keep-alive probes only after ProbeEvery.
type probedPeer struct {
	*peer
	every atomic.Int64
	// visits counts the checks that have touched the connection.
	visits atomic.Int64
}

func (p *probedPeer) Reading() bool {
	p.visits.Add(1)
	return true
}

func (p *probedPeer) ProbeEvery(interval time.Duration) { p.every.Store(int64(interval)) }

func TestIdleHostIsProbedWithoutALimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const dies = 10 * time.Second
		p := &probedPeer{peer: &peer{limits: Limits{Probed: true}, noCalls: true, began: time.Now()}}
		p.path = changed(idle, func(s *socket.TCPState, at time.Duration) {
			if at > dies && p.every.Load() != 0 {
				s.Probes = uint8((at - dies) / time.Second)
			}
		})
		monitor := NewMonitor()
		go monitor.Run(t.Context())
		monitor.Watch(p, p)
		p.Watch().Wake()

		time.Sleep(dies)
		p.mu.Lock()
		samples := p.samples
		p.mu.Unlock()
		if every := time.Duration(p.every.Load()); every != time.Second || samples > 25 {
			t.Errorf("a healthy callee is probed every %v, and was sampled %d times in %v, want every 1s and at most 25 samples", every, samples, dies)
		}

		time.Sleep(3 * time.Minute)
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.marked <= dies || p.marked > dies+3500*ms || p.dropped != 0 {
			t.Errorf("the host died at %v, was marked at %v and dropped at %v, want it marked within 3.5s and never dropped", dies, p.marked, p.dropped)
		}
		// Linux ends a connection after at most 127 unanswered probes. The interval must grow so that this takes at least the 150 s
		// of the default keep-alive.
		if every := time.Duration(p.every.Load()); 120*every < 150*time.Second {
			t.Errorf("with a probe every %v, the kernel ends the session sooner than by default", every)
		}
	})
}

// probedUntil returns the path to a host that answers a keep-alive probe each second, the last one at lastAnswer.
func probedUntil(lastAnswer, rto time.Duration) networkPath {
	return changed(idle, func(s *socket.TCPState, at time.Duration) {
		s.RTO = rto
		s.SinceAck = at - lastAnswer
		if at < lastAnswer {
			s.SinceAck = (s.SinceAck%time.Second + time.Second) % time.Second
		}
		s.Segments = 2 + uint32((at-s.SinceAck+time.Second)/time.Second)
		s.Probes = uint8(s.SinceAck / time.Second)
	})
}

// An idle standby costs one sample for each probe. That delays no detection, wherever the probes fall between the checks.
func TestIdleHostIsSampledOnceForEachProbe(t *testing.T) {
	t.Parallel()
	const seconds, rto = 20, 300 * ms
	for offset := 10 * ms; offset < time.Second; offset += 130 * ms {
		t.Run(fmt.Sprint(offset), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				lastAnswer := seconds*time.Second + offset
				p := &probedPeer{peer: &peer{path: probedUntil(lastAnswer, rto), limits: Limits{Probed: true}, noCalls: true, began: time.Now()}}
				monitor := NewMonitor()
				go monitor.Run(t.Context())
				monitor.Watch(p, p)
				p.Watch().Wake()

				time.Sleep(lastAnswer)
				p.mu.Lock()
				if visits := p.visits.Load(); p.samples > seconds+3 || visits > 2*seconds {
					t.Errorf("%d samples and %d visits in %d s, want about one of each a second", p.samples, visits, seconds)
				}
				p.mu.Unlock()

				time.Sleep(time.Minute)
				p.mu.Lock()
				defer p.mu.Unlock()
				third := lastAnswer + minAttempts*time.Second
				if p.marked < third || p.marked > third+rto+interval {
					t.Errorf("the host was marked at %v, want one retransmission timeout after the third lost probe at %v", p.marked, third)
				}
			})
		})
	}
}

func TestNextSessionOfAConnectionKeepsItsProbes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := &probedPeer{peer: &peer{path: idle, limits: Limits{Probed: true}, noCalls: true, began: time.Now()}}
		monitor := NewMonitor()
		go monitor.Run(t.Context())
		for range 2 {
			Unwatch(p)
			monitor.Watch(p, p)
			p.Watch().Wake()
			time.Sleep(3050 * ms)
			if every := time.Duration(p.every.Load()); every != time.Second {
				t.Errorf("the callee is probed every %v, want 1s", every)
			}
		}
	})
}
