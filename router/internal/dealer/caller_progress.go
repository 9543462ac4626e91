package dealer

import (
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// progress sends a progressive result. Called with extras.mu held.
func (c *call) progress(a *calls.Answer) {
	if !c.Open() || !c.extras.progress {
		return
	}
	refusal := c.recheck()
	if refusal != nil {
		c.abort(refusal.URI, func() { c.client.session.Refuse(wamp.Call, c.request, refusal.URI, refusal.Message) })
		return
	}
	if !c.extras.streamed.Swap(true) {
		c.forbidResend() // the caller has a part of the result
		c.client.session.AllowPauses()
	}
	if c.extras.timer != nil {
		c.extras.timer.Reset(c.extras.timeout)
	}
	c.extras.lag.noteResult(a.Payload.Size())
	details := progressDetails(c.client.session, a.Details)
	m := wamp.Message{Type: wamp.Result, Request: c.request, Dict: details, Payload: a.Payload}
	var err error
	if c.mustDefer(a.Via, &m) {
		err = c.deferProgress(a.Via, &m)
	} else {
		err = c.send(a.Via, m, a.Payload)
	}
	if err != nil && (errors.Is(err, errPassthru) || isRefusal(err)) {
		c.abort(refusalURI(err), func() { c.refuseAnswer(err) })
		return
	}
	// The callee's router may now hold back the next result until the caller has read more, which is no fault of the callee.
	if c.extras.timer != nil && c.Room() != nil {
		c.extras.timer.Reset(c.extras.timeout + longestStall(a.Payload.Size()))
	}
}

// abort ends a call whose progressive result cannot be sent to the caller. It calls sendError to notify the caller. Called
// with extras.mu held.
func (c *call) abort(errorURI string, sendError func()) {
	if !c.end() {
		return
	}
	c.extras.stop()
	c.client.failures.Add(1)
	c.measureError(nil, Refused, errorURI, 0)
	sendError()
	c.client.callEnded()
	// Interrupt on a new goroutine, since this code was called by the callee or the cluster, and the interruption calls back
	// into them.
	go c.interrupt(c.client.dealer.realm, &calls.Interruption{Caller: c, Mode: calls.KillNoWait, Reason: wamp.ErrCanceled})
}

// progressTrueDetails is {progress: true} in each serialization.
var progressTrueDetails = func() (dicts [wamp.CBOR + 1]wamp.Dict) {
	for _, f := range wamp.Formats {
		dicts[f] = wamp.MustDict(f, map[string]any{"progress": true})
	}
	return dicts
}()

// progressDetails returns the RESULT.Details of a progressive result.
func progressDetails(s *session.Session, details wamp.Dict) wamp.Dict {
	if !hasEntries(details) {
		return progressTrueDetails[s.Format()]
	}
	w := wamp.StartDict(formatToExtend(s, details), nil)
	w.Bool("progress", true)
	for key, value := range details.All() {
		w.Value(key, value)
	}
	return w.Dict()
}

// unknownCalleePollInterval is the interval at which a later message of a progressive call is retried while it is not known
// which callee has got the first message.
const unknownCalleePollInterval = 5 * time.Millisecond

// continueCall handles a later CALL of a progressive call (WAMP advanced profile, "Progressive Call Invocations"). The
// message goes to the callee that got the first CALL, or is dropped if the call has ended.
func (cl *callerSide) continueCall(m *wamp.Message) {
	found := cl.findCall(m.Request)
	if found == nil || !(*found).Open() {
		return
	}
	c := *found
	if c.killed.Load() {
		return // the caller has canceled the call
	}
	if c.extras == nil || !c.extras.sentInChunks {
		// c is not a progressive call, so drop the message. It belongs to a progressive call that was refused for reusing
		// c's request id.
		return
	}
	if err := cl.session.URIFits(m.URI); err != nil {
		c.Answer(failure(wamp.ErrInvalidURI, err.Error()))
		c.interrupt(cl.dealer.realm, &calls.Interruption{Caller: c, Mode: calls.KillNoWait, Reason: wamp.ErrCanceled})
		return
	}
	if c.endIfForbidden() {
		return
	}
	cl.call = calls.Call{Via: cl.session.Via(), URI: m.URI, Caller: c, Payload: m.Payload}
	on, _ := m.Dict.Bool("progress")
	if on {
		cl.call.Flags = calls.Progress
	}
	waiter := c.sendChunk(&cl.call)
	if waiter != nil {
		cl.wait(c, waiter, c.sendChunk)
		if !c.Open() { // the callee will never get the rest of the call
			c.interrupt(cl.dealer.realm, &calls.Interruption{Caller: c, Mode: calls.KillNoWait, Reason: wamp.ErrCanceled})
		}
	}
}

// forward sends a later message of a progressive call to the callee. If that is not possible yet, it returns a Waiter.
func (c *call) forward(piece *calls.Call) calls.Waiter {
	cl := c.callee.Load()
	if cl != nil {
		found, err := cl.deliverChunk(&calls.Delivery{Caller: c, Payload: piece.Payload, Flags: piece.Flags, Must: piece.Must})
		noRoom, memory := errors.AsType[calls.NoRoom](err)
		switch {
		case memory:
			return noRoom.Waiter
		case errors.Is(err, calls.ErrBusy):
			return cl
		case found:
			return nil
		}
	}
	number := c.clusterCallID.Load()
	if number != 0 {
		return c.client.dealer.realm.Continue(number, piece)
	}
	if c.Open() {
		return unknownCalleeWaiter{} // the call is in transit, so its callee is not known yet
	}
	return nil
}

// unknownCalleeWaiter is a calls.Waiter that sleeps briefly, for a call whose callee is not known yet.
type unknownCalleeWaiter struct{}

// WaitRoom sleeps for one poll interval, or until ctx ends. It implements calls.Waiter.
func (unknownCalleeWaiter) WaitRoom(ctx context.Context) error {
	sleep(ctx, unknownCalleePollInterval)
	return ctx.Err()
}
