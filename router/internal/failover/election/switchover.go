package election

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Switchover is a user's request to make a standby the active instance. control.Switchover describes its fields.
type Switchover struct {
	// Number identifies this request. The Outcome that reports its result has the same number.
	Number   uint64
	Election Key
	To       string
	Timeout  time.Duration
	Force    bool
	// OtherElections returns the other procedures and services for which the active instance's session is registered.
	OtherElections func(session wamp.ID) []Key
}

// SwitchoverResult is the result of a Switchover. If Error is not nil, the other fields have no meaning. The names of its
// fields are part of the protocol.
type SwitchoverResult struct {
	Error      *registry.Error
	From, To   registry.CalleeName
	Term       uint64
	Procedures []string
}

// Outcome carries the result of the Switchover with the same Number.
type Outcome struct {
	Number   uint64
	Switched SwitchoverResult
}

// switchover is the state of a user-requested handover from a local session to a standby. All services and procedures that
// it covers take each step together.
type switchover struct {
	number   uint64
	from, to wamp.ID
	// elections lists the services and procedures to hand over, beginning with the one that the user named.
	elections []Key
	// limit is the time for each step of the handover, and deadline the end of that time for the present step.
	limit    time.Duration
	deadline time.Time
	force    bool
	outcome  SwitchoverResult
	// acceptsIncomplete is true if the user has forced the switchover, or ordered it while another instance had more procedures
	// than the successor.
	acceptsIncomplete bool
	// mayStopJobs is true if the successor can take over and the long-running calls have ended. mayPauseCalls is true if all
	// background jobs have stopped too. Both are reset if the switchover must wait for long calls again. handedOver is true
	// once any of its services or procedures has been handed over, or the instance has begun to save its state.
	mayStopJobs, mayPauseCalls, handedOver bool
	// refusal is the reason why the successor cannot take over, or "".
	refusal  string
	canceled bool
}

// refused reports whether the successor was found unable to take over before calls were paused. No election is handed over
// then.
func (s *switchover) refused() bool { return s.refusal != "" && !s.mayPauseCalls }

func failedSwitch(uri, format string, args ...any) SwitchoverResult {
	return SwitchoverResult{Error: &registry.Error{URI: uri, Message: fmt.Sprintf(format, args...)}}
}

// Switch starts a switchover away from an active instance at this router. Its Outcome follows in Out. A switchover to the
// instance that is already active succeeds, and changes nothing.
func (m *Machine) Switch(s Switchover) {
	from, to, outcome := m.planSwitchover(s.Election, s.To)
	if outcome.Error != nil || from == to {
		m.Out.Outcomes = append(m.Out.Outcomes, Outcome{Number: s.Number, Switched: outcome})
		return
	}
	o := &switchover{number: s.Number, from: from.Session, to: to.Session, force: s.Force, outcome: outcome}
	o.acceptsIncomplete = s.Force || to.Standing().Incomplete
	asked := m.find(s.Election, o.from)
	o.limit = cmp.Or(s.Timeout, asked.finishWithin())
	o.deadline = m.now.Add(o.limit)
	m.addToSwitchover(o, asked)
	if !s.Election.IsService() && s.OtherElections != nil {
		m.addOtherElections(o, s.OtherElections(o.from))
	}
	slices.Sort(o.outcome.Procedures)
	m.switchovers = append(m.switchovers, o)
}

// CancelSwitchover gives up a switchover, unless the active instance has handed over already.
func (m *Machine) CancelSwitchover(number uint64) {
	for _, o := range m.switchovers {
		o.canceled = o.canceled || o.number == number
	}
}

// addOtherElections extends the switchover o to the procedures and services in keys that have the same active callee, and
// for which o's successor is a healthy standby. A service is handed over only as a whole.
func (m *Machine) addOtherElections(o *switchover, keys []Key) {
	for _, key := range keys {
		list := m.list(key)
		active := list.Active()
		_, follows := list.Follows()
		if follows || key == o.elections[0] || m.ServiceFor(key) != "" || m.isPool(key) || active == nil || active.Session != o.from {
			continue
		}
		c := m.find(key, o.from)
		to := list.Best(func(e *registry.Entry) bool { return e.Session == o.to })
		if to == nil {
			continue
		}
		handicap, _ := to.Handicap()
		if handicap == 0 && (o.force || len(m.missingProcedures(c, to)) == 0) {
			m.addToSwitchover(o, c)
		}
	}
}

// addToSwitchover makes the switchover o hand over the procedure or service of the active callee c. If c was never elected,
// because its procedure has no failover settings, c first enters phase Active without a term.
func (m *Machine) addToSwitchover(o *switchover, c *candidate) {
	c.switchover = o
	if c.phase == Standby {
		m.enter(c, Active)
	}
	m.stopLongCallWait(c.candidateState, c.key, o.from) // restart any wait for long-running calls, so that the switchover's timeout counts from now
	if next := m.planHandover(c, succession.Requested, nil); next.Waits == succession.LongCalls {
		m.startLongCallWait(c, next)
	}
	c.next.Switching = true
	m.publishIfChanged(c)
	o.elections = append(o.elections, c.key)
	if !c.key.IsService() {
		o.outcome.Procedures = append(o.outcome.Procedures, c.key.URI)
	}
	for _, key := range m.proceduresOf(c.key, o.from) {
		if m.list(key).Best(func(e *registry.Entry) bool { return e.Session == o.to }) != nil {
			o.outcome.Procedures = append(o.outcome.Procedures, key.URI)
		}
	}
}

// planSwitchover validates a switchover of key. It returns the active callee and its successor: the callee called name, or
// the best standby if name is empty. outcome.Error is set if the switchover is not possible.
func (m *Machine) planSwitchover(key Key, name string) (from, to *registry.Entry, outcome SwitchoverResult) {
	list := m.list(key)
	subject := cmp.Or(key.ServiceID(), key.URI)
	from = list.Active()
	meant := func(e *registry.Entry) bool {
		if name == "" {
			return e != from
		}
		n := m.table.NameOf(e)
		return name == n.String() || name == n.Instance+"@"+n.AuthID || name == strconv.FormatUint(uint64(e.Session), 10)
	}
	to = list.Best(meant)
	if name == "" && from != nil && from.Member == m.self {
		to = cmp.Or(m.bestStandby(m.find(key, from.Session)), to)
	}
	switch {
	case list.Invoke != registry.First && list.Invoke != registry.Last:
		outcome = failedSwitch(wamp.ErrInvalidArgument, "%q has invoke %q; a switchover needs first or last, which have standbys", subject, list.Invoke)
	case from == nil || from.Member != m.self, m.ServiceFor(key) != "", from.Standing().Scope != m.declaredScope(key),
		from.Standing().KeepsState && (from.Left() || from.Standing().Saving || m.isDeparting(m.find(key, from.Session))),
		slices.ContainsFunc(m.switchovers, func(o *switchover) bool { return o.from == from.Session }):
		outcome = failedSwitch(wamp.ErrUnavailable, "the active callee of %q is changing; try again", subject)
	case to == nil && name != "" && list.Find(func(e *registry.Entry) bool { return meant(e) && e.Standing().Barred }) != nil:
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "the standby %q of %q cannot take over: its role may not register all procedures", name, subject)
	case to == nil && name != "" && list.Find(func(e *registry.Entry) bool { return meant(e) && isMarkedIneligible(e) }) != nil:
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "the standby %q of %q cannot take over: spec.traffic drains it", name, subject)
	case to == nil && name == "":
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "%q has no standby", subject)
	case to == nil:
		outcome = failedSwitch(wamp.ErrNoAvailableCallee, "%q has no callee %q", subject, name)
	case name != "" && list.Best(func(e *registry.Entry) bool { return meant(e) && !m.sameInstance(e, to) }) != nil:
		outcome = failedSwitch(wamp.ErrInvalidArgument, "%q has callees of several principals that are named %q; use instance@authid or a session id", subject, name)
	default:
		outcome = SwitchoverResult{From: m.table.NameOf(from), To: m.table.NameOf(to), Term: from.Standing().Term}
		handicap, why := to.Handicap()
		if handicap > 0 && to != from {
			outcome = failedSwitch(wamp.ErrNoAvailableCallee, "the standby %q of %q cannot take over: %s", outcome.To, subject, why)
		}
	}
	return from, to, outcome
}

// sameInstance reports whether two callees have the same instance and principal, or are both unnamed.
func (m *Machine) sameInstance(a, b *registry.Entry) bool {
	x := m.nameOf(a.Session)
	y := m.nameOf(b.Session)
	return x.instance == y.instance && x.principal == y.principal
}

// outgoingCandidatesOf returns the election state of the session that the switchover o replaces, for each of o's services and
// procedures in which that session is still active.
func (m *Machine) outgoingCandidatesOf(o *switchover) (holders []*candidate) {
	for _, key := range o.elections {
		c := m.find(key, o.from)
		if c != nil && c.switchover == o && c.phase.isElected() {
			holders = append(holders, c)
		}
	}
	return holders
}

// advanceSwitchovers moves each running switchover to its next stage if it is ready. It postpones the deadline of a
// switchover that is waiting for long-running calls.
func (m *Machine) advanceSwitchovers() {
	for _, o := range m.switchovers {
		r := m.longCallWaits[o.from]
		waits := r != nil && !r.noLongCalls && !r.jobStopAllowed && !o.handedOver
		if waits {
			o.mayStopJobs = false
			o.mayPauseCalls = false
			o.deadline = m.now.Add(o.limit)
		}
		if !o.mayPauseCalls && !o.refused() && (!waits || m.scheduler.ticked) {
			m.advanceSwitchover(o, m.outgoingCandidatesOf(o))
		}
	}
}

// advanceSwitchover asks the outgoing session's jobs to stop once the successor can take over and has answered a ping, and
// the long calls have ended. When the jobs have stopped, it pauses new calls.
func (m *Machine) advanceSwitchover(o *switchover, holders []*candidate) {
	if len(holders) == 0 {
		return
	}
	to := holders[0].list.Find(func(e *registry.Entry) bool { return e.Session == o.to })
	unfit := func(c *candidate) bool { return m.whyUnfit(c, to, succession.Requested) != "" }
	if to == nil || slices.ContainsFunc(holders, unfit) || m.host.Ping(to, o.elections[0]) != Alive {
		return
	}
	next := m.planHandover(holders[0], succession.Requested, to)
	if !slices.ContainsFunc(holders, func(c *candidate) bool { return m.mayStopJob(c, next) }) {
		return
	}
	awaitsJob := slices.ContainsFunc(holders, m.awaitsJob)
	o.mayPauseCalls = !awaitsJob && slices.ContainsFunc(holders, func(c *candidate) bool { return m.isLongCallWaitOver(c, next) })
	if o.mayStopJobs && awaitsJob {
		return
	}
	o.mayStopJobs = true
	o.deadline = m.now.Add(o.limit)
	for _, c := range holders {
		if c.phase == Active {
			m.enter(c, Stopping)
		}
		if c.phase == Stopping && o.mayPauseCalls {
			m.enter(c, Finishing)
		}
		m.publishIfChanged(c)
	}
}

// isSwitchoverOverdue reports whether the current step of o has timed out.
func (m *Machine) isSwitchoverOverdue(o *switchover) bool {
	isStuck := func(key Key) bool {
		el := m.elections[key]
		return el != nil && el.candidates[o.from] != nil && el.candidates[o.from].longCallWait.switchoverTimedOut
	}
	switch {
	case slices.ContainsFunc(o.elections, isStuck):
		return true
	case m.now.Before(o.deadline):
		return false
	case !o.mayPauseCalls, m.now.Sub(o.deadline) >= PingWait:
		return true
	}
	// The switchover's deadline has just passed. It then stops waiting for calls that stream results, so it fails only if
	// the outgoing instance has other open calls.
	return slices.ContainsFunc(m.outgoingCandidatesOf(o), func(c *candidate) bool { return !m.callsToFinish(c).Done() })
}

// endSwitchovers removes the switchovers that have succeeded or failed, and adds their results to Out.Outcomes.
func (m *Machine) endSwitchovers() {
	m.switchovers = slices.DeleteFunc(m.switchovers, func(o *switchover) bool {
		outcome, over := m.outcomeOf(o)
		if !over {
			return false
		}
		for _, key := range o.elections {
			c := m.find(key, o.from)
			if c != nil {
				c.switchover = nil
				m.stopLongCallWait(c.candidateState, key, o.from)
				m.wakeSession(key, o.from)
			}
		}
		m.Out.Outcomes = append(m.Out.Outcomes, Outcome{Number: o.number, Switched: outcome})
		return true
	})
}

func (m *Machine) outcomeOf(o *switchover) (outcome SwitchoverResult, over bool) {
	holds := false
	leased := false
	awaitsSuccessor := false
	for _, key := range o.elections {
		e := m.list(key).FindSession(m.self, o.from)
		switching := e != nil && e.Standing().Switching
		holds = holds || (switching && e.Standing().Phase.Holds())
		awaitsSuccessor = awaitsSuccessor || (switching && e.Standing().Phase == registry.HandedOver)
		leased = leased || m.hasLease(key, o.from)
	}
	mayGiveUp := holds && !o.handedOver
	overdue := mayGiveUp && !o.force && m.isSwitchoverOverdue(o)
	list := m.list(o.elections[0])
	active := list.Active()
	switch {
	case mayGiveUp && o.canceled:
		return failedSwitch(wamp.ErrCanceled, "the switchover was canceled"), true
	case overdue && leased && o.mayStopJobs:
		return failedSwitch(wamp.ErrTimeout, "%q has not released its lease in time and stays active; allow more time, or use force", o.outcome.From), true
	// The standby that is to take over has not answered its ping. Nothing else can time out before jobs are asked to stop,
	// because o.deadline is postponed while the switchover waits for long-running calls.
	case overdue && !o.mayStopJobs && !m.now.Before(o.deadline):
		return failedSwitch(wamp.ErrTimeout, "the standby %q has not answered a ping in time, so %q stays active", o.outcome.To, o.outcome.From), true
	case overdue:
		return failedSwitch(wamp.ErrTimeout, "%q has not finished its calls in time and stays active; allow more time, or use force", o.outcome.From), true
	case holds || awaitsSuccessor:
		return SwitchoverResult{}, false
	case o.refusal != "" && (active == nil || active.Session != o.to):
		return failedSwitch(wamp.ErrNoAvailableCallee, "the standby %q cannot take over: %s", o.outcome.To, o.refusal), true
	case o.handedOver && list.Find(func(e *registry.Entry) bool { return e.Session == o.to && !e.Member.Up.Load() }) != nil:
		return failedSwitch(wamp.ErrUnavailable, "the link to the router of %q broke; the outcome of the switchover is unknown", o.outcome.To), true
	case active == nil || active.Session != o.to:
		return failedSwitch(wamp.ErrNoAvailableCallee, "%q left or could not be activated during the switchover", o.outcome.To), true
	}
	o.outcome.Term = active.Standing().Term
	return o.outcome, true
}
