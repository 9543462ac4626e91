package dealer

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/ages"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/move"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the calls that a session which moves or ends gets back, and their repeats. See package move.

// HandBackCall is RefuseCall for a session that moves or ends.
func (cl *callerSide) HandBackCall(m *wamp.Message, text string) {
	cl.unhandledCall(m, wamp.ErrUnavailable).finish(cl.handedBack(m.URI, text))
}

// HandBackWaitingCalls is RefuseWaitingCalls for a client that repeats the calls in its successor, and returns them.
// They are not counted, since their repeats are.
func (cl *callerSide) HandBackWaitingCalls(text string) (calls []ages.Call) {
	now := time.Now()
	moment := backlog.Now()
	for _, c := range cl.withdrawCalls(cl.dealer.realm.Withdraw) {
		a := cl.handedBack(c.uri, text)
		since := c.InheritedSince()
		if since.IsZero() {
			since = now.Add(time.Duration(c.since - moment))
		}
		calls = append(calls, ages.Call{URI: c.uri, Since: since})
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

// handedBack returns the error for a call of a URI that is not executed because its session moves or ends.
func (cl *callerSide) handedBack(uri, text string) *cluster.Answer {
	a := notExecuted(wamp.ErrUnavailable, text)
	if !cl.session.Has(session.CallerOrderedRepeats) {
		return a
	}
	details := map[string]any{move.HandedBackKey: true}
	if key, ok := cl.dealer.realm.ServingKey(uri); ok && key.Match != wamp.Exact {
		details[move.PrefixKey] = commonPrefix(key.URI)
	}
	a.Details = wamp.MustDict(cl.session.Format(), details)
	return a
}

// commonPrefix returns the part of a pattern before its first wildcard. That is all of a prefix.
func commonPrefix(pattern string) string {
	wildcard := strings.Index("."+pattern, "..")
	if wildcard < 0 {
		return pattern
	}
	return pattern[:wildcard]
}

// withdrawCalls ends each open call for whose number withdraw reports true, and returns these calls in their order. Each
// still needs its answer and callEnded.
func (cl *callerSide) withdrawCalls(withdraw func(call uint64) bool) (withdrawn []*call) {
	var open []*call
	cl.mu.Lock()
	for _, c := range cl.calls.Ascending() {
		if c.Open() {
			open = append(open, c)
		}
	}
	cl.mu.Unlock()
	for _, c := range slices.Backward(open) { // so that no call is delivered after an earlier one was withdrawn
		if withdraw(c.sentNumber.Load()) && c.endSilently() {
			withdrawn = append(withdrawn, c)
		}
	}
	slices.Reverse(withdrawn)
	return withdrawn
}

// inheritAge takes the age of a new call from a list, if that has one for it.
func (c *call) inheritAge(list *ages.List) {
	since := list.Take(c.uri, time.Now())
	if since.IsZero() {
		return
	}
	if c.extras == nil {
		c.extras = &callExtras{}
	}
	c.extras.inheritedSince = &since
}

// InheritedSince implements contract.Caller.
func (c *call) InheritedSince() time.Time {
	if c.extras == nil || c.extras.inheritedSince == nil {
		return time.Time{}
	}
	return *c.extras.inheritedSince
}
