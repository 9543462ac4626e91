package control

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Switchover is a request to make a standby the active callee.
type Switchover struct {
	Registration wamp.ID
	// To is the name or the session id of the standby. If it is empty, the next one is chosen.
	To string
	// Timeout is how long the active callee has to finish its calls; 0 for failover.finishWithin. After
	// that it stays active, unless Force is set.
	Timeout time.Duration
	Force   bool
}

// Switched is the outcome of a Switchover. If Error is not nil, the other fields have no meaning.
type Switched struct {
	Error      *registry.Error
	From, To   registry.CalleeName
	Term       uint64
	Procedures []string
}

// switchoverAsk passes a Switchover to the replica of the active callee.
type switchoverAsk struct {
	Number  uint64
	Request Switchover
	// Procedure replaces Request.Registration, the id at the sender. Members without ProtocolNames omit it.
	Procedure *registry.ProcedureKey
}

// switchoverAnswer answers a switchoverAsk.
type switchoverAnswer struct {
	Number  uint64
	Outcome Switched
}

func (*switchoverAsk) kind() MessageKind { return kindSwitchoverAsk }

func (*switchoverAnswer) kind() MessageKind { return kindSwitchoverAnswer }

// switchoverRequest is a switchoverAsk that waits for its answer.
type switchoverRequest struct {
	number    uint64
	peer      *Peer
	linkCount uint64
	answer    func(Switched)
}

// switchover is a switchover away from a session here.
type switchover struct {
	from, to wamp.ID       // sessions
	timeout  time.Duration // as requested
	deadline time.Time
	force    bool
	released bool      // a procedure was handed over, even if it has come back since
	callees  []*callee // as they were at the start; the first one was asked for
	outcome  Switched
	answer   func(Switched)
}

func failedSwitch(uri, format string, args ...any) Switched {
	return Switched{Error: &registry.Error{URI: uri, Message: fmt.Sprintf(format, args...)}}
}

// Switchover starts a switchover. done is called when the new callee is active, or the switchover has failed.
func (m *Machine) Switchover(s Switchover, done func(Switched)) {
	defer m.EndStep()
	answer := func(outcome Switched) { m.Out.Callbacks = append(m.Out.Callbacks, func() { done(outcome) }) }
	if p, ok := m.Table.Procedures.Get(s.Registration); ok && !m.failover.members.mixed {
		if e := p.Callees().Active(); e != nil && m.ownerPeer(e.Member) != nil {
			peer := m.ownerPeer(e.Member)
			m.lastAsk++
			m.failover.requests = append(m.failover.requests, &switchoverRequest{m.lastAsk, peer, peer.linkCount, answer})
			m.Send(peer, &switchoverAsk{Number: m.lastAsk, Request: s, Procedure: &p.Key})
			return
		}
	}
	m.startSwitchover(s, answer)
}

func (m *Machine) onSwitchoverAsk(from *Peer, a *switchoverAsk) {
	if a.Procedure != nil {
		a.Request.Registration = m.Table.IDOf(*a.Procedure)
	}
	m.startSwitchover(a.Request, func(outcome Switched) { m.Send(from, &switchoverAnswer{Number: a.Number, Outcome: outcome}) })
}

func (m *Machine) onSwitchoverAnswer(a *switchoverAnswer) {
	f := &m.failover
	if at := slices.IndexFunc(f.requests, func(r *switchoverRequest) bool { return r.number == a.Number }); at >= 0 {
		f.requests[at].answer(a.Outcome)
		f.requests = slices.Delete(f.requests, at, at+1)
	}
}

func (m *Machine) startSwitchover(s Switchover, answer func(Switched)) {
	p, ok := m.Table.Procedures.Get(s.Registration)
	if !ok {
		answer(failedSwitch(wamp.ErrNoSuchRegistration, "the realm has no registration %d", s.Registration))
		return
	}
	from, to, outcome := m.planSwitchover(p, s.To)
	if outcome.Error != nil || from == to {
		answer(outcome)
		return
	}
	o := &switchover{from: from.Session, to: to.Session, timeout: s.Timeout, force: s.Force, outcome: outcome, answer: answer}
	m.addToSwitchover(o, p, from)
	for other, e := range m.ownCallees(o.from) {
		v := other.Callees()
		if other != p && v.Active() == e && v.Best(func(e *registry.Entry) bool { return e.Session == o.to }) != nil {
			m.addToSwitchover(o, other, e)
		}
	}
	slices.Sort(o.outcome.Procedures)
	o.deadline = m.Now.Add(cmp.Or(s.Timeout, m.finishWithin(p)))
	m.failover.switchovers = append(m.failover.switchovers, o)
}

// planSwitchover returns the active callee here and the one with the given name, or an outcome with an error.
func (m *Machine) planSwitchover(p *registry.Procedure, name string) (from, to *registry.Entry, outcome Switched) {
	v := p.Callees()
	from = v.Active()
	meant := func(e *registry.Entry) bool {
		if name == "" {
			return e != from
		}
		n := m.Table.NameOf(e)
		return name == n.String() || name == n.Instance+"@"+n.AuthID || name == strconv.FormatUint(uint64(e.Session), 10)
	}
	to = v.Best(meant)
	switch {
	case v.Invoke != registry.First && v.Invoke != registry.Last:
		outcome = failedSwitch(wamp.ErrInvalidArgument, "%q has invoke %q; a switchover needs first or last, which have standbys", p.Key.URI, v.Invoke)
	case m.failover.members.mixed:
		outcome = failedSwitch(wamp.ErrUnavailable, "a router of the cluster is too old for switchovers; upgrade all routers")
	case from == nil || from.Member != m.Self,
		slices.ContainsFunc(m.failover.switchovers, func(o *switchover) bool { return o.from == from.Session }):
		outcome = failedSwitch(wamp.ErrUnavailable, "the active callee of %q is changing; try again", p.Key.URI)
	case to == nil && name == "":
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "%q has no standby", p.Key.URI)
	case to == nil:
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "%q has no callee %q", p.Key.URI, name)
	case name != "" && v.Best(func(e *registry.Entry) bool { return meant(e) && !m.sameInstance(e, to) }) != nil:
		outcome = failedSwitch(wamp.ErrInvalidArgument, "%q has callees of several principals that are named %q; use instance@authid or a session id", p.Key.URI, name)
	default:
		outcome = Switched{From: m.Table.NameOf(from), To: m.Table.NameOf(to), Term: from.Standing().Term}
		if handicap, why := to.Handicap(); handicap > 0 && to != from {
			outcome = failedSwitch(wamp.ErrNoAvailableCallee, "the standby %q of %q cannot take over: %s", outcome.To, p.Key.URI, why)
		}
	}
	return from, to, outcome
}

// sameInstance reports whether two callees have the same instance and principal, or are both unnamed.
func (m *Machine) sameInstance(a, b *registry.Entry) bool {
	_, _, x := m.Table.InstanceOf(a.Session)
	_, _, y := m.Table.InstanceOf(b.Session)
	return x == y
}

// addToSwitchover makes an active callee finish. Without failover it becomes a holder by that.
func (m *Machine) addToSwitchover(o *switchover, p *registry.Procedure, e *registry.Entry) {
	r := p.Record(e)
	r.Invoke = registry.First // it may have registered before the policy was overridden
	c := m.callee(m.touch(p, &r), p, e)
	c.switchover, c.next.Phase, c.next.Switching = o, standing.Finishing, true
	m.store(c)
	o.callees, o.outcome.Procedures = append(o.callees, c), append(o.outcome.Procedures, p.Key.URI)
}

// answerSwitchovers answers the switchovers that are over.
func (m *Machine) answerSwitchovers() {
	f := &m.failover
	f.requests = slices.DeleteFunc(f.requests, func(r *switchoverRequest) bool {
		lost := !r.peer.Linked || r.peer.linkCount != r.linkCount
		if lost {
			r.answer(failedSwitch(wamp.ErrUnavailable, "the link to the router of the active callee broke; the outcome of the switchover is unknown"))
		}
		return lost
	})
	f.switchovers = slices.DeleteFunc(f.switchovers, func(o *switchover) bool {
		outcome, over := m.outcomeOf(o)
		if over {
			for _, c := range o.callees {
				c.switchover = nil
				m.again(c)
			}
			o.answer(outcome)
		}
		return over
	})
}

func (m *Machine) outcomeOf(o *switchover) (outcome Switched, over bool) {
	changing, finishing, released := false, false, false
	for _, c := range o.callees {
		switch e := c.p.Callees().FindLocal(c.entry.Stamp); {
		case e != nil && e.Standing().Switching && e.Standing().Phase == standing.Finishing:
			finishing = true
		case e != nil && e.Standing().Switching:
			changing, released = true, true
		case c.switchover != nil:
			released = true
		}
	}
	o.released = o.released || released
	v := o.callees[0].p.Callees()
	active := v.Active()
	switch {
	case finishing && !released && !o.force && !m.Now.Before(o.deadline):
		return failedSwitch(wamp.ErrTimeout, "%q has not finished its calls in time and stays active; allow more time, or use force", o.outcome.From), true
	case finishing || changing:
		return Switched{}, false
	case o.released && v.Find(func(e *registry.Entry) bool { return e.Session == o.to && !e.Member.Up.Load() }) != nil:
		return failedSwitch(wamp.ErrUnavailable, "the link to the router of %q broke; the outcome of the switchover is unknown", o.outcome.To), true
	case active == nil || active.Session != o.to:
		return failedSwitch(wamp.ErrNoAvailableCallee, "%q left or could not be activated during the switchover", o.outcome.To), true
	}
	o.outcome.Term = active.Standing().Term
	return o.outcome, true
}
