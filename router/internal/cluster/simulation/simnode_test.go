package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/core"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simNode is one simulated member. It replaces the Node around the state machine, and models the process that runs it.
type simNode struct {
	net     *simNet
	id      member.ID
	replica string
	m       *control.Machine
	calls   *calls.Router
	core    *core.Core
	realm   *cluster.Realm
	born    time.Time
	links   map[member.ID]*simLink
	dialing map[member.ID]bool
	knows   map[*simNode]bool // the members that gossip considers alive
	dead    bool
	// vanished is true if the member's host has died with it. rejects is true while a proxy in front of the member is down.
	vanished, rejects bool

	// The member's clock is ahead by skew, and gains drift every second.
	skew, drift time.Duration

	// starved is true while the member pauses repeatedly, as under a CPU limit; see simstarve_test.go.
	starved bool
	// starvedUntil is when the member's latest starvation ends, or zero.
	starvedUntil time.Time
	starvations  []simPart
	// awaitedSince is when a peer last began to time the member's silence, which it does anew after each of its own pauses.
	awaitedSince time.Time
	// ownLinkTimeout is the member's linkTimeout, or 0 for the default.
	ownLinkTimeout time.Duration
	// unlinked is when the member last lost a link, or zero.
	unlinked time.Time

	// While paused is true, due timers wait in timers, and arriving input waits in inbox.
	paused      bool
	pauses      int
	stopped     time.Time // start of the last pause
	woke        time.Time // end of the last pause
	timers      []func()
	inbox       []simInput
	planned     []simInput // scheduled inputs, in order; a pause moves them to inbox
	inputs      int
	slow        time.Duration // the current maximum delay of an input
	slowest     time.Duration // the largest value of slow so far
	busy        time.Time     // when the earlier inputs have been processed
	longStep    time.Time     // when the current long step ends; calls continue meanwhile
	busyMode    simBusyMode
	gentle      bool // the member shuts down gracefully
	died        time.Time
	served      time.Time // when the member was first seen ready
	restartedAs *simNode
	// unheardOf has callees that got REGISTERED while this member did not answer; see the exceptions of P1.
	unheardOf []*simCallee
	rest      simRest
	// foundSilent is when this member last reported a peer as silent.
	foundSilent time.Time

	// pending are the calls that callees here have not answered.
	pending []simPending
	// dealerPending yields the unanswered calls of the member's dealer. It is nil without a dealer.
	dealerPending func(func(calls.Callee, calls.Caller))
	cluster       *cluster.Node
	revoked       func(k registry.RecordKey)

	// callbacks and revocations are the output of the current step.
	callbacks   []func()
	revocations []registry.RecordKey
	// lastMessage and encoded cache the encoding of the last control message, because most messages go to all members.
	lastMessage control.Message
	encoded     []byte
}

// simInput is an event for a member's process. It waits while the process is paused or busy.
type simInput struct {
	number int // position in the order of arrival
	do     func()
	broken bool // the input reports a broken link
	call   bool // the input arrived on the connection for calls
	free   bool // the input can be handled while the state machine is busy
}

type simPending struct {
	callee calls.Callee
	caller calls.Caller
}

// Now returns the time on the member's own clock, with its skew and drift.
func (n *simNode) Now() time.Time {
	return n.net.now.Add(n.skew + time.Duration(n.net.now.Sub(n.born).Seconds()*float64(n.drift)))
}

func (n *simNode) AfterFunc(d time.Duration, f func()) { n.later(d, f) }

// later runs f after d. A pause of the member delays f, and a crash cancels it.
func (n *simNode) later(d time.Duration, f func()) {
	n.net.after(d, func() {
		switch {
		case n.dead:
		case n.paused:
			n.timers = append(n.timers, f)
		default:
			n.input(f)
		}
	})
}

// input runs f as soon as the member's process can handle it.
func (n *simNode) input(f func()) { n.handleInput(simInput{do: f}) }

func (n *simNode) handleInput(in simInput) {
	if in.number == 0 {
		n.inputs++
		in.number = n.inputs
	}
	switch {
	case n.dead:
	case n.paused:
		n.inbox = append(n.inbox, in)
	case in.free && n.isBusy():
		in.do()
	case n.slow > 0 || n.busy.After(n.net.now):
		at := n.net.now
		if n.slow > 0 {
			at = at.Add(n.net.randomDuration(0, n.slow))
		}
		if at.Before(n.busy) {
			at = n.busy
		}
		n.busy = at
		n.planned = append(n.planned, in)
		pauses := n.pauses
		n.net.at(at, func() {
			if n.dead || n.pauses != pauses {
				return
			}
			n.planned = n.planned[1:]
			in.do()
		})
	default:
		in.do()
	}
}

// simBusyMode describes how a member handles heartbeats while its state machine is busy.
type simBusyMode uint8

const (
	busyWithHeartbeats    simBusyMode = iota // the member sends heartbeats and reads the answers
	busyWithoutReading                       // the member sends heartbeats, but does not read the answers
	busyWithoutHeartbeats                    // the member sends no heartbeats
)

func (n *simNode) isBusy() bool { return n.longStep.After(n.net.now) }

// keepBusy keeps the member's state machine busy for d.
func (n *simNode) keepBusy(d time.Duration, how simBusyMode) {
	if n.dead || n.paused || n.slow > 0 || n.busy.After(n.net.now) {
		return
	}
	n.net.note("%s is busy for %v, its heartbeats: %d", n.id, d, how)
	n.longStep, n.busyMode = n.net.now.Add(d), how
	n.busy = n.longStep
	n.net.updateLinks()
	n.net.at(n.longStep, func() {
		n.net.recordDisturbance(n)
		n.net.updateLinks()
	})
}

// pause suspends the process. The other members keep sending, and notice the silence after a while.
func (n *simNode) pause() {
	n.net.note("pause %s", n.id)
	n.paused, n.stopped, n.longStep = true, n.net.now, time.Time{}
	n.pauses++
	n.inbox, n.planned = append(n.inbox, n.planned...), nil
	n.net.updateLinks()
	n.net.declareUnreachableDead()
	n.net.gossipDeath(n, n.pauses, 1200*time.Millisecond, 1900*time.Millisecond)
}

// wake resumes the process, which handles first its due timers and then the waiting input. It notices a link that the peer has closed
// either after that link's messages, or at once, as a write would. It may read the call connection after the control connection.
func (n *simNode) wake() {
	if n.dead || !n.paused {
		return
	}
	n.net.note("wake %s", n.id)
	n.paused, n.woke = false, n.net.now
	timers, inbox := n.timers, n.inbox
	n.timers, n.inbox = nil, nil
	slices.SortFunc(inbox, func(a, b simInput) int { return cmp.Compare(a.number, b.number) }) // restore the order of arrival
	if n.net.oneIn(2) {
		inbox = moveToFront(inbox, func(in simInput) bool { return !in.call && !in.broken })
	}
	if n.net.oneIn(2) {
		inbox = moveToFront(inbox, func(in simInput) bool { return in.broken })
	}
	n.busy = n.net.now
	for _, f := range timers {
		n.queueInput(simInput{do: f})
	}
	for _, in := range inbox {
		n.queueInput(in)
	}
	n.net.updateLinks()
	n.net.rejoin(20*time.Millisecond, 800*time.Millisecond)
}

// moveToFront returns the inputs, reordered so that those selected by the predicate come first.
func moveToFront(inputs []simInput, which func(simInput) bool) []simInput {
	var these, others []simInput
	for _, in := range inputs {
		if which(in) {
			these = append(these, in)
		} else {
			others = append(others, in)
		}
	}
	return append(these, others...)
}

// queueInput schedules an input behind all earlier ones.
func (n *simNode) queueInput(in simInput) {
	n.busy = n.busy.Add(n.net.randomDuration(1, 50*time.Microsecond))
	n.handleInput(in)
}

// start starts a member of a replica, under a name that was not used before.
func (s *simNet) start(replica string) *simNode {
	return s.startAs(replica, member.ID(fmt.Sprintf("%s.%08x", replica, s.random.Uint32())))
}

func (s *simNet) startAs(replica string, id member.ID) *simNode {
	self := registry.NewMember(id, replica)
	t := registry.New()
	n := &simNode{
		net: s, id: id, replica: replica, born: s.now,
		links: map[member.ID]*simLink{}, dialing: map[member.ID]bool{}, knows: map[*simNode]bool{},
	}
	if s.drawLinkTimeout != nil {
		n.ownLinkTimeout = s.drawLinkTimeout()
	}
	if s.skew > 0 {
		n.skew = s.randomDuration(-s.skew, s.skew)
		n.drift = s.randomDuration(-5*time.Millisecond, 5*time.Millisecond)
	}
	pending := func(f func(calls.Callee, calls.Caller)) {
		for _, c := range slices.Clone(n.pending) {
			f(c.callee, c.caller)
		}
		if n.dealerPending != nil {
			n.dealerPending(f)
		}
	}
	// Few requests arrive together here, so most members treat even one or two as a batch.
	minBatch := []int{1, 1, 2, 0}[self.Hash%4]
	n.core = core.New(core.Config{Self: self, Table: t, Driver: n, Logger: s.logger, Random: s.random.Int64N, ForEachOpenCall: pending, MinBatch: minBatch})
	n.m = n.core.Machine
	n.m.WantsEvent = func(_ string, kind control.MetaKind) bool { return kind == control.RegistrationActive }
	n.m.Resume = func(f func(*control.Machine)) { n.later(0, func() { n.step(f) }) }
	n.calls = n.core.Calls
	n.calls.Random = s.random.IntN
	// Simulated backlogs are short, so use small step sizes to make some steps end in the middle of a backlog.
	maxStep := []int{3, 16, waiting.DefaultCallsPerStep}[s.random.IntN(3)]
	n.calls.SetWaitingHooks(nil, func(m *waiting.Machine) {
		m.MaxCallsPerStep = maxStep
		if err := errors.Join(waiting.Check(m), calls.CheckStep(n.calls)); err != nil {
			s.fail("the waiting calls of %s: %v", id, err)
		}
	})
	n.m.MaxStepSize, n.m.MaxScan = 1+s.random.IntN(8), 20*s.random.IntN(2)
	n.cluster = cluster.Simulated(n.core)
	n.realm = n.cluster.Realm("realm1")
	s.nodes = append(s.nodes, n)
	s.note("start %s", id)
	if s.starting != nil {
		s.starting(n)
	}
	if s.declare != nil {
		n.step(func(m *control.Machine) { m.SetDeclared(s.declare) })
	}
	if s.quorum > 0 {
		n.core.SetQuorum(s.quorum)
	}
	var tick func()
	tick = func() {
		n.tick()
		n.later(s.tickEvery, tick)
	}
	n.later(s.randomDuration(0, s.tickEvery), tick)
	var beat func()
	beat = func() {
		if !n.dead {
			n.updateHeartbeatConfirmations()
			s.after(link.HeartbeatInterval/4, beat)
		}
	}
	beat()
	s.join(n)
	return n
}

// crash ends a process at once. Its last messages may or may not arrive. Unless silent is true, its peers get a connection reset.
func (s *simNet) crash(n *simNode, silent bool) {
	if n.dead {
		return
	}
	s.note("crash %s, silent %v", n.id, silent)
	n.dead = true
	n.vanished = silent
	n.timers, n.inbox = nil, nil
	for _, other := range s.nodes {
		l := other.links[n.id]
		if l == nil || l.to != n {
			continue
		}
		l.pair.broken = s.now.Add(s.randomDuration(0, 2*time.Millisecond))
		if !silent && !s.isCut(n, other) {
			l.noticeAt(l.pair.broken.Add(s.randomDuration(0, time.Millisecond)))
		}
	}
	s.updateLinks()
	s.declareUnreachableDead()
	if n.gentle {
		s.gossipDeath(n, n.pauses, 0, 300*time.Millisecond)
	} else {
		s.gossipDeath(n, n.pauses, 1200*time.Millisecond, 1900*time.Millisecond)
	}
}

func (n *simNode) onFrame(from *simLink, f *wire.Frame) {
	if f.Kind == wire.KindFenceAck { // this frame needs the state machine, so it waits while the machine is busy
		own := f.Copy()
		n.input(func() { n.core.ReceiveFrame(from.member, own) })
		return
	}
	n.core.ReceiveFrame(from.member, f)
}

func (n *simNode) step(f func(*control.Machine)) { n.core.Step(f) }

// processRequests passes the requests that are due to the machine.
func (n *simNode) processRequests() {
	n.takeSubmitSignal()
	for n.core.Admit() {
	}
}

// takeSubmitSignal consumes the signal that requests are waiting, and reports whether it was set.
func (n *simNode) takeSubmitSignal() bool {
	select {
	case <-n.core.Submitted():
		return true
	default:
		return false
	}
}

// Go implements core.Driver.
func (n *simNode) Go(f func()) { n.later(n.net.randomDuration(0, 5*time.Millisecond), f) }

// Output implements core.Driver.
func (n *simNode) Output(out control.Output) {
	n.checkRest(out)
	n.callbacks = append(n.callbacks, out.Callbacks...)
	n.revocations = append(n.revocations, out.Revoked...)
	for _, id := range out.ExitChecks {
		n.checkExit(id)
	}
	for _, e := range out.MetaEvents {
		if e.Announcement != nil {
			n.later(n.net.randomDuration(0, time.Millisecond), e.Announcement.Published)
		}
	}
}

// AfterStep implements core.Driver.
func (n *simNode) AfterStep(control.Output) {
	callbacks := n.callbacks
	revocations := n.revocations
	n.callbacks = nil
	n.revocations = nil
	n.lastMessage = nil
	if n.m.Own.Flushed < n.m.Own.Version && n.m.BatchOpen() {
		n.net.heldRecords++
	}
	if n.takeSubmitSignal() {
		n.net.gathered++
		n.later(0, n.processRequests)
	}
	if n.net.checksElection {
		n.checkElection()
	}
	for _, f := range callbacks {
		f()
	}
	for _, k := range revocations {
		n.later(n.net.randomDuration(0, time.Millisecond), func() { n.revoked(k) })
	}
}

func (n *simNode) checkElection() {
	err := control.CheckElection(n.m)
	if err != nil {
		n.net.fail("the election at %s: %v", n.id, err)
	}
}

// encode returns the bytes of a control message.
func (n *simNode) encode(m control.Message) []byte {
	if m == n.lastMessage {
		return n.encoded
	}
	encoded, err := control.Append(nil, m)
	if err != nil {
		n.net.fail("encoding a control message: %v", err)
	}
	n.lastMessage = m
	n.encoded = encoded
	if o, ok := m.(*control.Owned); ok {
		n.net.ownership += len(o.Slots)
	}
	return encoded
}

// calleeList returns this member's callee list of a procedure.
func (n *simNode) calleeList(uri string) *registry.CalleeList {
	if p, ok := n.m.Table.Procedures.Get(simID(uri)); ok {
		return p.Callees()
	}
	return registry.NoCallees
}

func (n *simNode) listsCallee(uri string, session wamp.ID) bool {
	return slices.ContainsFunc(n.calleeList(uri).Entries, func(e registry.Entry) bool { return e.Session == session })
}

// removePendingCall forgets a call that was delivered here. It reports false if the call is not pending.
func (n *simNode) removePendingCall(caller calls.Caller) bool {
	before := len(n.pending)
	n.pending = slices.DeleteFunc(n.pending, func(p simPending) bool { return p.caller == caller })
	return len(n.pending) < before
}

// ReadTime implements calls.Clock. Virtual time stands still while a router handles messages.
func (n *simNode) ReadTime(*backlog.Via) time.Time { return n.Now() }
