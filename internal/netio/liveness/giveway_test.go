package liveness

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// rivalPeer is a peer that counts its pings, and records when it first gave way.
type rivalPeer struct {
	peer
	pings, visits      atomic.Int64
	rivalLeft          atomic.Bool
	silentAt, frozenAt time.Duration
}

func (p *rivalPeer) HasRival() bool { return !p.rivalLeft.Load() }

func (p *rivalPeer) Reading() bool {
	p.visits.Add(1)
	return p.peer.Reading()
}

func (p *rivalPeer) Ping() {
	p.pings.Add(1)
	p.Watch().Wake()
	p.peer.Ping()
}

func (p *rivalPeer) GiveWay(s Silence) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.Silent && p.silentAt == 0 {
		p.silentAt = time.Since(p.began)
	}
	if s.Frozen && p.frozenAt == 0 {
		p.frozenAt = time.Since(p.began)
	}
	return false
}

func (p *rivalPeer) join(m *Monitor) {
	p.path = idle
	p.began = time.Now()
	m.Watch(p, p)
	p.Watch().NoteRival()
}

func startMonitor(t *testing.T) *Monitor {
	m := NewMonitor()
	go m.Run(t.Context())
	return m
}

// A router with 10,000 idle workers pings each of them rarely, but still skips a frozen one soon after it has got a call.
func TestManyIdleWorkersCostFewPingsAndSamples(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seconds = 30
		m := startMonitor(t)
		workers := make([]rivalPeer, 10_000)
		frozen := &workers[0]
		frozen.pongAfter = time.Hour
		for i := range workers {
			workers[i].noCalls = true
			workers[i].join(m)
		}
		time.Sleep(2 * time.Second)
		frozen.called.Store(true)
		frozen.Watch().Wake()
		time.Sleep((seconds - 2) * time.Second)

		var pings, samples int
		for i := range workers {
			workers[i].mu.Lock()
			pings += int(workers[i].pings.Load())
			samples += workers[i].samples
			workers[i].mu.Unlock()
		}
		if pings < len(workers) || pings > seconds*maxIdlePingRate || samples > 4*seconds*maxIdlePingRate {
			t.Errorf("%d pings and %d samples in %d s, want at most %d pings a second, and four samples for each", pings, samples, seconds, maxIdlePingRate)
		}
		frozen.mu.Lock()
		defer frozen.mu.Unlock()
		if (frozen.silentAt-2*time.Second-SkipAfter).Abs() > interval || (frozen.frozenAt-2*time.Second-GiveWayAfter).Abs() > interval {
			t.Errorf("a worker that got a call at 2s was silent at %v and frozen at %v, want %v and %v later", frozen.silentAt, frozen.frozenAt, SkipAfter, GiveWayAfter)
		}
	})
}

func TestWorkerThatAnswersCallsIsNotPinged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := &rivalPeer{}
		p.join(startMonitor(t))
		for range 100 {
			p.Watch().Wake()
			time.Sleep(800 * ms)
			p.Watch().Input()
		}
		if pings := p.pings.Load(); pings != 0 {
			t.Errorf("%d pings, want none", pings)
		}
	})
}

func TestPingsEndWhenTheRivalHasLeft(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := &rivalPeer{noCalls: true}
		p.join(startMonitor(t))
		time.Sleep(10 * time.Second)
		p.rivalLeft.Store(true)
		time.Sleep(2 * rivalCheckInterval)
		before := p.pings.Load()
		time.Sleep(time.Minute)
		if after := p.pings.Load(); before == 0 || after != before {
			t.Errorf("%d pings with a rival and %d more without, want some and none", before, after-before)
		}
	})
}

func TestIdleWorkerIsLeftAloneUntilItsPingIsDue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seconds = 30
		var worker rivalPeer
		worker.join(startMonitor(t))
		time.Sleep(seconds * time.Second)
		pings, visits := worker.pings.Load(), worker.visits.Load()
		if pings < seconds*2/3 || visits > 4*pings {
			t.Errorf("in %d s the worker got %d pings and %d checks, want about one ping a second and at most 4 checks for each", seconds, pings, visits)
		}
	})
}
