package cluster

import (
	"encoding/binary"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// answerLostCalls answers the calls that a member had when the links to it broke, up to the call
// last. Whether a callee has received them is not known. Turns that one of the two members dealt to
// the other may be lost as well, even for callers on third members. These members are informed,
// with the numbers of their open calls that were delivered here.
func (x *calls) answerLostCalls(m *registry.Member, last uint64) {
	m.LastLostCall.Store(last)
	x.dropProgress(m)
	x.dropLoads(m)
	x.answerLostWhere(m, func(call uint64, c *openCall) bool { return c.at == m && call <= last })
	held := x.deliveredHere()
	for _, other := range x.table.AllMembers() {
		sendTo(other, &frame{kind: frameLost, origin: m.Hash, Payload: wamp.Payload{Args: held[other]}})
	}
	x.askForOpenCalls(m, last)
	x.audit()
}

// askForOpenCalls asks the members to which a lost owner forwarded calls made here whether they
// have these calls. They report it themselves when their own links to the owner break. But on their
// side the links may have been down before, while the owner still forwarded calls on them.
func (x *calls) askForOpenCalls(owner *registry.Member, last uint64) {
	at := map[*registry.Member]bool{}
	x.open.each(func(call uint64, c openCall) {
		if c.forwarder == owner && call <= last {
			at[c.at] = true
		}
	})
	if len(at) == 0 {
		return
	}
	for _, other := range x.table.AllMembers() {
		if at[other] {
			sendTo(other, &frame{kind: frameOpenCallsQuery, origin: owner.Hash, call: last, seq: laterIfLinked})
		}
	}
}

// laterIfLinked, in a frameOpenCallsQuery, delays the answer of a member that is linked to the
// origin. By then everything on these links has arrived, or they are broken.
const laterIfLinked = 1

// linkRenewed handles that the links to a member are new. What it sent on the old ones may be lost.
// So a call that was made until now may have been answered already, even if an owner reports only
// later where it is.
func (x *calls) linkRenewed(m *registry.Member) {
	m.LastLostCall.Store(x.last.Load())
	x.marks.sendLost(x, m)
}

// deliveredHere returns the numbers of the open calls that were delivered here, by the member of
// their caller.
func (x *calls) deliveredHere() map[*registry.Member][]byte {
	held := map[*registry.Member][]byte{}
	x.pending(func(_ Callee, caller Caller) {
		if c, ok := caller.(*remoteCaller); ok {
			held[c.to] = binary.BigEndian.AppendUint64(held[c.to], c.call)
		}
	})
	return held
}

// onLost handles that the links between two other members broke. Calls made here that one of them
// forwarded to the other are lost if the other does not have them. The sender has included the
// calls that it has. The other member is asked, since it may have sent its report before the sender
// noticed.
func (x *calls) onLost(from *registry.Member, f *frame) {
	lost := x.table.Member(f.origin)
	if lost == nil {
		return
	}
	from.LastLostCallVia.Store(lost, x.last.Load())
	x.cancelMissing(from, lost, f, x.last.Load())
	sendTo(lost, &frame{kind: frameOpenCallsQuery, origin: from.Hash, call: x.last.Load()})
}

// onOpenCallsQuery answers with the sender's open calls that were delivered here.
func (x *calls) onOpenCallsQuery(from *registry.Member, f *frame) {
	origin, call := f.origin, f.call
	answer := func() {
		sendTo(from, &frame{kind: frameOpenCalls, origin: origin, call: call, Payload: wamp.Payload{Args: x.deliveredHere()[from]}})
	}
	if owner := x.table.Member(origin); f.seq == laterIfLinked && owner != nil && owner.Up.Load() {
		x.clock.AfterFunc(member.BreakAfter, answer)
		return
	}
	answer()
}

// onOpenCalls handles that answer, for the calls up to the last one at the time of the query.
func (x *calls) onOpenCalls(from *registry.Member, f *frame) {
	if owner := x.table.Member(f.origin); owner != nil {
		x.cancelMissing(from, owner, f, f.call)
	}
}

// cancelMissing answers the calls that an owner forwarded to a member that does not have them.
func (x *calls) cancelMissing(at, owner *registry.Member, f *frame, last uint64) {
	held := make(map[uint64]bool, len(f.Args)/8)
	for call := range f.calls {
		held[call] = true
	}
	x.answerLostWhere(owner, func(call uint64, c *openCall) bool {
		return c.at == at && c.forwarder == owner && call <= last && !held[call]
	})
}

// answerLostWhere answers the calls that which selects, because they were lost with a member.
func (x *calls) answerLostWhere(m *registry.Member, which func(uint64, *openCall) bool) {
	x.open.each(func(call uint64, c openCall) {
		if !which(call, &c) {
			return
		}
		if c, ok := x.open.take(call); ok {
			answerLost(c.caller, fmt.Sprintf(
				"the call was lost: replica %s, which had it, cannot be reached", m.Replica))
		}
	})
}
