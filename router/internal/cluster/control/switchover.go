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
func (f *Failover) StartSwitchover(s Switchover, done func(election.SwitchoverResult)) (number uint64) {
	defer f.m.EndStep()
	f.m.lastRequestNumber++
	number = f.m.lastRequestNumber
	answer := func(outcome election.SwitchoverResult) {
		f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() { done(outcome) })
	}
	if p, ok := f.m.Table.Procedures.Get(s.Registration); ok {
		p = f.electionOf(p)
		if e := p.Callees().Active(); e != nil && f.m.ownerPeer(e.Member) != nil {
			peer := f.m.ownerPeer(e.Member)
			f.forwardedSwitchovers = append(f.forwardedSwitchovers, &forwardedSwitchover{f.m.lastRequestNumber, peer, peer.linkCount, answer})
			f.m.Send(peer, &switchoverStart{Number: f.m.lastRequestNumber, Request: s, Procedure: &p.Key})
			return number
		}
	}
	f.startSwitchover(s, switchoverOrigin{number: number}, answer)
	return number
}

// CancelSwitchover aborts a switchover, unless the active callee has handed over already. The switchover's done callback is
// still called.
func (f *Failover) CancelSwitchover(number uint64) {
	for _, r := range f.forwardedSwitchovers {
		if r.number == number {
			f.m.Send(r.peer, &switchoverCancel{Number: number})
		}
	}
	f.cancelSwitchover(nil, number)
	f.m.EndStep()
}

func (f *Failover) onSwitchoverStart(from *Peer, a *switchoverStart) {
	if a.Procedure != nil {
		a.Request.Registration = f.m.Table.IDOf(*a.Procedure)
	}
	origin := switchoverOrigin{peer: from, number: a.Number}
	f.startSwitchover(a.Request, origin, func(outcome election.SwitchoverResult) {
		f.m.Send(from, &switchoverAnswer{Number: a.Number, Outcome: outcome})
	})
}

func (f *Failover) onSwitchoverAnswer(a *switchoverAnswer) {
	if at := slices.IndexFunc(f.forwardedSwitchovers, func(r *forwardedSwitchover) bool { return r.number == a.Number }); at >= 0 {
		f.forwardedSwitchovers[at].answer(a.Outcome)
		f.forwardedSwitchovers = slices.Delete(f.forwardedSwitchovers, at, at+1)
	}
}

func (f *Failover) startSwitchover(s Switchover, origin switchoverOrigin, answer func(election.SwitchoverResult)) {
	p, ok := f.m.Table.Procedures.Get(s.Registration)
	if !ok {
		answer(failedSwitch(wamp.ErrNoSuchRegistration, "the realm has no registration %d", s.Registration))
		return
	}
	f.m.lastRequestNumber++
	f.localSwitchovers[f.m.lastRequestNumber] = localSwitchover{origin: origin, answer: answer}
	others := func(session wamp.ID) (keys []registry.ProcedureKey) {
		for p := range f.m.ownCallees(session) {
			keys = append(keys, p.Key)
		}
		return keys
	}
	f.election.Switch(election.Switchover{
		Number: f.m.lastRequestNumber, Election: f.electionOf(p).Key, To: s.To, Timeout: s.Timeout, Force: s.Force, OtherElections: others,
	})
}

func (f *Failover) cancelSwitchover(from *Peer, number uint64) {
	for own, order := range f.localSwitchovers {
		if order.origin == (switchoverOrigin{peer: from, number: number}) {
			f.election.CancelSwitchover(own)
		}
	}
}

// failLostSwitchovers fails the switchovers that were forwarded to another router over a link that has since broken.
func (f *Failover) failLostSwitchovers() {
	f.forwardedSwitchovers = slices.DeleteFunc(f.forwardedSwitchovers, func(r *forwardedSwitchover) bool {
		lost := !r.peer.Linked || r.peer.linkCount != r.linkCount
		if lost {
			r.answer(failedSwitch(wamp.ErrUnavailable, "the link to the router of the active callee broke; the outcome of the switchover is unknown"))
		}
		return lost
	})
}
