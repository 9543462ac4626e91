package dealer

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/departure"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When a session ends or moves to another router, its undelivered calls are "handed back": refused as not executed, so that
// the client can repeat them. This file handles those refusals and the repeated calls. See package wampext.

// HandBackCall refuses a CALL as not executed, because its session is ending or moving to another router.
func (cl *callerSide) HandBackCall(m *wamp.Message, text string) {
	cl.unhandledCall(m, wamp.ErrUnavailable).finish(cl.retryInNewSessionError(m.URI, text))
}

// HandBackWaitingCalls refuses the queued calls of a client that will repeat them in its new session, and returns their URIs
// and start times. Unlike RefuseWaitingCalls, it leaves them out of the statistics, which count the repeated calls instead.
func (cl *callerSide) HandBackWaitingCalls(text string) (calls []departure.CallAge) {
	now := time.Now()
	moment := backlog.Now()
	for _, c := range cl.withdrawCalls(cl.dealer.realm.Withdraw) {
		a := cl.retryInNewSessionError(c.uri, text)
		since := c.InheritedStartTime()
		if since.IsZero() {
			since = now.Add(time.Duration(c.since - moment))
		}
		calls = append(calls, departure.CallAge{URI: c.uri, Since: since})
		if c.extras != nil && c.extras.span != nil {
			c.extras.span.EndWithURI(outcomeOf(a, false).String(), a.Error)
		}
		m := wamp.Message{Type: wamp.Error, Of: wamp.Call, Request: c.request, URI: a.Error, Dict: a.Details}
		if err := c.send(nil, m, a.Payload); err != nil {
			c.refuseAnswer(err)
		}
		cl.callEnded()
	}
	return calls
}

// retryInNewSessionError returns the error for a call of uri that is not executed because its session is ending or moving to another
// router.
func (cl *callerSide) retryInNewSessionError(uri, text string) *calls.Answer {
	a := notExecuted(wamp.ErrUnavailable, text)
	if !cl.session.Has(session.CallerOrderedRepeats) {
		return a
	}
	details := map[string]any{wampext.MustRepeatKey: true}
	if key, ok := cl.dealer.realm.ServingKey(uri); ok && key.Match != wamp.Exact {
		details[wampext.PrefixKey] = commonPrefix(key.URI)
	}
	a.Details = wamp.MustDict(cl.session.Format(), details)
	return a
}

// commonPrefix returns the part of a pattern before its first wildcard, or the whole pattern if it has no wildcard.
func commonPrefix(pattern string) string {
	wildcard := strings.Index("."+pattern, "..")
	if wildcard < 0 {
		return pattern
	}
	return pattern[:wildcard]
}

// withdrawCalls ends the session's open calls that the function withdraw removes from the cluster's queues. That function
// gets the id that the cluster assigned to the call. The ended calls are returned in request order. Each of them must still
// be answered, and callEnded must then be called.
func (cl *callerSide) withdrawCalls(withdraw func(call uint64) bool) (withdrawn []*call) {
	var open []*call
	cl.mu.Lock()
	for _, c := range cl.calls.Ascending() {
		if c.Open() {
			open = append(open, c)
		}
	}
	cl.mu.Unlock()
	// Withdraw the newest call first, so that no call is delivered after an earlier call was withdrawn.
	for _, c := range slices.Backward(open) {
		if withdraw(c.clusterCallID.Load()) && c.endSilently() {
			withdrawn = append(withdrawn, c)
		}
	}
	slices.Reverse(withdrawn)
	return withdrawn
}

// restoreStartTime gives a repeated call the start time that it had at the client's previous router, if list has an entry for its
// URI.
func (c *call) restoreStartTime(list *departure.Ages) {
	since := list.Take(c.uri, time.Now())
	if since.IsZero() {
		return
	}
	if c.extras == nil {
		c.extras = &callExtras{}
	}
	c.extras.originalStartTime = &since
}

// InheritedStartTime returns when a repeated call began at the client's previous router. It implements calls.Caller.
func (c *call) InheritedStartTime() time.Time {
	if c.extras == nil || c.extras.originalStartTime == nil {
		return time.Time{}
	}
	return *c.extras.originalStartTime
}
