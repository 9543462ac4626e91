package waiting

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

const (
	// minOwnerPause and maxOwnerPause bound the pause between two attempts to reach an owner.
	minOwnerPause = 5 * time.Millisecond
	maxOwnerPause = 250 * time.Millisecond
)

// Path is a way that calls take. Through is the owner that forwards them, or the same as To.
type Path struct{ Through, To *registry.Member }

// Refusal describes why a router has returned a call.
type Refusal struct {
	From *registry.Member
	// Callee is the stamp of the callee that did not take the call. It is 0 if an owner found none.
	Callee uint64
	Reason Reason
	// Followed reports that the caller has sent further calls behind this one.
	Followed bool
}

// returns is the state of a queue that follows from returned calls.
type returns struct {
	// recall is set while calls in flight may still be returned. No call is sent meanwhile.
	recall *recall
	// unrecalled reports that a ticket was taken after the last recall.
	unrecalled bool
	// notOwner has answered that it does not act as the owner.
	notOwner *registry.Member
	// ownerPause is until when no call is sent to the owner, which has refused one.
	ownerPause time.Time
	// boundUntil is when Call.boundTo ends for all calls. It is zero if no call is bound.
	boundUntil time.Time
}

type recall struct {
	last    uint64 // the number of the last call in flight
	pending []Path
	until   time.Time
}

// Return is Add for a call that a router has refused. That router has raised a bar, so the calls in
// flight behind it are recalled.
func (m *Machine) Return(c *Call, called registry.ProcedureKey, refusal Refusal) {
	m.Add(c, called)
	q := c.queue
	q.refresh()
	c.returns++
	q.noteRefusal(c, refusal)
	q.recallFrom(refusal.From)
	if refusal.Reason == Busy && c.Caller != nil && (c.boundTo != 0 || refusal.Followed) {
		q.bind(c, refusal.Callee)
	}
}

// Barred reports that a router has refused a call that has ended meanwhile. Its bar needs a recall too.
func (m *Machine) Barred(key registry.ProcedureKey, from *registry.Member) {
	m.queue(key).recallFrom(from)
}

// Recalled is the answer to a recall. through and to are the hashes of the members on its path. owns
// reports that the member at its end acts as the owner of the procedure.
func (m *Machine) Recalled(key registry.ProcedureKey, through, to, last uint64, owns bool) {
	q := m.queues[key]
	if q == nil {
		return
	}
	if owns && q.notOwner != nil && q.notOwner.Hash == to {
		q.notOwner = nil
		q.ownerPause = time.Time{}
	}
	r := q.recall
	if r != nil && r.last == last {
		r.pending = slices.DeleteFunc(r.pending, func(p Path) bool { return p.Through.Hash == through && p.To.Hash == to })
	}
	q.touch()
}

// noteRefusal keeps further calls from being refused for the same reason.
func (q *Queue) noteRefusal(c *Call, refusal Refusal) {
	why := refusal.Reason
	callee := q.callees.FindAt(refusal.From, refusal.Callee)
	switch {
	case why == Gone && callee != nil:
		q.setReason(q.takeTicket(callee, why), why)
	case why == Gone && c.returns == 1: // the owner's list is probably up to date by now
	case why == NotOwner:
		q.notOwner = refusal.From
	case why.LacksRoom() && callee != nil:
		q.takeTicket(callee, why)
		if c.returns > 1 && q.callees.Open() && !c.Request.Keyed(q.callees) {
			q.takeTickets(c, why) // its payload does not visit every callee
		}
	case why.LacksRoom() && refusal.Callee == 0 && q.takeTickets(c, why): // the owner found no room
	default:
		q.ownerPause = q.m.now.Add(ownerPauseAfter(c, why))
	}
}

// ownerPauseAfter returns for how long no call is sent to an owner that has returned one. Lists that differ agree again
// within milliseconds. A callee that the owner cannot reach stays so for much longer, and each attempt sends all
// payloads there and back, so that pause doubles.
func ownerPauseAfter(c *Call, why Reason) time.Duration {
	pause := max(minOwnerPause, c.Absent()/4)
	if why == Unreachable {
		const doublings = 6 // enough for maxOwnerPause
		pause = max(pause, minOwnerPause<<min(c.returns, doublings))
	}
	return min(pause, maxOwnerPause)
}

// AwaitsOwner reports whether calls must not be sent to an owner, because it has refused one. A recall
// asks it whether it acts by now, so that no payload travels for that.
func (q *Queue) AwaitsOwner(owner *registry.Member) bool {
	m := q.m
	if m.now.Before(q.ownerPause) {
		return true
	}
	if q.notOwner != owner {
		return false
	}
	q.ownerPause = m.now.Add(minOwnerPause)
	m.router.Recall(q.ID, Path{owner, owner}, m.router.LastSent())
	return true
}

// bind makes a call wait for the callee whose full connection has returned it, like the calls in that
// connection. At another callee it could arrive behind later calls of its caller. The callee may never read
// again, so the calls of a queue are released OrderWait after the last one was bound.
func (q *Queue) bind(c *Call, stamp uint64) {
	if flaw.Is(flaw.NoBind) {
		return
	}
	t := q.byStamp[stamp]
	if t == nil || t.reason == Gone || !q.callees.Open() || len(q.callees.Entries) == 1 {
		return
	}
	q.setReason(t, Busy) // the earlier reason may have been a guess
	if c.Request.Keyed(q.callees) && c.Request.SoleCallee(q.callees) == t.callee {
		// It waits for the callee of its key anyway. If the key moves, it has to move with the later calls of that key.
		return
	}
	c.boundTo = stamp
	q.boundUntil = q.m.now.Add(OrderWait)
}

// boundCallee returns the callee that a call is still bound to, or nil.
func (q *Queue) boundCallee(c *Call) *registry.Entry {
	if c.boundTo == 0 {
		return nil
	}
	var callee *registry.Entry
	t := q.byStamp[c.boundTo]
	switch {
	case t == nil: // the ticket has ended while the call was behind another one
		callee = q.callees.Find(func(e *registry.Entry) bool { return e.Stamp == c.boundTo })
	case t.reason == Busy:
		callee = t.callee
	}
	if callee != nil && !q.boundUntil.IsZero() && c.Request.MayTake(q.callees, c.class(q.callees), callee) {
		return callee
	}
	c.boundTo = 0
	return nil
}

// recallFrom recalls the calls in flight, after a member has returned one.
func (q *Queue) recallFrom(from *registry.Member) {
	q.unrecalled = false
	q.touch()
	var paths []Path
	if q.recall != nil {
		paths = q.recall.pending
	}
	if slices.ContainsFunc(paths, func(p Path) bool { return p.To == from }) {
		// A recall to that member is under way. Its answer arrives after every call that the member returns.
		return
	}
	q.recallOn(q.appendPaths(paths, from))
}

// recallFormerPath recalls the calls that went through an owner that new calls no longer pass.
func (q *Queue) recallFormerPath() {
	if q.procedure == nil {
		return
	}
	owner := q.m.router.TakeFormerOwner(q.procedure)
	if owner == nil {
		return
	}
	paths := []Path{{owner, owner}}
	if q.recall != nil {
		paths = append(paths, q.recall.pending...)
	}
	for _, member := range q.members {
		paths = append(paths, Path{member, member}, Path{owner, member})
	}
	q.recallOn(paths)
}

// recallOn begins a recall on some paths, in place of the current one.
func (q *Queue) recallOn(paths []Path) {
	m := q.m
	r := &recall{last: m.router.LastSent(), until: m.now.Add(OrderWait)}
	q.recall = r
	for _, path := range paths {
		if path.Through == nil || path.Through == m.self || slices.Contains(r.pending, path) {
			continue
		}
		if m.router.Recall(q.ID, path, r.last) {
			r.pending = append(r.pending, path)
		}
	}
}

// appendPaths appends the paths that calls in flight may be on. Through is nil for those without an owner.
func (q *Queue) appendPaths(paths []Path, from *registry.Member) []Path {
	paths = append(paths, Path{from, from})
	if !q.callees.Open() {
		return paths
	}
	var owner *registry.Member
	if q.callees.Chooser == registry.Owner || q.callees.Selection == registry.ByKey {
		owner = q.procedure.Slot.Owner.Load()
	}
	paths = append(paths, Path{owner, owner}, Path{owner, from})
	for _, member := range q.members {
		paths = append(paths, Path{member, member}, Path{owner, member})
	}
	return paths
}

// recallThroughOwner recalls the calls that are on their way through the owner, before another such call waits for a
// credit. It will go directly, and its credit can cause an earlier call to be returned. Usually a returned call has
// caused the ticket and a recall. But a ticket can also come from a call with a key, or from one that needs a credit.
func (q *Queue) recallThroughOwner(c *Call) {
	if !q.unrecalled || !c.Request.DealtByOwner(q.callees) {
		return
	}
	// The turns of an owner here take the same link as the calls for a credit.
	if q.callees.Selection == registry.ByKey || q.procedure.Slot.Owner.Load() != q.m.self {
		q.recallFrom(q.m.self)
	}
}

// recalling reports whether calls in flight may still be returned, and otherwise ends the recall.
func (q *Queue) recalling() bool {
	r := q.recall
	if r == nil {
		return false
	}
	r.pending = slices.DeleteFunc(r.pending, func(p Path) bool { return !p.Through.Up.Load() || !p.To.Up.Load() })
	if len(r.pending) > 0 && q.m.now.Before(r.until) && !flaw.Is(flaw.NoRecall) {
		return true
	}
	q.m.router.LiftBars(q.ID, r.last)
	q.recall = nil
	return false
}
