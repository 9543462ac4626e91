package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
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

// switchoverStart asks the active callee's router to perform a switchover.
type switchoverStart struct {
	Number  uint64
	Request Switchover
	// Procedure identifies the procedure by name, because the ID in Request.Registration is valid only at the sender.
	Procedure *registry.ProcedureKey
}

// switchoverAnswer carries the outcome of a switchover back to the router that requested it.
type switchoverAnswer struct {
	Number  uint64
	Outcome election.SwitchoverResult
}

// switchoverCancel asks the active callee's router to abort the switchover that the sender requested with Number.
type switchoverCancel struct{ Number uint64 }

func (*switchoverCancel) kind() MessageKind { return kindSwitchoverCancel }

func (*switchoverStart) kind() MessageKind { return kindSwitchoverStart }

func (*switchoverAnswer) kind() MessageKind { return kindSwitchoverAnswer }

// forwardedSwitchover is a switchover that was forwarded to the active callee's router, and whose outcome has not arrived.
type forwardedSwitchover struct {
	number    uint64
	peer      *Peer
	linkCount uint64
	answer    func(election.SwitchoverResult)
}

// localSwitchover is a switchover that this router performs, with its requester and the callback for the outcome.
type localSwitchover struct {
	origin switchoverOrigin
	answer func(election.SwitchoverResult)
}

// switchoverOrigin identifies the request that started a switchover. peer is nil for one that was made here.
type switchoverOrigin struct {
	peer   *Peer
	number uint64
}

func failedSwitch(uri, format string, args ...any) election.SwitchoverResult {
	return election.SwitchoverResult{Error: &registry.Error{URI: uri, Message: fmt.Sprintf(format, args...)}}
}

// StartSwitchover starts a switchover, and returns a number for CancelSwitchover. done is called when the new callee is active,
// or the switchover has failed.
func (m *Machine) StartSwitchover(s Switchover, done func(election.SwitchoverResult)) (number uint64) {
	defer m.EndStep()
	m.lastRequestNumber++
	number = m.lastRequestNumber
	answer := func(outcome election.SwitchoverResult) {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { done(outcome) })
	}
	if p, ok := m.Table.Procedures.Get(s.Registration); ok {
		p = m.electionOf(p)
		if e := p.Callees().Active(); e != nil && m.ownerPeer(e.Member) != nil {
			peer := m.ownerPeer(e.Member)
			m.failover.forwardedSwitchovers = append(m.failover.forwardedSwitchovers, &forwardedSwitchover{m.lastRequestNumber, peer, peer.linkCount, answer})
			m.Send(peer, &switchoverStart{Number: m.lastRequestNumber, Request: s, Procedure: &p.Key})
			return number
		}
	}
	m.startSwitchover(s, switchoverOrigin{number: number}, answer)
	return number
}

// CancelSwitchover aborts a switchover, unless the active callee has handed over already. The switchover's done callback is
// still called.
func (m *Machine) CancelSwitchover(number uint64) {
	for _, r := range m.failover.forwardedSwitchovers {
		if r.number == number {
			m.Send(r.peer, &switchoverCancel{Number: number})
		}
	}
	m.cancelSwitchover(nil, number)
	m.EndStep()
}

func (m *Machine) onSwitchoverStart(from *Peer, a *switchoverStart) {
	if a.Procedure != nil {
		a.Request.Registration = m.Table.IDOf(*a.Procedure)
	}
	origin := switchoverOrigin{peer: from, number: a.Number}
	m.startSwitchover(a.Request, origin, func(outcome election.SwitchoverResult) {
		m.Send(from, &switchoverAnswer{Number: a.Number, Outcome: outcome})
	})
}

func (m *Machine) onSwitchoverAnswer(a *switchoverAnswer) {
	f := &m.failover
	if at := slices.IndexFunc(f.forwardedSwitchovers, func(r *forwardedSwitchover) bool { return r.number == a.Number }); at >= 0 {
		f.forwardedSwitchovers[at].answer(a.Outcome)
		f.forwardedSwitchovers = slices.Delete(f.forwardedSwitchovers, at, at+1)
	}
}

func (m *Machine) startSwitchover(s Switchover, origin switchoverOrigin, answer func(election.SwitchoverResult)) {
	p, ok := m.Table.Procedures.Get(s.Registration)
	if !ok {
		answer(failedSwitch(wamp.ErrNoSuchRegistration, "the realm has no registration %d", s.Registration))
		return
	}
	m.lastRequestNumber++
	m.failover.localSwitchovers[m.lastRequestNumber] = localSwitchover{origin: origin, answer: answer}
	others := func(session wamp.ID) (keys []registry.ProcedureKey) {
		for p := range m.ownCallees(session) {
			keys = append(keys, p.Key)
		}
		return keys
	}
	m.election.Switch(election.Switchover{
		Number: m.lastRequestNumber, Election: m.electionOf(p).Key, To: s.To, Timeout: s.Timeout, Force: s.Force, OtherElections: others,
	})
}

func (m *Machine) cancelSwitchover(from *Peer, number uint64) {
	for own, order := range m.failover.localSwitchovers {
		if order.origin == (switchoverOrigin{peer: from, number: number}) {
			m.election.CancelSwitchover(own)
		}
	}
}

// failLostSwitchovers fails the switchovers that were forwarded to another router over a link that has since broken.
func (m *Machine) failLostSwitchovers() {
	m.failover.forwardedSwitchovers = slices.DeleteFunc(m.failover.forwardedSwitchovers, func(r *forwardedSwitchover) bool {
		lost := !r.peer.Linked || r.peer.linkCount != r.linkCount
		if lost {
			r.answer(failedSwitch(wamp.ErrUnavailable, "the link to the router of the active callee broke; the outcome of the switchover is unknown"))
		}
		return lost
	})
}
