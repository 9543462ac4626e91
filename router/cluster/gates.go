package cluster

import (
	"cmp"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// gates are the gates of callees here. A callee has one only while calls wait for it.
type gates struct {
	n     atomic.Int64 // so that calls need no lookup if there are none
	byKey registry.Shards[gateKey, *gate]
}

type gateKey struct {
	procedure wamp.ID
	stamp     uint64
}

type gate struct {
	mu sync.Mutex
	waiting.Gate[*registry.Member]
	// resting reports that the callee has refused a call with a credit. It gets no more until it reports
	// room, or until the next look.
	resting bool
	removed bool
}

type gateCredit = waiting.Credit[*registry.Member]

// roomer is what the dealer's callees add to Callee.
type roomer interface {
	// Room returns how many more calls a registration takes now, or 0 and the error that Deliver would
	// return. The callee calls Realm.Ended when there may be more.
	Room(registration wamp.ID) (int, error)
}

// roomAt returns how many more calls a callee here takes now, or 0 and the reason.
func (x *calls) roomAt(key gateKey) (int, refusal) {
	p, ok := x.table.Procedures.Get(key.procedure)
	if !ok {
		return 0, refusedGone
	}
	v := p.Callees()
	e := findCallee(v, x.self, key.stamp)
	switch {
	case e == nil:
		return 0, refusedGone
	case x.paused(p, v, e):
		return 0, refusedPaused
	}
	if c, ok := e.Handle.(roomer); ok {
		room, err := c.Room(p.ID)
		return room, refusalOf(err)
	}
	if open, limit := calleeOf(e).Load(p.ID); open < cmp.Or(limit, waiting.Unlimited) {
		return cmp.Or(limit, waiting.Unlimited) - open, 0
	}
	return 0, refusedLimit
}

func (s *gates) find(key gateKey) *gate {
	if s.n.Load() == 0 {
		return nil
	}
	g, _ := s.byKey.Get(key)
	return g
}

// admit delivers a call to a callee here, unless others wait for it. origin is the caller's replica.
func (x *calls) admit(p *registry.Procedure, e *registry.Entry, r *routing, origin *registry.Member, caller Caller) refusal {
	switch v := p.Callees(); {
	case v.Guarded && takesCallbacks(v, e): // its gate stays closed
		return x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	case x.paused(p, v, e):
		return refusedPaused
	case e.Unreachable() && !v.Held && v.HasOther(&r.skip): // the mark has not arrived where the callee was chosen
		return refusedGone
	}
	key := gateKey{p.ID, e.Stamp}
	g := x.gates.find(key)
	if g == nil || r.flags&Queue != 0 {
		return x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	room, lacks := x.roomAt(key)
	if why := g.Admit(origin, r.credited, room); why != 0 {
		return cmp.Or(lacks, why)
	}
	why := x.deliverTo(calleeOf(e), p, e.Stamp, r, caller)
	g.resting = g.resting || why != 0 && lacks == 0
	return why
}

// askGate passes the ticket of a member to the gate of a callee here. The result is that of grant.
func (x *calls) askGate(via *backlog.Via, key gateKey, from *registry.Member, t waiting.Ticket) gateCredit {
	for {
		var g *gate
		x.gates.byKey.Update(key, func(found *gate, ok bool) (*gate, bool) {
			if g = found; !ok {
				g = &gate{}
				x.gates.n.Add(1)
				x.lookAtGate(key, g)
			}
			return g, true
		})
		g.mu.Lock()
		if !g.removed {
			g.Ask(from, t, x.clock.Now())
			own := x.grant(via, key, g)
			g.mu.Unlock()
			return own
		}
		g.mu.Unlock()
	}
}

// grant sends credits for the room of a callee. It returns the one for this replica, which is empty
// if there is none. g.mu must be held.
func (x *calls) grant(via *backlog.Via, key gateKey, g *gate) (own gateCredit) {
	if g.Empty() || g.resting {
		return own
	}
	room, why := x.roomAt(key)
	for _, c := range g.Grant(room, why, x.clock.Now()) {
		if c.To == x.self {
			own = c
		} else {
			sendTo(c.To, creditFrame(via, key, c))
		}
	}
	return own
}

// openGate gives credits after the room of a callee here may have grown.
func (x *calls) openGate(via *backlog.Via, key gateKey) {
	g := x.gates.find(key)
	if g == nil {
		return
	}
	g.mu.Lock()
	g.resting = false
	own := x.grant(via, key, g)
	g.mu.Unlock()
	x.onCredit(via, x.self, key, own)
}

// lookAtGate checks a gate regularly, and removes it when it has no tickets.
func (x *calls) lookAtGate(key gateKey, g *gate) {
	x.clock.AfterFunc(lookInterval, func() {
		g.mu.Lock()
		g.Expire(x.clock.Now(), func(m *registry.Member) bool { return !m.Up.Load() })
		if g.removed = g.Empty(); g.removed {
			x.gates.byKey.Delete(key)
			x.gates.n.Add(-1)
		} else {
			x.lookAtGate(key, g)
		}
		g.mu.Unlock()
		x.openGate(nil, key)
	})
}

// wakeGates schedules openGate for the callees of a procedure.
func (x *calls) wakeGates(p *registry.Procedure) {
	if x.gates.n.Load() == 0 {
		return
	}
	for _, e := range p.Callees().Entries {
		if key := (gateKey{p.ID, e.Stamp}); e.Member == x.self && x.gates.find(key) != nil {
			x.clock.AfterFunc(0, func() { x.openGate(nil, key) })
		}
	}
}

// Ended handles that a callee here has more room than before. It must be called for registrations
// whose deliveries have Reports. via is the connection that the answer came in on, or nil.
func (r *Realm) Ended(via *backlog.Via, registration, session wamp.ID) {
	x := r.node.calls
	p, ok := x.table.Procedures.Get(registration)
	if !ok {
		return
	}
	v := p.Callees()
	for i := range v.Entries {
		if e := &v.Entries[i]; e.Handle != nil && e.Session == session {
			x.openGate(via, gateKey{p.ID, e.Stamp})
			if v.Selection == registry.LeastBusy {
				p.RotationMu.Lock()
				x.reportLoad(p, e.Stamp, via)
				p.RotationMu.Unlock()
			}
		}
	}
}
