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

// switchoverCancel withdraws a switchoverAsk.
type switchoverCancel struct{ Number uint64 }

func (*switchoverCancel) kind() MessageKind { return kindSwitchoverCancel }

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
	origin   switchoverOrigin
	// pauses reports that the successor has proved alive and the leases are back, so that new calls wait.
	pauses bool
	// refusal is why the successor is not fit, or "".
	refusal  string
	canceled bool
}

// refused reports whether the successor was found unfit before any call had to wait. Nothing moves then.
func (o *switchover) refused() bool { return o.refusal != "" && !o.pauses }

// switchoverOrigin identifies the request that started a switchover. peer is nil for one that was made here.
type switchoverOrigin struct {
	peer   *Peer
	number uint64
}

func failedSwitch(uri, format string, args ...any) Switched {
	return Switched{Error: &registry.Error{URI: uri, Message: fmt.Sprintf(format, args...)}}
}

// Switchover starts a switchover. done is called when the new callee is active, or the switchover has failed.
func (m *Machine) Switchover(s Switchover, done func(Switched)) { m.StartSwitchover(s, done) }

// StartSwitchover is Switchover, and returns a number for CancelSwitchover.
func (m *Machine) StartSwitchover(s Switchover, done func(Switched)) (number uint64) {
	defer m.EndStep()
	m.lastAsk++
	number = m.lastAsk
	answer := func(outcome Switched) { m.Out.Callbacks = append(m.Out.Callbacks, func() { done(outcome) }) }
	if p, ok := m.Table.Procedures.Get(s.Registration); ok {
		p = m.electionOf(p)
		if e := p.Callees().Active(); e != nil && m.ownerPeer(e.Member) != nil {
			peer := m.ownerPeer(e.Member)
			m.failover.requests = append(m.failover.requests, &switchoverRequest{m.lastAsk, peer, peer.linkCount, answer})
			m.Send(peer, &switchoverAsk{Number: m.lastAsk, Request: s, Procedure: &p.Key})
			return number
		}
	}
	m.startSwitchover(s, switchoverOrigin{number: number}, answer)
	return number
}

// CancelSwitchover gives up a switchover, unless the active callee has handed over already. Its done is still called.
func (m *Machine) CancelSwitchover(number uint64) {
	for _, r := range m.failover.requests {
		if r.number == number && r.peer.supportsServices() {
			m.Send(r.peer, &switchoverCancel{Number: number})
		}
	}
	m.cancelSwitchover(nil, number)
	m.EndStep()
}

func (m *Machine) cancelSwitchover(from *Peer, number uint64) {
	for _, o := range m.failover.switchovers {
		if o.origin == (switchoverOrigin{peer: from, number: number}) {
			o.canceled = true
		}
	}
}

func (m *Machine) onSwitchoverAsk(from *Peer, a *switchoverAsk) {
	if a.Procedure != nil {
		a.Request.Registration = m.Table.IDOf(*a.Procedure)
	}
	origin := switchoverOrigin{peer: from, number: a.Number}
	m.startSwitchover(a.Request, origin, func(outcome Switched) { m.Send(from, &switchoverAnswer{Number: a.Number, Outcome: outcome}) })
}

func (m *Machine) onSwitchoverAnswer(a *switchoverAnswer) {
	f := &m.failover
	if at := slices.IndexFunc(f.requests, func(r *switchoverRequest) bool { return r.number == a.Number }); at >= 0 {
		f.requests[at].answer(a.Outcome)
		f.requests = slices.Delete(f.requests, at, at+1)
	}
}

func (m *Machine) startSwitchover(s Switchover, origin switchoverOrigin, answer func(Switched)) {
	p, ok := m.Table.Procedures.Get(s.Registration)
	if !ok {
		answer(failedSwitch(wamp.ErrNoSuchRegistration, "the realm has no registration %d", s.Registration))
		return
	}
	p = m.electionOf(p)
	from, to, outcome := m.planSwitchover(p, s.To)
	if outcome.Error != nil || from == to {
		answer(outcome)
		return
	}
	o := &switchover{from: from.Session, to: to.Session, timeout: s.Timeout, force: s.Force, outcome: outcome, answer: answer, origin: origin}
	m.addToSwitchover(o, p, from)
	if !p.Key.IsService() {
		m.addOtherElections(o, p)
	}
	for _, c := range o.callees {
		m.listFollowers(o, c.p.Key)
	}
	slices.Sort(o.outcome.Procedures)
	o.deadline = m.Now.Add(cmp.Or(s.Timeout, m.finishWithin(p)))
	m.failover.switchovers = append(m.failover.switchovers, o)
}

// addOtherElections adds to the switchover of a procedure all else that its callee is active for and that the
// successor has registered. A service moves only as a whole.
func (m *Machine) addOtherElections(o *switchover, asked *registry.Procedure) {
	for p, e := range m.ownCallees(o.from) {
		v := p.Callees()
		if _, follows := v.Follows(); follows || p == asked || m.joinsService(p) || v.Active() != e {
			continue
		}
		to := v.Best(func(e *registry.Entry) bool { return e.Session == o.to })
		if to != nil && (o.force || m.lacking(m.wake(p, e), to) == "") {
			m.addToSwitchover(o, p, e)
		}
	}
}

// listFollowers adds the procedures that move with a service to the outcome of a switchover.
func (m *Machine) listFollowers(o *switchover, service registry.ProcedureKey) {
	for _, p := range m.Table.Followers(service) {
		v := p.Callees()
		if v.Active() != nil && v.Best(func(e *registry.Entry) bool { return e.Session == o.to }) != nil {
			o.outcome.Procedures = append(o.outcome.Procedures, p.Key.URI)
		}
	}
}

// planSwitchover returns the active callee here and the one with the given name, or an outcome with an error.
func (m *Machine) planSwitchover(p *registry.Procedure, name string) (from, to *registry.Entry, outcome Switched) {
	v := p.Callees()
	subject := cmp.Or(p.Key.ServiceID(), p.Key.URI)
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
		outcome = failedSwitch(wamp.ErrInvalidArgument, "%q has invoke %q; a switchover needs first or last, which have standbys", subject, v.Invoke)
	case from == nil || from.Member != m.Self, m.joinsService(p),
		slices.ContainsFunc(m.failover.switchovers, func(o *switchover) bool { return o.from == from.Session }):
		outcome = failedSwitch(wamp.ErrUnavailable, "the active callee of %q is changing; try again", subject)
	case to == nil && name != "" && v.Find(func(e *registry.Entry) bool { return meant(e) && e.Standing().Drained }) != nil:
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "the standby %q of %q cannot take over: spec.traffic drains it", name, subject)
	case to == nil && name == "":
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "%q has no standby", subject)
	case to == nil:
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "%q has no callee %q", subject, name)
	case name != "" && v.Best(func(e *registry.Entry) bool { return meant(e) && !m.sameInstance(e, to) }) != nil:
		outcome = failedSwitch(wamp.ErrInvalidArgument, "%q has callees of several principals that are named %q; use instance@authid or a session id", subject, name)
	default:
		outcome = Switched{From: m.Table.NameOf(from), To: m.Table.NameOf(to), Term: from.Standing().Term}
		if handicap, why := to.Handicap(); handicap > 0 && to != from {
			outcome = failedSwitch(wamp.ErrNoAvailableCallee, "the standby %q of %q cannot take over: %s", outcome.To, subject, why)
		}
	}
	return from, to, outcome
}

// sameInstance reports whether two callees have the same instance and principal, or are both unnamed.
func (m *Machine) sameInstance(a, b *registry.Entry) bool {
	x, _, _ := m.Table.InstanceOf(a.Session)
	y, _, _ := m.Table.InstanceOf(b.Session)
	return x == y && m.Table.PrincipalOf(a.Session) == m.Table.PrincipalOf(b.Session)
}

// addToSwitchover adds an active callee to a switchover. Without failover it becomes a holder by that.
func (m *Machine) addToSwitchover(o *switchover, p *registry.Procedure, e *registry.Entry) {
	c := m.wake(p, e)
	c.switchover = o
	c.next.Switching = true
	if !c.next.Phase.Holds() {
		c.next.Phase = standing.Active
	}
	m.store(c)
	o.callees = append(o.callees, c)
	if !p.Key.IsService() {
		o.outcome.Procedures = append(o.outcome.Procedures, p.Key.URI)
	}
}

// advanceSwitchovers makes the callees of a switchover finish their calls, all at once, when their successor has
// proved alive and they have released their leases.
func (m *Machine) advanceSwitchovers() {
	for _, o := range m.failover.switchovers {
		if o.pauses || o.refused() {
			continue
		}
		callees := m.calleesOf(o)
		if len(callees) == 0 {
			continue
		}
		to := callees[0].list.Find(func(e *registry.Entry) bool { return e.Session == o.to })
		if to == nil || slices.ContainsFunc(callees, func(c *callee) bool { return m.whyUnfit(c, to) != "" }) || !m.provedAlive(to) {
			continue
		}
		waits := false
		for _, c := range callees {
			if c.recall.since.IsZero() {
				m.wake(c.p, c.entry)
			}
			waits = m.recallLease(c, standing.Switchover) || waits
		}
		if waits {
			continue
		}
		o.pauses = true
		for _, c := range callees {
			c.next.Phase = standing.Finishing
			m.store(c)
		}
	}
}

// calleesOf returns the callees of a switchover that still hold their procedures, as they are now.
func (m *Machine) calleesOf(o *switchover) (callees []*callee) {
	for _, c := range o.callees {
		e := c.p.Callees().FindLocal(c.entry.Stamp)
		if e != nil && c.switchover == o && e.Standing().Phase.Holds() {
			callees = append(callees, m.callee(c.watch, c.p, e))
		}
	}
	return callees
}

func (m *Machine) awaitsLeases(o *switchover) bool {
	return slices.ContainsFunc(o.callees, func(c *callee) bool { return m.ownLease(c) != nil })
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
				m.failover.dirty[c.p.ID] = struct{}{}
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
		case e != nil && e.Standing().Switching && e.Standing().Phase.Holds():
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
	case finishing && !released && o.canceled:
		return failedSwitch(wamp.ErrCanceled, "the switchover was canceled"), true
	case finishing && !released && !o.force && !m.Now.Before(o.deadline) && m.awaitsLeases(o):
		return failedSwitch(wamp.ErrTimeout, "%q has not released its lease in time and stays active; allow more time, or use force", o.outcome.From), true
	case finishing && !released && !o.force && !m.Now.Before(o.deadline):
		return failedSwitch(wamp.ErrTimeout, "%q has not finished its calls in time and stays active; allow more time, or use force", o.outcome.From), true
	case finishing || changing:
		return Switched{}, false
	case o.refusal != "" && (active == nil || active.Session != o.to):
		return failedSwitch(wamp.ErrNoAvailableCallee, "the standby %q cannot take over: %s", o.outcome.To, o.refusal), true
	case o.released && v.Find(func(e *registry.Entry) bool { return e.Session == o.to && !e.Member.Up.Load() }) != nil:
		return failedSwitch(wamp.ErrUnavailable, "the link to the router of %q broke; the outcome of the switchover is unknown", o.outcome.To), true
	case active == nil || active.Session != o.to:
		return failedSwitch(wamp.ErrNoAvailableCallee, "%q left or could not be activated during the switchover", o.outcome.To), true
	}
	o.outcome.Term = active.Standing().Term
	return o.outcome, true
}
