package liveness

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

const ms = time.Millisecond

// networkPath simulates the path to a callee. It returns the kernel's TCP state at a time after the start of the test.
type networkPath func(at time.Duration) socket.TCPState

func idle(time.Duration) socket.TCPState {
	return socket.TCPState{Segments: 1, WindowOpen: true, RTO: 204 * ms}
}

// losing returns a path that loses the first n transmissions of a segment.
func losing(n int, roundTrip time.Duration) networkPath {
	return func(at time.Duration) socket.TCPState {
		s := idle(at)
		s.RTO += roundTrip
		for next := s.RTO; next <= at && int(s.Retransmitted) < n; next *= 2 {
			s.Retransmitted++
		}
		if s.InFlight = at < s.RTO<<(n-1)+roundTrip; !s.InFlight {
			s.Segments, s.Progress = 2, 1
		}
		return s
	}
}

// streaming returns a path that loses n calls, one every 100 ms, without any retransmission.
func streaming(n uint32) networkPath {
	return changed(idle, func(s *socket.TCPState, at time.Duration) { s.InFlight, s.Sent = true, min(n, uint32(at/(100*ms))) })
}

var dead = losing(20, 0)

// changed returns a path that applies change to each TCP state of l.
func changed(l networkPath, change func(s *socket.TCPState, at time.Duration)) networkPath {
	return func(at time.Duration) socket.TCPState {
		s := l(at)
		change(&s, at)
		return s
	}
}

// peer is a fake Conn and Callee. It records when the monitor marks it unreachable, marks it reachable again, and drops it.
type peer struct {
	path                  networkPath
	limits                Limits
	noPings, backPressure bool
	noCalls               bool
	called                atomic.Bool // set when a call arrives; overrides noCalls
	pongAfter             time.Duration
	began                 time.Time
	watch                 atomic.Pointer[Watch]

	mu                    sync.Mutex
	samples               int
	marked, back, dropped time.Duration
	why                   string
}

func (*peer) BeginRoundTrip()            {}
func (*peer) OpenRoundTrips() int        { return 0 }
func (p *peer) Attach(w *Watch)          { p.watch.Store(w) }
func (p *peer) Watch() *Watch            { return p.watch.Load() }
func (p *peer) ProbeEvery(time.Duration) {}
func (p *peer) Queued() bool             { return false }
func (p *peer) Reading() bool            { return !p.backPressure }
func (p *peer) SetRawSocketPings(bool)   {}
func (p *peer) CanPing() bool            { return !p.noPings }
func (p *peer) Ping()                    { time.AfterFunc(p.pongAfter, p.Watch().Input) }
func (p *peer) Limits() Limits           { return p.limits }
func (p *peer) HasUnansweredCall() bool  { return !p.noCalls || p.called.Load() }
func (p *peer) HasResendableCall() bool  { return false }
func (p *peer) ResendCallsElsewhere()    {}
func (p *peer) HasRival() bool           { return true }
func (p *peer) GiveWay(Silence) bool     { return false }

func (p *peer) TCPState() (socket.TCPState, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.samples++
	return p.path(time.Since(p.began)), true
}

func (p *peer) SetUnreachable(is bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if is {
		p.marked = time.Since(p.began)
	} else {
		p.back = time.Since(p.began)
	}
}

func (p *peer) Drop(why string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dropped, p.why = time.Since(p.began), why
	p.Attach(nil)
}

func (p *peer) start(t *testing.T) {
	m := NewMonitor()
	go m.Run(t.Context())
	p.join(m)
}

func (p *peer) join(m *Monitor) {
	p.began = time.Now()
	m.Watch(p, p)
	p.Watch().Wake()
}

func TestSilence(t *testing.T) {
	t.Parallel()
	unreachable, unresponsive := Limits{Unreachable: 3 * time.Second}, Limits{Unresponsive: 2 * time.Second}
	for name, c := range map[string]struct {
		peer                  *peer
		marked, back, dropped time.Duration
		why                   string
	}{
		"dead host":                           {peer: &peer{path: dead}, marked: 1120 * ms},
		"dead host with a long round trip":    {peer: &peer{path: losing(20, 600*ms)}, marked: 4120 * ms},
		"three losses":                        {peer: &peer{path: losing(3, 0)}},
		"three losses with a long round trip": {peer: &peer{path: losing(3, 600*ms), limits: unreachable}},
		"path that recovers":                  {peer: &peer{path: losing(6, 0)}, marked: 1120 * ms, back: 6600 * ms},
		"path that is broken in one direction": {marked: 1120 * ms, peer: &peer{path: changed(dead, func(s *socket.TCPState, at time.Duration) {
			s.Segments += uint32(at / (300 * ms))
		})}},
		"dead host of a stream of calls": {marked: 1120 * ms, peer: &peer{path: streaming(10)}},
		"three lost calls":               {peer: &peer{path: streaming(3)}},
		"no route": {marked: 1120 * ms, peer: &peer{path: changed(idle, func(s *socket.TCPState, at time.Duration) {
			s.Unsent, s.Probes = true, uint8((at+300*ms)/(500*ms))
		})}},
		"full window and two lost probes": {peer: &peer{limits: unreachable, path: changed(idle, func(s *socket.TCPState, _ time.Duration) {
			s.Unsent, s.WindowOpen, s.Probes = true, false, 2
		})}},
		"window that closed with data in flight": {peer: &peer{limits: unreachable, path: changed(dead, func(s *socket.TCPState, _ time.Duration) {
			s.WindowOpen, s.Segments = false, 1+s.Retransmitted
		})}},
		"dead host with a limit": {peer: &peer{path: dead, limits: unreachable}, marked: 1120 * ms, dropped: 3100 * ms, why: "unreachableAfter"},
		"dead idle standby": {marked: 3210 * ms, dropped: 4 * time.Second, why: "unreachableAfter", peer: &peer{
			limits: unreachable, path: changed(idle, func(s *socket.TCPState, at time.Duration) { s.Probes = uint8(at / time.Second) }),
		}},
		"frozen callee": {peer: &peer{path: idle, limits: unresponsive, pongAfter: time.Hour}, marked: 2100 * ms, dropped: 2100 * ms, why: "unresponsiveAfter"},
		"frozen callee without unresponsiveAfter": {peer: &peer{path: idle, limits: unreachable, pongAfter: time.Hour}},
		"blocked for almost the limit":            {peer: &peer{path: idle, limits: unresponsive, pongAfter: 1990 * ms}},
		"callee that cannot be pinged":            {peer: &peer{path: idle, limits: unresponsive, pongAfter: time.Hour, noPings: true}},
		"callee that the router is not reading":   {peer: &peer{path: idle, limits: unresponsive, pongAfter: time.Hour, backPressure: true}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := c.peer
				p.start(t)
				time.Sleep(time.Minute)
				p.mu.Lock()
				defer p.mu.Unlock()
				if p.marked != c.marked || p.back != c.back || p.dropped != c.dropped || !strings.Contains(p.why, c.why) {
					t.Errorf("unreachable at %v, back at %v, dropped at %v (%s); want %v, %v, %v (%s)",
						p.marked, p.back, p.dropped, p.why, c.marked, c.back, c.dropped, c.why)
				}
			})
		})
	}
}

func TestIdleCalleeIsNotChecked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := &peer{path: idle, noCalls: true}
		p.start(t)
		time.Sleep(time.Minute)
		p.Watch().Wake()
		time.Sleep(time.Minute)
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.samples != 4 {
			t.Errorf("%d samples, want two after each output", p.samples)
		}
	})
}

func TestCalleeThatOnlyRenewsIsSampledLessOften(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const renewals = 60
		p := &peer{path: idle, limits: Limits{Unreachable: 3 * time.Second, Unresponsive: 10 * time.Second}, noCalls: true}
		p.start(t)
		time.Sleep(interval / 2)
		for range renewals {
			p.Watch().Wake()
			p.Watch().Input()
			time.Sleep(time.Second)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.samples > 2*renewals {
			t.Errorf("%d samples for %d renewals, want at most two for each", p.samples, renewals)
		}
	})
}

// A frozen callee without calls is detected slightly later. A call that arrives after the freeze does not wait for that extra time.
func TestCalleeWithoutCallsIsPingedLessOften(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		limit, calledAt, outputAt, dropped time.Duration
	}{
		"short limit":                     {limit: 2 * time.Second, dropped: 2300 * ms},
		"default limit":                   {limit: 10 * time.Second, dropped: 11300 * ms},
		"long limit":                      {limit: 40 * time.Second, dropped: 41300 * ms},
		"output other than a call":        {limit: 10 * time.Second, outputAt: 450 * ms, dropped: 11300 * ms},
		"a call arrives after the freeze": {limit: 10 * time.Second, calledAt: 450 * ms, dropped: 10500 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := &peer{path: idle, limits: Limits{Unresponsive: c.limit}, pongAfter: time.Hour, noCalls: true}
				p.start(t)
				p.Watch().Input()
				if c.calledAt > 0 {
					time.AfterFunc(c.calledAt, func() {
						p.called.Store(true)
						p.Watch().Wake()
					})
				}
				if c.outputAt > 0 {
					time.AfterFunc(c.outputAt, p.Watch().Wake)
				}
				time.Sleep(time.Minute)
				p.mu.Lock()
				defer p.mu.Unlock()
				if (p.dropped - c.dropped).Abs() > interval {
					t.Errorf("dropped at %v, want %v", p.dropped, c.dropped)
				}
			})
		})
	}
}

func TestPausedRouterDropsNoCallee(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := &peer{limits: Limits{Unresponsive: time.Second}, pongAfter: 10500 * ms}
		p.path = changed(idle, func(_ *socket.TCPState, at time.Duration) {
			if at == 300*ms { // simulate a pause of the router while its ping is unanswered
				time.Sleep(10 * time.Second)
			}
		})
		p.start(t)
		time.Sleep(11 * time.Second)
		if p.Watch() == nil {
			t.Error("the pause counted as the callee's silence")
		}
	})
}

// cutAt returns a path that carries calls until it is cut. Linux then sends a tail loss probe at once, and retransmits after 1, 3
// and 7 timeouts.
func cutAt(cut time.Duration) networkPath {
	return func(at time.Duration) socket.TCPState {
		s := idle(at)
		answered := uint32(min(at, cut) / ms)
		s.Segments += answered
		s.Progress = answered
		s.Acked = uint64(answered)
		s.InFlight = true
		if at <= cut {
			return s
		}
		s.SinceAck = at - cut
		for s.RTO<<(s.Timeouts+1)-s.RTO <= s.SinceAck {
			s.Timeouts++
		}
		s.Retransmitted = 1 + uint32(s.Timeouts)
		return s
	}
}

// A dead host is detected on time even if the router is busy when the path is cut, and takes its next sample only after the kernel's
// first retransmissions.
func TestLateSampleDoesNotDelayDetection(t *testing.T) {
	t.Parallel()
	const cut = 910 * ms
	for busy := time.Duration(0); busy <= 900*ms; busy += 50 * ms {
		synctest.Test(t, func(t *testing.T) {
			slow := &peer{path: changed(cutAt(time.Hour), func(_ *socket.TCPState, at time.Duration) {
				if at == time.Second {
					time.Sleep(busy)
				}
			})}
			p := &peer{path: cutAt(cut)}
			m := NewMonitor()
			go m.Run(t.Context())
			slow.join(m)
			p.join(m)
			time.Sleep(10 * time.Second)
			p.mu.Lock()
			defer p.mu.Unlock()
			after := p.marked - cut
			if after < minSilence || after > 1500*ms {
				t.Errorf("after a sample that was %v late, the host became unreachable %v after the cut; want 1 to 1.5 s", busy, after)
			}
		})
	}
}

// worker is a callee that is busy with a call that could be resent elsewhere. Its host has acknowledged the call, and receives only
// pings from then on.
type worker struct {
	peer
	cut        time.Duration
	answered   uint32
	unanswered time.Duration // when the first ping after the cut was sent, or 0
}

func (w *worker) HasResendableCall() bool { return true }

func (w *worker) Ping() {
	at := time.Since(w.began)
	switch {
	case at <= w.cut:
		w.answered++
	case w.unanswered == 0:
		w.unanswered = at
	}
	w.Watch().Wake()
}

func (w *worker) TCPState() (socket.TCPState, bool) {
	s := idle(0)
	if w.unanswered != 0 {
		s = dead(time.Since(w.began) - w.unanswered)
	}
	s.Segments += w.answered
	s.Progress += w.answered
	return s, true
}

// A host that fails during a long call is detected within 1.4 s. That leaves the standby 0.1 s to answer within the documented 1.5
// s.
func TestHostThatFailsDuringALongCall(t *testing.T) {
	t.Parallel()
	for cut := time.Second; cut < 2*time.Second; cut += 50 * ms {
		synctest.Test(t, func(t *testing.T) {
			w := &worker{cut: cut}
			w.began = time.Now()
			m := NewMonitor()
			go m.Run(t.Context())
			m.Watch(w, w)
			w.Watch().Wake()
			time.Sleep(10 * time.Second)
			w.mu.Lock()
			defer w.mu.Unlock()
			after := w.marked - cut
			if after < minSilence || after > 1400*ms {
				t.Errorf("the host was cut off at %v and became unreachable %v later; want 1 to 1.4 s", cut, after)
			}
		})
	}
}

func TestWhenResponsive(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for p, want := range map[*peer]time.Duration{{path: idle, pongAfter: time.Minute}: time.Minute, {path: idle, noPings: true}: 0} {
			p.start(t)
			called := make(chan time.Duration, 2)
			for range 2 {
				p.Watch().WhenResponsive(func() { called <- time.Since(p.began) })
			}
			if a, b := <-called, <-called; a != want || b != want {
				t.Errorf("called after %v and %v, want %v", a, b, want)
			}
		}
	})
}
