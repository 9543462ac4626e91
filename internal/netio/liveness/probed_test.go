package liveness

import (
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
