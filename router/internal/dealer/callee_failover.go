package dealer

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Disconnected implements election.Callee.
func (cl *calleeSide) Disconnected() bool {
	return !cl.session.Open() && !cl.session.SaidGoodbye()
}

// Unfinished returns the unanswered invocations of a registration. It omits those whose caller stopped waiting before the
// given time.
func (cl *calleeSide) Unfinished(registration wamp.ID, ended time.Time) (work election.Work) {
	return cl.unfinished(func(id wamp.ID, _ wamp.Match, _ string) bool { return id == registration }, ended)
}

// UnfinishedOf returns the unanswered invocations of all selected registrations. It omits those whose caller stopped waiting
// before the given time. It implements election.Callee.
func (cl *calleeSide) UnfinishedOf(selects func(match wamp.Match, uri string) bool, ended time.Time) election.Work {
	return cl.unfinished(func(_ wamp.ID, match wamp.Match, uri string) bool { return selects(match, uri) }, ended)
}

func (cl *calleeSide) unfinished(selects func(wamp.ID, wamp.Match, string) bool, ended time.Time) (work election.Work) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	calling := cl.parent.callsOpen.Load() > 0
	now := backlog.Now()
	var long []longcalls.Call
	var ending, overlapping []wamp.ID
	hasShort := false
	overlapsLong := false
	for id, inv := range cl.invocations.All() {
		reg := inv.registration
		a, abandoned := inv.caller.(abandonedCaller)
		if inv.noLongerAwaited || abandoned && !a.since.After(ended) || !selects(reg.id, reg.match, reg.uri) {
			continue
		}
		age := time.Duration(now - inv.since)
		switch cl.policyOf(&inv) {
		case callsettings.End:
			ending = append(ending, id)
			continue
		case callsettings.Overlap:
			overlapping = append(overlapping, id)
			overlapsLong = overlapsLong || age >= longcalls.LongCallAge
			continue
		}
		work.Add(election.Work{Oldest: id, Newest: id, Calling: calling && !inv.admittedAsNested && !inv.admittedAsCallback, HasTerm: inv.hasTerm})
		if age < longcalls.LongCallAge && !reg.durationHistory.Summary().Slow() {
			hasShort = true
			continue
		}
		long = append(long, inv.longCall(id, age))
	}
	work.Long = long
	work.HasShort = hasShort
	work.Ending = ending
	work.Overlapping = overlapping
	work.OverlapsLong = overlapsLong
	work.Gap = cl.describeHandoverPause()
	if calling && cl.invocations.Len() > 0 {
		work.Awaited, work.Waiting = cl.ownOpenCalls(selects)
	}
	return work
}

// ownOpenCalls reports whether the session has open calls of its own to the selected procedures. waiting lists the URIs of
// those calls, except for calls that were delivered to the session itself. Called with mu held.
func (cl *calleeSide) ownOpenCalls(selects func(wamp.ID, wamp.Match, string) bool) (awaited bool, waiting []string) {
	open := map[*call]string{}
	for _, c := range cl.parent.calls.All() {
		if c.Open() && c.stats != nil && selects(0, c.stats.Match, c.stats.URI) {
			open[c] = c.uri
		}
	}
	if len(open) == 0 {
		return false, nil
	}
	for _, inv := range cl.invocations.All() {
		own, _ := inv.caller.(*call)
		delete(open, own)
	}
	return true, slices.Collect(maps.Values(open))
}

// declaredID returns the id under which the limits and call statistics of reg are stored. If a WampService's pattern selects
// the procedure, that is the pattern's id; otherwise it is reg.id.
func (d *Dealer) declaredID(reg *registration) wamp.ID {
	id, covered := d.realm.CoveredBy(reg.match, reg.uri)
	if covered {
		return id
	}
	return reg.id
}

// admitDuringHandover reports whether a callee that is being replaced in a handover still gets the call d, because its open
// invocations or its last events may depend on d. It returns the election term for the call, and records the reason in inv.
// Called with mu held.
func (cl *calleeSide) admitDuringHandover(d *calls.Delivery, inv *invocation) (term uint64, ok bool) {
	if c, local := d.Caller.(*call); local && c.client.connection == cl.connection {
		if term, ok = d.AdmittedForEvents(); ok {
			return term, true
		}
		term, inv.admittedAsNested = cl.admitNested(d)
	}
	if !inv.admittedAsNested {
		term, inv.admittedAsCallback = d.AdmittedAsCallback()
	}
	return term, inv.admittedAsNested || inv.admittedAsCallback
}

// termDetail is the key in INVOCATION.Details for the election term, which callees use for fencing.
const termDetail = "_term"

// admitNested reports whether d, a call of the session to itself, is allowed during a handover, because one of the
// session's unfinished invocations may need the result. A call that was admitted in this way does not count as such an
// invocation, or the handover might never end. Called with mu held.
func (cl *calleeSide) admitNested(d *calls.Delivery) (term uint64, ok bool) {
	for _, inv := range cl.invocations.All() {
		_, finishing := d.Finishing(inv.registration.id, cl.session.ID)
		if finishing && !inv.admittedAsNested && cl.policyOf(&inv) == callsettings.Wait {
			return d.Finishing(d.Registration, cl.session.ID)
		}
	}
	return 0, false
}

// withTerm returns INVOCATION.Details with the election term added. It replaces a caller's custom option with the same key.
func (cl *calleeSide) withTerm(details wamp.Dict, term uint64) wamp.Dict {
	w := wamp.StartDict(formatToExtend(cl.session, details), nil)
	w.Uint(termDetail, term)
	for key, value := range details.All() {
		if key != termDetail {
			w.Value(key, value)
		}
	}
	return w.Dict()
}
