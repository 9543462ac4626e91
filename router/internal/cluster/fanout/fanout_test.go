package fanout

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

const transit = time.Millisecond

var (
	light = Cost{Subscribers: 1, Bytes: 100}
	heavy = Cost{Subscribers: 9000, Bytes: 100}
)

// testLink is one direction of a link. A delivery to one subscriber takes 100 ns of virtual time.
type testLink struct {
	outbox Outbox
	inbox  Inbox
	frames chan func() // each frame is a function that the link's reader runs
	wg     sync.WaitGroup
}

func newTestLink(t *testing.T) *testLink {
	l := &testLink{frames: make(chan func(), 100_000)}
	l.inbox.Memory = budget.New(0, nil)
	l.inbox.Go = l.wg.Go
	l.wg.Go(func() {
		for handle := range l.frames {
			handle()
		}
	})
	t.Cleanup(func() {
		close(l.frames)
		l.wg.Wait()
		time.Sleep(transit)
		if used := l.inbox.Memory.Used(); used != 0 {
			t.Errorf("%d bytes are still counted, want 0", used)
		}
	})
	return l
}

func (l *testLink) ConfirmEvents(realm string, position uint64) {
	time.AfterFunc(transit, func() { l.outbox.Confirm(realm, position) })
}

func (l *testLink) publish(p *Publisher, realm string, cost Cost, delivered func()) {
	deliver := func(*backlog.Via) {
		time.Sleep(time.Duration(cost.Subscribers) * 100 * time.Nanosecond)
		delivered()
	}
	l.outbox.Send(p, nil, realm, cost, func(m Header) {
		l.frames <- func() {
			from := Source{Router: "a", Realm: realm}
			if l.inbox.MustQueue(from, m) {
				l.inbox.Add(from, Event{Position: m.Position, Bytes: cost.Bytes, Deliver: deliver, Link: l})
				return
			}
			deliver(nil)
			if m.Confirm {
				l.ConfirmEvents(realm, m.Position)
			}
		}
	})
}

// call simulates a call that p sends after its events. It returns when the link's reader has received the call.
func (l *testLink) call(p *Publisher) {
	p.AwaitDelivery(nil)
	arrived := make(chan struct{})
	l.frames <- func() { close(arrived) }
	<-arrived
}

// A flood of any kind delays neither the events nor the calls of another realm, and its queue is bounded.
func TestFloodDelaysOnlyItsRealm(t *testing.T) {
	for name, cost := range map[string]Cost{"heavy": heavy, "light": {200, 100}, "large": {1, 1 << 20}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newTestLink(t)
				const events = 3000
				var delivered atomic.Int32
				go func() {
					var noisy Publisher
					for range events {
						l.publish(&noisy, "noisy", cost, func() { delivered.Add(1) })
					}
				}()
				var quiet Publisher
				for delivered.Load() < events {
					began := time.Now()
					l.publish(&quiet, "quiet", light, func() {})
					l.call(&quiet)
					if took := time.Since(began); took > 2*time.Millisecond {
						t.Errorf("the quiet realm waited for %v, want at most 2ms", took)
					}
					if used := l.inbox.Memory.Used(); used > 3<<20 {
						t.Errorf("%d bytes are queued, want at most 3 MiB", used)
					}
					time.Sleep(time.Millisecond)
				}
			})
		})
	}
}

// The events of each session arrive in order, and before its next call.
func TestOrderOfASession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestLink(t)
		var sessions sync.WaitGroup
		for seed := range uint64(8) {
			sessions.Go(func() {
				random := rand.New(rand.NewPCG(seed, 0))
				var p Publisher
				var delivered atomic.Int32
				for sent := range int32(500) {
					cost := light
					if random.IntN(10) == 0 {
						cost = heavy
					}
					l.publish(&p, "realm", cost, func() {
						if before := delivered.Swap(sent + 1); before != sent {
							t.Errorf("seed %d: event %d came behind %d", seed, sent+1, before)
						}
					})
					if random.IntN(20) > 0 {
						continue
					}
					l.call(&p)
					if delivered.Load() != sent+1 {
						t.Errorf("seed %d: a call overtook event %d", seed, sent+1)
					}
				}
			})
		}
		sessions.Wait()
	})
}

// After a heavy event, a steady stream of light events returns from the queue to inline delivery, so that calls need not wait for
// them.
func TestLightEventsLeaveTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestLink(t)
		var first, second Publisher
		l.publish(&first, "realm", heavy, func() {})
		for range 100 {
			l.publish(&first, "realm", light, func() {})
			time.Sleep(transit / 10)
		}
		l.publish(&second, "realm", light, func() {})
		if second.HasQueued() {
			t.Error("light events are still queued")
		}
	})
}

func TestBrokenLinkEndsAllWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var outbox Outbox
		var p Publisher
		began := time.Now()
		time.AfterFunc(500*time.Millisecond, outbox.Close)
		for range 100 {
			outbox.Send(&p, nil, "realm", heavy, func(Header) {})
		}
		p.AwaitDelivery(nil)
		if took := time.Since(began); took != 500*time.Millisecond {
			t.Errorf("the publisher waited for %v, want 500ms, when the link closed", took)
		}
	})
}
