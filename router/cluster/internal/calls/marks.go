package calls

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
)

const (
	// maxDelay is how long a call is delayed at most for marks that do not arrive.
	maxDelay = waiting.OrderWait
	// checkInterval is how often delayed calls are checked. The member that should forward a mark may
	// be gone.
	checkInterval = 50 * time.Millisecond

	// markForAll, in the seq of a frameMark, asks the receiver to forward the mark to all others,
	// since the calls before it may have gone to any of them.
	markForAll = 1
)

// marks contains the marks that have arrived here, and the calls that are delayed until others
// arrive. Marks keep calls in order; see order.go.
type marks struct {
	mu sync.Mutex
	// seen is the last mark of a caller's replica (origin) that arrived through a member. A mark
	// that came directly from the origin has the origin as through.
	seen map[markKey]uint64
	// delayed has each call under the first mark that it lacks, sorted by the number of that mark. A paused
	// owner delays thousands, and no call or mark may have to look at them all.
	delayed map[markKey][]*delayedCall
	// checkScheduled reports that a check of the delayed calls is scheduled.
	checkScheduled bool
}

type markKey struct{ origin, through uint64 }

func (k markKey) compare(o markKey) int {
	return cmp.Or(cmp.Compare(k.origin, o.origin), cmp.Compare(k.through, o.through))
}

// delayedCall is a call that its callee has stored and does not deliver yet.
type delayedCall struct {
	number       uint64 // at its origin, where numbers increase
	origin       uint64
	marks        string
	since        time.Time
	callee       Callee
	caller       Caller
	registration *registry.Procedure
	lacks        uint64 // the number of the mark under which it is kept
}

// deliver passes a call to a callee here. The callee delays it until the marks that it must arrive
// behind are here.
func (s *marks) deliver(x *Router, to Callee, p *registry.Procedure, d *Delivery, behind string, number uint64) error {
	origin := x.self
	if c, ok := d.Caller.(*remoteCaller); ok {
		origin = c.to
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.release(x) // calls that need not wait any more come first
	key, lacks := s.missing(x, origin.Hash, behind)
	if lacks == 0 {
		return to.Deliver(d)
	}
	d.Early = true
	err := to.Deliver(d)
	if err == nil {
		s.delay(key, &delayedCall{cmp.Or(number, x.last.Add(1)), origin.Hash, behind, x.clock.Now(), to, d.Caller, p, lacks})
		s.checkLater(x)
	}
	return err
}

// passed reports whether all marks have arrived that a call must arrive behind.
func (s *marks) passed(x *Router, origin uint64, behind string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.release(x)
	_, lacks := s.missing(x, origin, behind)
	return lacks == 0
}

func (s *marks) delay(key markKey, k *delayedCall) {
	if s.delayed == nil {
		s.delayed = map[markKey][]*delayedCall{}
	}
	at, _ := slices.BinarySearchFunc(s.delayed[key], k.lacks+1, func(a *delayedCall, n uint64) int { return cmp.Compare(a.lacks, n) })
	s.delayed[key] = slices.Insert(s.delayed[key], at, k)
}

// awaits reports whether a mark has not arrived and still can. Nothing more arrives through a member without links.
func (s *marks) awaits(x *Router, key markKey, number uint64) bool {
	if s.seen[key] >= number {
		return false
	}
	who := x.table.Member(key.through)
	return who != nil && (who == x.self || who.Connected.Load())
}

// missing returns the first mark that a call has to wait for. Its number is 0 if there is none.
func (s *marks) missing(x *Router, origin uint64, behind string) (key markKey, number uint64) {
	eachMark(behind, func(m mark) bool {
		through := m.to
		if !m.dealt {
			if m.to != x.self.Hash {
				return true // those calls went to callees on another replica
			}
			through = origin
		}
		if key = (markKey{origin, through}); s.awaits(x, key, m.number) {
			number = m.number
		}
		return number == 0
	})
	return key, number
}

// onMark handles a mark, and forwards it if the sender asks for that.
func (x *Router) onMark(from *registry.Member, f *wire.Frame) {
	if f.Origin != 0 {
		x.marks.arrived(x, f.Call, markKey{f.Origin, from.Hash})
		return
	}
	if f.Seq == markForAll {
		on := wire.Frame{Kind: wire.KindMark, Call: f.Call, Origin: from.Hash}
		for _, m := range x.table.AllMembers() {
			if m != x.self {
				peer.Send(m, &on)
			}
		}
	}
	x.marks.arrived(x, f.Call, markKey{from.Hash, from.Hash}, markKey{from.Hash, x.self.Hash})
}

func (s *marks) arrived(x *Router, number uint64, keys ...markKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seen == nil {
		s.seen = map[markKey]uint64{}
	}
	for _, k := range keys {
		s.seen[k] = max(s.seen[k], number)
	}
	s.release(x)
}

// release delivers the calls for which all marks have arrived or were given up.
// mu must be held, so that later calls stay behind them.
func (s *marks) release(x *Router) {
	if len(s.delayed) == 0 {
		return
	}
	var woken []*delayedCall
	for key, calls := range s.delayed {
		for len(calls) > 0 && !s.awaits(x, key, calls[0].lacks) {
			woken = append(woken, calls[0])
			calls[0], calls = nil, calls[1:]
		}
		if s.delayed[key] = calls; len(calls) == 0 {
			delete(s.delayed, key)
		}
	}
	// By number, so that calls of one session keep their order.
	slices.SortFunc(woken, func(a, b *delayedCall) int {
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.origin, b.origin))
	})
	for _, k := range woken {
		var key markKey
		if key, k.lacks = s.missing(x, k.origin, k.marks); k.lacks != 0 {
			s.delay(key, k)
		} else {
			k.callee.Release(k.registration.ID, k.caller)
		}
	}
}

// giveUp stops waiting for the marks of a call, and for later calls as well.
func (s *marks) giveUp(x *Router, k *delayedCall) {
	if s.seen == nil {
		s.seen = map[markKey]uint64{}
	}
	eachMark(k.marks, func(m mark) bool {
		key := markKey{k.origin, m.to}
		if !m.dealt {
			key.through = k.origin
		}
		if m.dealt || m.to == x.self.Hash {
			s.seen[key] = max(s.seen[key], m.number)
		}
		return true
	})
}

func (s *marks) checkLater(x *Router) {
	if s.checkScheduled {
		return
	}
	s.checkScheduled = true
	x.clock.AfterFunc(checkInterval, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.checkScheduled = false
		now := x.clock.Now()
		for _, calls := range s.delayed {
			for _, k := range calls {
				if now.Sub(k.since) >= maxDelay {
					s.giveUp(x, k)
				}
			}
		}
		s.release(x)
		if len(s.delayed) > 0 {
			s.checkLater(x)
		}
	})
}

// sendLost sends the marks to a member with new links that were lost with the old ones.
func (s *marks) sendLost(x *Router, to *registry.Member) {
	peer.Send(to, &wire.Frame{Kind: wire.KindMark, Call: x.last.Add(1), Seq: markForAll})
	s.mu.Lock()
	defer s.mu.Unlock()
	// The order is fixed, so that simulations are reproducible.
	for _, k := range slices.SortedFunc(maps.Keys(s.seen), markKey.compare) {
		number := s.seen[k]
		switch {
		case x.table.Member(k.origin) == nil || x.table.Member(k.through) == nil:
			delete(s.seen, k)
		case k.through == x.self.Hash && k.origin != to.Hash:
			peer.Send(to, &wire.Frame{Kind: wire.KindMark, Call: number, Origin: k.origin})
		}
	}
}
