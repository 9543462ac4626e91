package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// statsOf returns the statistics of the declared procedure that serves uri, or nil. Most clients call the same procedure
// repeatedly, so the last result is cached.
func (cl *callerSide) statsOf(uri string) *Figures {
	all := cl.dealer.stats.Load()
	switch {
	case all == nil:
		return nil
	case cl.cachedStatsIndex == all && cl.cachedStats.URI == uri:
		return cl.cachedStats
	}
	best := all.exact[uri]
	switch {
	case best != nil && !all.matchedByPattern[best]:
		cl.cachedStatsIndex = all
		cl.cachedStats = best
		return best
	case best == nil && all.patterns != nil:
		best, _ = all.patterns.Best(uri)
	}
	if best == nil {
		return nil
	}
	id := cl.dealer.realm.Serving(uri)
	if id != 0 {
		if all.byID[id] == nil && all.servicePatterns[best] {
			return best
		}
		return all.byID[id] // nil if the procedure that gets the call is not declared
	}
	return best
}

// outcomeOf classifies a call's final answer. killed is true if the caller canceled the call.
func outcomeOf(a *calls.Answer, killed bool) Outcome {
	switch a.Error {
	case "":
		return OK
	case wamp.ErrTimeout:
		return TimedOut
	case wamp.ErrUnavailable, wamp.ErrNoAvailableCallee:
		return Unavailable
	case wamp.ErrCanceled:
		switch {
		case killed, isEndedByPolicy(a):
			return Canceled
		case a.Served == 0:
			return Lost
		}
	case wamp.ErrNoSuchProcedure:
		if a.Served == 0 {
			return NoCallee
		}
	case wamp.ErrPayloadSizeExceeded, wamp.ErrInvalidArgument, wamp.ErrFeatureNotSupported, wamp.ErrNotAuthorized, wamp.ErrInvalidURI:
		if a.Served == 0 {
			return Refused
		}
	}
	return Failed
}

// measure records an ended call in its trace span and its procedure's statistics, and in the call log if it failed or was
// slow.
func (c *call) measure(via *backlog.Via, outcome Outcome, served time.Duration) {
	c.measureError(via, outcome, "", served)
}

// measureError records an ended call, with the error URI that its caller received, in the trace span, the statistics and, if
// it failed or was slow, the call log.
func (c *call) measureError(via *backlog.Via, outcome Outcome, errorURI string, served time.Duration) {
	if c.extras != nil && c.extras.span != nil {
		word := ""
		if outcome != OK {
			word = outcome.String()
		}
		c.extras.span.EndWithURI(word, errorURI)
	}
	if c.since == 0 {
		return
	}
	took := time.Duration(via.Now() - c.since)
	if c.stats != nil {
		c.stats.count(via, outcome, took, served)
		if outcome == OK || outcome == Failed && errorURI != wamp.ErrRuntime {
			c.stats.noteAnswer(via, c.uri, c.since+backlog.Moment(took))
		}
	}
	endedByPolicy := outcome == Canceled && errorURI != "" && !c.killed.Load()
	if !endedByPolicy && (outcome != OK || took > c.stats.slowAfter()) {
		c.record(outcome, errorURI, took, served)
	}
}
