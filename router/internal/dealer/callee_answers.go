package dealer

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// endInvocation removes and returns an invocation, or the zero value if id is not open. It then writes the queued calls that
// now fit into the concurrency limit. Called with mu held.
func (cl *calleeSide) endInvocation(id wamp.ID) invocation {
	inv, ok := cl.invocations.Take(id)
	if ok {
		cl.beginHandoverPause(&inv)
		inv.registration.addOpen(-1)
		inv.registration.usage.end(id, &inv)
		cl.dealer.noteInvocationEnded(inv.registration)
		cl.releaseAbandoned(&inv)
		if inv.timedOut {
			inv.registration.addTimedOut(-1)
		}
		cl.noteLoadChange(inv.registration)
		if len(inv.registration.queue) > 0 {
			cl.dispatch(inv.registration)
		}
	}
	return inv
}

// Yield handles YIELD. A YIELD without an open invocation is ignored: the call may have ended while
// it was in transit (WAMP basic profile, "YIELD").
func (cl *calleeSide) Yield(m *wamp.Message) {
	cl.answer = calls.Answer{Via: cl.session.Via(), Payload: m.Payload}
	if hasEntries(m.Dict) && !cl.parseYieldOptions(m.Dict) {
		return
	}
	if cl.answer.Progress {
		cl.progress(m.Request)
		return
	}
	cl.mu.Lock()
	inv := cl.endInvocation(m.Request)
	cl.answer.Served = inv.countAnswered(cl.answer.Via, false)
	if inv.isSlow(cl.answer.Served) {
		cl.recordDelivery(&inv, "")
	}
	inv.span.End("")
	cl.recordAnswer(&inv, "")
	if cl.postponeLoadReport(&inv) {
		defer cl.dealer.realm.Ended(cl.session.Via(), inv.registration.id, cl.session.ID)
	}
	cl.unlock(cl.answer.Via)
	if inv.caller != nil {
		inv.caller.Answer(&cl.answer)
		inv.copy.release()
	}
}

// parseYieldOptions reads YIELD.Options into cl.answer. It returns false when the session was aborted.
func (cl *calleeSide) parseYieldOptions(options wamp.Dict) bool {
	passthru := false
	transparent := false
	for key, value := range options.All() {
		switch key {
		case "progress":
			cl.answer.Progress, _ = value.Bool()
		case "ppt_scheme":
			passthru = isScheme(value)
		case "enc_algo":
			transparent = !value.IsNull()
		}
	}
	if !passthru && !transparent {
		return true
	}
	if passthru && !cl.session.Has(calleePPT) {
		cl.session.Abort("YIELD with ppt_scheme: " + unannouncedPPT("callee"))
		return false
	}
	w := wamp.StartDict(cl.session.Format(), cl.dict[:0])
	copyPassthru(&w, options)
	cl.answer.Details = w.Dict()
	cl.dict = cl.answer.Details.Raw
	return true
}

// Error handles ERROR of an INVOCATION.
func (cl *calleeSide) Error(m *wamp.Message) { cl.FailInvocation(m, false) }

// FailInvocation handles a callee's ERROR for an INVOCATION. Normally wamp.error.unavailable reroutes the call to another
// callee. If mayHaveRun is true, the callee may have executed the call, and a reroute could end in an error that says that
// the call has not run. So the call is reported as lost instead, and is sent again if it is idempotent.
func (cl *calleeSide) FailInvocation(m *wamp.Message, mayHaveRun bool) {
	if hasEntries(m.Dict) && !cl.session.Has(calleePPT) && isPassthru(m.Dict) {
		cl.session.Abort("ERROR with ppt_scheme: " + unannouncedPPT("callee"))
		return
	}
	uri, payload := wampext.ConvertCalleeError(m.URI, m.Payload)
	cl.mu.Lock()
	inv := cl.endInvocation(m.Request)
	served := inv.countAnswered(cl.session.Via(), true)
	if inv.span != nil {
		inv.span.End(strings.Clone(m.URI))
	}
	cl.recordAnswer(&inv, inv.ownError(m))
	cl.recordDelivery(&inv, uri)
	declined := uri == wamp.ErrUnavailable && inv.copy != nil && inv.copy.reroute && inv.caller.Open()
	if declined {
		cl.detach(&inv.copy.delivery)
	}
	if cl.postponeLoadReport(&inv) {
		defer cl.dealer.realm.Ended(cl.session.Via(), inv.registration.id, cl.session.ID)
	}
	cl.unlock(cl.session.Via())
	switch {
	case inv.caller == nil:
	case declined && mayHaveRun:
		inv.caller.Answer(lostInOutage())
	case declined:
		cl.reroute(inv.copy)
		return
	default:
		cl.answer = calls.Answer{Via: cl.session.Via(), Error: uri, Details: m.Dict, Payload: payload}
		if err := cl.session.CheckURI(m.URI, wamp.Exact); err != nil {
			cl.answer = *failure(wamp.ErrInvalidURI, "the callee answered with an invalid error URI: "+err.Error())
		}
		cl.answer.Served = served
		inv.caller.Answer(&cl.answer)
	}
	inv.copy.release()
}
