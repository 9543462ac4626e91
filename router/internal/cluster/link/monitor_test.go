package link

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// kernelConn is a connection with a simulated TCP state. Its reader gets no data while deaf is set.
type kernelConn struct {
	deafConn
	stopped time.Time
	// acknowledges is true if the peer's host still acknowledges data. receives is true if its data still reaches this host.
	acknowledges, receives bool
}

func (c *kernelConn) TCPState() (state socket.TCPState) {
	if !c.deaf.Load() {
		return state
	}
	if !c.acknowledges {
		state.SinceAck = time.Since(c.stopped)
	}
	if !c.receives {
		state.SinceData = time.Since(c.stopped)
	}
	return state
}

// A silent replica that has announced CPU starvation gets a grace period, but only while its host acknowledges TCP
// data.
func TestSlowReplicaIsToldFromALostOne(t *testing.T) {
	const never = time.Minute
	for name, test := range map[string]struct {
		throttled, relayed     bool
		acknowledges, receives bool
		patience               time.Duration
	}{
		"the peer is paused":                         {acknowledges: true},
		"the peer is throttled":                      {throttled: true, acknowledges: true, patience: slowGracePeriod},
		"the peer is throttled and its host is lost": {throttled: true},
		"the peer is throttled behind a relay":       {throttled: true, acknowledges: true, relayed: true},
		"this side's reader is late":                 {acknowledges: true, receives: true, patience: never},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var deaf atomic.Bool
				stop := time.Now().Add(time.Second + CheckInterval/2)
				sender, observer := linkPair(func(c net.Conn) net.Conn {
					return &kernelConn{deafConn{Conn: c, deaf: &deaf}, stop, test.acknowledges, test.receives}
				})
				if test.relayed {
					observer.RelayedBy = "c"
				}
				var silent atomic.Bool
				sending := noopHandler(func(time.Time) {})
				sending.Throttled = func() bool { return test.throttled }
				observing := noopHandler(func(time.Time) {})
				observing.Silent = silent.Store
				var wg sync.WaitGroup
				wg.Go(func() { _ = sender.Run(sending) })
				wg.Go(func() { _ = observer.Run(observing) })
				defer wg.Wait()
				defer observer.Close(ErrClosed)

				time.Sleep(time.Until(stop))
				deaf.Store(true)
				time.Sleep(test.patience + SilentAfter - HeartbeatInterval)
				if silent.Load() || observer.isClosed() {
					t.Fatal("the peer was reported silent or its link was closed too early")
				}
				if test.patience == never {
					return
				}
				time.Sleep(HeartbeatInterval + CheckInterval)
				if !silent.Load() {
					t.Error("the replica does not count as silent")
				}
				time.Sleep(member.BreakAfter - SilentAfter)
				if !observer.isClosed() {
					t.Error("the link is still open")
				}
			})
		})
	}
}

// Heartbeats continue while the Silent handler blocks, as it does when a long control step holds the lock.
func TestHeartbeatsDoNotWaitForTheHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var deaf atomic.Bool
		observer, blocked := linkPair(func(c net.Conn) net.Conn { return &deafConn{Conn: c, deaf: &deaf} })
		var reported atomic.Bool
		handler := noopHandler(func(time.Time) {})
		handler.Silent = func(bool) {
			reported.Store(true)
			<-blocked.Done
		}
		var wg sync.WaitGroup
		wg.Go(func() { _ = observer.Run(noopHandler(func(time.Time) {})) })
		wg.Go(func() { _ = blocked.Run(handler) })
		deaf.Store(true)
		time.Sleep(SilentAfter + 2*CheckInterval)
		deaf.Store(false)
		time.Sleep(5 * time.Second)
		if !reported.Load() || observer.isClosed() {
			t.Errorf("silence reported: %v, link closed: %v; want true and false", reported.Load(), observer.isClosed())
		}
		observer.Close(ErrClosed)
		wg.Wait()
	})
}

func TestOnePauseIsNoStarvation(t *testing.T) {
	var s starvationDetector
	start := time.Now()
	for _, step := range []struct {
		at            time.Duration
		late, starved bool
	}{
		{0, true, false},
		{5 * time.Second, true, false},
		{6 * time.Second, true, true},
		{7 * time.Second, false, true},
		{9 * time.Second, false, false},
	} {
		now := start.Add(step.at)
		previous := now.Add(-CheckInterval)
		if step.late {
			previous = now.Add(-2 * lateTickThreshold)
		}
		for link := range 2 {
			if got := s.observe(previous, now); got != step.starved {
				t.Errorf("at %v, link %d: starved = %v, want %v", step.at, link, got, step.starved)
			}
		}
	}
}

// pausingHandler returns a handler that delays every fourth check of its link.
func pausingHandler(pause time.Duration) Handler {
	handler := noopHandler(func(time.Time) {})
	checks := 0
	handler.Throttled = func() bool {
		checks++
		if checks%4 == 0 {
			time.Sleep(pause)
		}
		return false
	}
	return handler
}

func TestStarvedReplicaGivesUpOnlyASilentOne(t *testing.T) {
	for _, receives := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var deaf atomic.Bool
			stop := time.Now().Add(time.Second)
			other, starved := linkPair(func(c net.Conn) net.Conn {
				return &kernelConn{Conn: c, deaf: &deaf, stopped: stop, receives: receives}
			})
			var running sync.WaitGroup
			running.Go(func() { _ = other.Run(noopHandler(func(time.Time) {})) })
			running.Go(func() { _ = starved.Run(pausingHandler(2 * lateTickThreshold)) })
			defer running.Wait()
			defer starved.Close(ErrClosed)

			time.Sleep(time.Until(stop))
			deaf.Store(true)
			time.Sleep(slowGracePeriod)
			if starved.isClosed() {
				t.Fatal("the link was closed early")
			}
			time.Sleep(2 * time.Second)
			if starved.isClosed() == receives {
				t.Errorf("data reaches the kernel: %t, link closed: %t; want the link closed exactly if no data arrives", receives, starved.isClosed())
			}
		})
	}
}

// A new link announces the CPU starvation that the router detected on earlier links. Detection takes two pauses, but
// without the announcement each pause breaks the link, so no single link would detect it.
func TestNewLinkAnnouncesAKnownStarvation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mesh := &Mesh{ctx: t.Context(), relays: newRelays(), active: map[*Link]struct{}{}}
		mesh.serve = func(l *Link) { _ = l.Run(noopHandler(func(time.Time) {})) }
		for range 2 {
			paused := time.Now()
			time.Sleep(time.Second)
			mesh.starvation.observe(paused, time.Now())
		}
		starved, other := linkPair(func(c net.Conn) net.Conn { return c })
		var running sync.WaitGroup
		running.Go(func() { mesh.run(starved) })
		running.Go(func() { mesh.serve(other) })
		defer running.Wait()
		defer other.Close(ErrClosed)

		time.Sleep(2 * CheckInterval)
		if !other.peerCPUStarved.Load() {
			t.Error("the first heartbeat does not announce the starvation")
		}
	})
}
