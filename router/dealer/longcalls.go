package dealer

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/calllog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has what a handover needs to know about the calls of a callee. Except for the exported methods, its
// functions are called with mu held.

var _ contract.SlowCallee = (*Client)(nil)

// callHistory has the last calls of a registration.
type callHistory struct {
	// took has the durations of the last two calls that have ended. The first call stands for both.
	took [2]time.Duration
	// newestAnswered is when the newest call began that the callee has answered.
	newestAnswered  backlog.Moment
	timeouts        timeouts
	finishesStreams bool
	// unanswered reports for the calls in took whether the callee has sent nothing.
	unanswered [2]bool
}

func (h *callHistory) add(took time.Duration, unanswered bool) {
	h.unanswered = [2]bool{unanswered, h.unanswered[0]}
	h.took[1] = cmp.Or(h.took[0], took)
	h.took[0] = took
}

// summary returns the history as the election reads it. h may be nil.
func (h *callHistory) summary() contract.CallHistory {
	if h == nil {
		return contract.CallHistory{}
	}
	return contract.CallHistory{
		Shorter: min(h.took[0], h.took[1]), Longer: max(h.took[0], h.took[1]), Unanswered: h.unanswered[0] && h.unanswered[1],
		Timeout:         time.Duration(h.timeouts.last) * time.Millisecond,
		ShortestTimeout: time.Duration(h.timeouts.shortest()) * time.Millisecond,
		FinishesStreams: h.finishesStreams,
	}
}

// noteBegun records a call that is being delivered.
func (cl *Client) noteBegun(inv *invocation, d *cluster.Delivery) {
	reg := inv.registration
	if reg.match != wamp.Exact {
		inv.policy = cl.dealer.realm.DuringHandover(d.URI, reg.match, reg.uri)
	}
	if reg.history == nil {
		reg.history = &callHistory{}
	}
	reg.history.timeouts.add(inv.since, d.Timeout, cl.gap != nil)
}

// noteAnswered records that the callee has answered a call after some time.
func (i *invocation) noteAnswered(took time.Duration, failed bool) {
	h := i.registration.history
	if h == nil || i.policy != callsettings.Wait {
		return
	}
	h.add(took, false)
	h.newestAnswered = max(h.newestAnswered, i.since)
	h.finishesStreams = h.finishesStreams || (i.streamed && !failed)
}

// noteInterrupted records a call that has ended without an answer. That shows only that the callee needs longer.
func (i *invocation) noteInterrupted() {
	h := i.registration.history
	if h != nil && i.policy == callsettings.Wait && i.age() >= contract.QuickCall {
		h.add(i.age(), !i.streamed)
	}
}

// policyOf returns the duringHandover of an invocation. For an exact registration it follows edits. The URI of a call
// to a pattern is not kept, so such a call keeps the value with which it began.
func (cl *Client) policyOf(inv *invocation) callsettings.HandoverPolicy {
	reg := inv.registration
	if reg.match != wamp.Exact {
		return inv.policy
	}
	return cl.dealer.realm.DuringHandover(reg.uri, reg.match, reg.uri)
}

// longCall describes an invocation of some age.
func (i *invocation) longCall(id wamp.ID, age time.Duration) contract.LongCall {
	reg := i.registration
	return contract.LongCall{
		ID: id, Age: age, Procedure: contract.Procedure{Match: reg.match, URI: reg.uri}, Stream: i.progress, Streamed: i.streamed,
		Overtaken: reg.history != nil && reg.history.newestAnswered > i.since, History: reg.history.summary(),
	}
}

// SlowProcedures implements contract.SlowCallee.
func (cl *Client) SlowProcedures(took time.Duration) (slow []contract.Procedure) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, reg := range cl.registrations {
		history := reg.history.summary()
		if history.Slow() && history.Longer >= took && cl.policyOf(&invocation{registration: reg}) == callsettings.Wait {
			slow = append(slow, contract.Procedure{Match: reg.match, URI: reg.uri})
		}
	}
	return slow
}

// NoteDelay implements contract.SlowCallee.
func (cl *Client) NoteDelay(call contract.LongCall) {
	advice := "set duringHandover: Overlap if its calls may finish beside the successor"
	if call.Stream && !call.History.FinishesStreams {
		advice = "set duringHandover: End if its streams are endless, or Overlap if they may finish beside the successor"
	}
	cl.dealer.ended.Add(&calllog.Call{
		Cause: calllog.HandoverDelayed, Realm: cl.dealer.name, URI: call.URI, Detail: advice, Caller: cl.name(), Took: call.Age, Ran: call.Age,
		Declared: &calllog.Pattern{Match: call.Match, URI: call.URI},
	})
}
