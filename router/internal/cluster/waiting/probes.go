package waiting

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// minOwnerBackoff and maxOwnerBackoff bound the backoff between attempts to send calls to the router that chooses a
	// procedure's callees.
	minOwnerBackoff = 5 * time.Millisecond
	maxOwnerBackoff = 250 * time.Millisecond
	// maxKeyedRefusals is how many callees at their concurrency limit a call with a selection key is offered to, one at a time.
	// Each offer takes round trips that queue.timeout does not count. The number is larger than for other calls, because
	// while all callees count as full, calls with other keys may miss their own idle callees.
	maxKeyedRefusals = 4
)

// Path is the route of calls to the router To. Through is the router that chooses the callee and forwards the calls, or
// equals To if the calls go directly.
type Path struct{ Through, To *registry.Member }

// Refusal describes why a router has returned a call.
type Refusal struct {
	From *registry.Member
	// Callee identifies the registration of the callee that did not accept the call. It is 0 if the refusing router chose no
	// callee.
	Callee uint64
	Reason Reason
	// HasLaterCalls is true if the caller has sent further calls after the refused call.
	HasLaterCalls bool
	// LaterCallee is the session to which all of those calls were sent, or 0 if they may have gone to several.
	LaterCallee wamp.ID
}

// refusalState is the state that a queue keeps after other routers have refused and returned its calls.
type refusalState struct {
	// probe tracks the wait for calls in flight that may still be refused and sent back. No call is sent until it is nil.
	probe *pendingProbe
	// needsProbe is true if a callee was found unable to accept calls since the queue last checked whether its calls in
	// flight have been delivered or sent back.
	needsProbe bool
	// notOwner is the last router that refused a call because it is not responsible for choosing the procedure's callees, or
	// nil.
	notOwner *registry.Member
	// ownerBackoffUntil is the end of the backoff after a refusal by the router that chooses the procedure's callees. No call is
	// sent to that router before then.
	ownerBackoffUntil time.Time
	// boundUntil is when the calls that were restricted to one callee, to keep their order, may go to other callees again.
	// It is zero if no call is restricted.
	boundUntil time.Time
}

type pendingProbe struct {
	lastCall uint64 // the number of the last call in flight
	pending  []Path
	until    time.Time
}

// Requeue queues a call that a router has refused. That router also refuses the calls in flight behind it, so the queue sends
// nothing until those are delivered or back.
func (m *Machine) Requeue(c *Call, called registry.ProcedureKey, refusal Refusal) {
	if refusal.Reason.LacksCapacity() {
		c.wasHeld = refusal.Reason == Paused
	}
	m.Add(c, called)
	q := c.queue
	q.refresh()
	c.refusalCount++
	q.noteRefusal(c, refusal)
	q.probeAfterRefusal(refusal.From)
	if refusal.Reason == Busy && c.Caller != nil && (c.boundTo != 0 || refusal.HasLaterCalls) {
		q.bind(c, refusal)
	}
}

// RecordRefusal records that another router has refused a call that has ended meanwhile. That router refuses later calls
// too, to keep their order, so it must still be sent the probe that ends the refusals.
func (m *Machine) RecordRefusal(key registry.ProcedureKey, from *registry.Member) {
	m.queue(key).probeAfterRefusal(from)
}

// ApplyProbeAck applies the confirmation that the calls with numbers up to last, on one path between routers, were delivered
// or sent back. The parameters through and to are the hashes of the path's routers. owns is true if the destination router
// is now responsible for choosing the procedure's callees.
func (m *Machine) ApplyProbeAck(key registry.ProcedureKey, through, to, last uint64, owns bool) {
	q := m.queues[key]
	if q == nil {
		return
	}
	if owns && q.notOwner != nil && q.notOwner.Hash == to {
		q.notOwner = nil
		q.ownerBackoffUntil = time.Time{}
	}
	r := q.probe
	if r != nil && r.lastCall == last {
		r.pending = slices.DeleteFunc(r.pending, func(p Path) bool { return p.Through.Hash == through && p.To.Hash == to })
	}
	q.markDirty()
}

// noteRefusal keeps further calls from being refused for the same reason as c. It makes the queue wait for the callee, or
// back off from the router that chooses the callees.
func (q *Queue) noteRefusal(c *Call, refusal Refusal) {
	why := refusal.Reason
	callee := q.callees.FindAt(refusal.From, refusal.Callee)
	switch {
	case why == Gone && callee != nil:
		q.setReason(q.block(callee, why), why)
	case why == Gone && c.refusalCount == 1: // no backoff: the router that chose the callee probably knows by now that it left
	case why == NotOwner:
		q.notOwner = refusal.From
	case why.LacksCapacity() && callee != nil:
		q.block(callee, why)
		if q.hasTriedEnoughCallees(c, why) {
			q.blockEligible(c, why) // treat all eligible callees as full, or the payload would go to each and back
		}
	case why.LacksCapacity() && refusal.Callee == 0 && q.blockEligible(c, why): // the router that chooses the callees found all of them full
	default:
		q.ownerBackoffUntil = q.m.now.Add(ownerBackoffAfter(c, why))
	}
}

// hasTriedEnoughCallees reports whether c, which a full callee has refused for the given reason, should wait for any callee of
// its pool instead of being offered to the next one.
func (q *Queue) hasTriedEnoughCallees(c *Call, why Reason) bool {
	switch {
	case !q.callees.Open():
		return false
	case !c.Request.Keyed(q.callees):
		return c.refusalCount > 1
	}
	takesAnyCallee := why == Limit && !q.callees.KeyWaits && !c.class(q.callees).Addressed
	return takesAnyCallee && c.refusalCount >= maxKeyedRefusals
}

// ownerBackoffAfter returns the backoff after the router that chooses the callees has sent c back. It is usually short,
// because differing callee lists converge within milliseconds. For Unreachable it doubles with each attempt, because that
// state lasts much longer, and each attempt sends all payloads there and back.
func ownerBackoffAfter(c *Call, why Reason) time.Duration {
	const doublings = 6 // enough for maxOwnerBackoff
	byAttempts := minOwnerBackoff << min(c.refusalCount, doublings)
	byTime := max(minOwnerBackoff, c.UnroutedTime()/4)
	if why == Unreachable {
		return min(max(byTime, byAttempts), maxOwnerBackoff)
	}
	// A held call has waited long before its first attempt, which can overtake the registration of its callee.
	return min(byTime, byAttempts, maxOwnerBackoff)
}

// CheckOwnerBackoff reports whether calls must not be sent yet to owner, the router that chooses the callees, because it has
// refused a call. If owner has answered that it is not responsible for the procedure, CheckOwnerBackoff polls it with
// probes, which carry no payload, until it confirms that it is.
func (q *Queue) CheckOwnerBackoff(owner *registry.Member) bool {
	m := q.m
	if m.now.Before(q.ownerBackoffUntil) {
		return true
	}
	if q.notOwner != owner {
		return false
	}
	q.ownerBackoffUntil = m.now.Add(minOwnerBackoff)
	m.router.SendProbe(q.ID, Path{owner, owner}, m.router.LastSent())
	return true
}

// bind restricts c to the callee whose connection was too full for it. At another callee, c could arrive behind later calls of
// its caller. The callee may never read again, so all of a queue's restrictions end OrderWait after the last bind.
func (q *Queue) bind(c *Call, refusal Refusal) {
	t := q.byStamp[refusal.Callee]
	if t == nil || t.reason == Gone || !q.callees.Open() || len(q.callees.Entries) == 1 {
		return
	}
	q.setReason(t, Busy) // the reason recorded for waiting for this callee may have been only a guess
	if c.Request.Keyed(q.callees) && c.Request.SoleCallee(q.callees) == t.callee {
		// Do not restrict c: its routing key selects this callee anyway. If the key is later assigned to another callee, c
		// must go there together with the later calls with that key.
		return
	}
	if c.boundTo == 0 && refusal.LaterCallee == t.callee.Session {
		// No later call has reached another callee, so c is in order there. If c waited for this callee, which may leave,
		// calls that are yet to be made would overtake it.
		return
	}
	c.boundTo = refusal.Callee
	q.boundUntil = q.m.now.Add(OrderWait)
}

// boundCallee returns the callee to which c was restricted to keep its caller's calls in order, or nil if no restriction
// applies any longer.
func (q *Queue) boundCallee(c *Call) *registry.Entry {
	if c.boundTo == 0 {
		return nil
	}
	var callee *registry.Entry
	t := q.byStamp[c.boundTo]
	switch {
	case t == nil: // the queue stopped waiting for the callee while c waited for an earlier call
		callee = q.callees.Find(func(e *registry.Entry) bool { return e.Stamp == c.boundTo })
	case t.reason == Busy, t.reason == Limit: // a callee that reads again may reach its limit before it gets c
		callee = t.callee
	}
	if callee != nil && !q.boundUntil.IsZero() && c.Request.IsEligible(q.callees, c.class(q.callees), callee) {
		return callee
	}
	c.boundTo = 0
	return nil
}

// probeAfterRefusal sends probes behind the calls in flight, after the given router has refused a call. The queue then sends
// nothing until the answers show that those calls were delivered or sent back.
func (q *Queue) probeAfterRefusal(from *registry.Member) {
	q.needsProbe = false
	q.markDirty()
	var paths []Path
	if q.probe != nil {
		paths = q.probe.pending
	}
	if slices.ContainsFunc(paths, func(p Path) bool { return p.To == from }) {
		// A probe to the refusing router is already under way. No second one is needed, because its answer arrives after
		// every call that the router sends back.
		return
	}
	q.probePaths(q.appendPaths(paths, from))
}

// probeFormerPath makes the queue wait for calls that may still be in flight through the router that used to choose their
// callees. New calls bypass that router, and could otherwise overtake them.
func (q *Queue) probeFormerPath() {
	if q.procedure == nil {
		return
	}
	owner := q.m.router.TakeFormerOwner(q.procedure)
	if owner == nil {
		return
	}
	paths := []Path{{owner, owner}}
	if q.probe != nil {
		paths = append(paths, q.probe.pending...)
	}
	for _, member := range q.members {
		paths = append(paths, Path{member, member}, Path{owner, member})
	}
	q.probePaths(paths)
}

// probePaths sends a probe on each of the given paths between routers. Its answer shows that the calls before it were
// delivered or sent back. The queue then waits for these probes instead of any earlier ones.
func (q *Queue) probePaths(paths []Path) {
	m := q.m
	r := &pendingProbe{lastCall: m.router.LastSent(), until: m.now.Add(OrderWait)}
	q.probe = r
	for _, path := range paths {
		if path.Through == nil || path.Through == m.self || slices.Contains(r.pending, path) {
			continue
		}
		if m.router.SendProbe(q.ID, path, r.lastCall) {
			r.pending = append(r.pending, path)
		}
	}
}

// appendPaths appends the paths that calls in flight may be on. If no intermediate router forwards the calls, some of the
// paths have a nil Through; probePaths skips them.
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

// probeThroughOwner makes the queue wait for the calls in flight through the router that chooses the callees, before
// capacity is reserved for c. Otherwise c, which then goes directly to the callee, could take the capacity and cause an
// earlier call to be refused. Usually a refusal has started this wait already. But a call with a selection key, or one that
// has waited before, can wait for capacity without any refusal.
func (q *Queue) probeThroughOwner(c *Call) {
	if !q.needsProbe || !c.Request.OwnerChoosesCallee(q.callees) {
		return
	}
	// If this router chooses the callees itself, its round-robin calls use the same link as c will, so c cannot overtake
	// them.
	if q.callees.Selection == registry.ByKey || q.procedure.Slot.Owner.Load() != q.m.self {
		q.probeAfterRefusal(q.m.self)
	}
}

// checkPendingProbe reports whether the queue must still wait for calls in flight that may be refused and sent back. If not, it ends
// that wait.
func (q *Queue) checkPendingProbe() bool {
	r := q.probe
	if r == nil {
		return false
	}
	r.pending = slices.DeleteFunc(r.pending, func(p Path) bool { return !p.Through.Up.Load() || !p.To.Up.Load() })
	if len(r.pending) > 0 && q.m.now.Before(r.until) {
		return true
	}
	q.m.router.AcceptCallsAfter(q.ID, r.lastCall)
	q.probe = nil
	return false
}
