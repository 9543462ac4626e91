package dealer

import (
	"encoding/hex"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// storeCalledURI copies the URI of the current CALL to cl.lastCalledURI, since uri points into the read buffer. Most clients
// call the same procedure repeatedly, which needs no new copy.
func (cl *callerSide) storeCalledURI(uri string) {
	if cl.lastCalledURI != uri {
		cl.lastCalledURI = strings.Clone(uri[:min(len(uri), calllog.MaxText)])
	}
}

// keepTraceID stores the trace id from details for the call log, if details contain a valid trace id.
func (c *call) keepTraceID(details wamp.Dict) {
	_, parent := traceOf(details)
	_, rest, _ := strings.Cut(parent, "-")
	id, _, _ := strings.Cut(rest, "-")
	var decoded [16]byte
	if len(id) != hex.EncodedLen(len(decoded)) {
		return
	}
	_, err := hex.Decode(decoded[:], []byte(id))
	if err != nil {
		return
	}
	if c.extras == nil {
		c.extras = &callExtras{}
	}
	c.extras.traceID = decoded
}

// record adds a failed or slow call to the call log. errorURI is the error that the caller received, or "".
func (c *call) record(outcome Outcome, errorURI string, took, served time.Duration) {
	cause, listed := c.causeOf(outcome, errorURI, took)
	if cause == calllog.GivenUp && (c.extras == nil || !c.extras.streamed.Load()) {
		c.stats.countCanceledByCaller()
	}
	if !listed || c.uri == "" {
		return
	}
	ended := calllog.Call{Cause: cause, URI: c.uri, Error: errorURI, Number: c.clusterCallID.Load(), Took: took, Ran: served}
	ended.Ref.Number = uint64(c.request)
	ended.EndedWaiting = c.unsent.Load() == unsentWithdrawn
	unserved := cause == calllog.NoCallee || cause == calllog.NoMajority
	ended.Retried = unserved && c.callerRetries()
	ended.AddresseeWithdrawn = c.extras != nil && c.extras.targetCalleeWithdrawn.Load()
	if c.extras != nil && c.extras.traceID != [16]byte{} {
		ended.TraceID = hex.EncodeToString(c.extras.traceID[:])
	}
	c.client.addToCallLog(&ended, c.stats)
}

// causeOf returns the cause under which the call appears in the call log, and false if it is not logged. A stream that has
// begun is never logged as slow or as given up.
func (c *call) causeOf(outcome Outcome, errorURI string, took time.Duration) (cause calllog.Cause, listed bool) {
	streamed := c.extras != nil && (c.extras.streamed.Load() || c.extras.sentInChunks)
	if (outcome == TimedOut || outcome == Canceled) && c.waitedForUnknownURI() {
		return calllog.UnknownURI, true
	}
	switch outcome {
	case OK:
		return calllog.Slow, !streamed
	case Canceled:
		if c.endedByDrain() {
			return calllog.Lost, true
		}
		return calllog.GivenUp, !streamed && took >= view.GivenUpAfter
	case TimedOut:
		return calllog.TimedOut, true
	case Lost:
		return calllog.Lost, true
	case Refused:
		return calllog.Refused, true
	case Unavailable:
		if c.unsent.Load() == unsentInMinority {
			return calllog.NoMajority, true
		}
		return calllog.NoCallee, true
	case NoCallee:
		if c.expectsCallee() {
			return calllog.NoCallee, true
		}
		return calllog.UnknownURI, true
	}
	if errorURI == wamp.ErrRuntime {
		return calllog.RuntimeError, true
	}
	return calllog.ApplicationError, true
}

// endedByDrain reports whether a canceled call has ended because the router's drainTimeout expired, and not because of a
// CANCEL.
func (c *call) endedByDrain() bool {
	return c.client.session.DrainTimedOut.Load() && !c.killed.Load()
}

// waitedForUnknownURI reports whether the call waited for a callee only because a service's pattern matches its URI,
// although the service has no such procedure. The caller may give up before that wait ends.
func (c *call) waitedForUnknownURI() bool {
	return c.stats != nil && !c.expectsCallee() && c.client.dealer.realm.Serving(c.uri) == 0
}

// expectsCallee reports whether the called URI should have a callee, so that a missing callee is not the caller's mistake.
// That is true for a URI that is declared exactly. For a URI that only matches a declared pattern, the call log decides.
func (c *call) expectsCallee() bool {
	d := c.client.dealer
	switch {
	case c.stats == nil:
		return false
	case c.stats.Match == wamp.Exact || d.endedCalls == nil:
		return true
	}
	return d.endedCalls.Past.ExpectsCallee(d.name, calllog.Pattern{Match: c.stats.Match, URI: c.stats.URI}, c.uri)
}

// countAnswer increments total, except for calls of the lease procedures, which client libraries make automatically.
func (c *call) countAnswer(total *atomic.Uint64) {
	if c.since != 0 || c.uri == "" {
		total.Add(1)
	}
}

// refusalURI returns the error URI for a caller that cannot accept an answer because of err.
func refusalURI(err error) string {
	switch {
	case errors.Is(err, errPassthru):
		return wamp.ErrFeatureNotSupported
	case errors.Is(err, transport.ErrTooLarge):
		return wamp.ErrPayloadSizeExceeded
	}
	return wamp.ErrInvalidArgument
}

// denyCall answers a CALL that has just failed the permission check, and records it in the statistics and the call log.
func (cl *callerSide) denyCall(m *wamp.Message) {
	s := cl.session
	errorURI, text := s.Denial(auth.Call, m.URI)
	cl.failures.Add(1)
	s.Refuse(wamp.Call, m.Request, errorURI, text)

	ended := calllog.Call{Cause: calllog.Denied, URI: m.URI, Error: errorURI, Role: string(*cl.role), Detail: text}
	ended.AuthID = s.Identity.ProvenAuthID()
	ended.Attributes = s.Identity.Attributes
	log := cl.dealer.endedCalls
	if log != nil && s.LastAnswer() == nil && log.Past.CouldCall(cl.dealer.name, ended.Role, ended.AuthID, ended.Attributes, m.URI) {
		ended.Cause = calllog.PermissionRemoved
	}
	figures := cl.statsOf(m.URI)
	if figures != nil {
		figures.count(s.Via(), Refused, 0, 0)
	}
	cl.addToCallLog(&ended, figures)
}

// recordRefusal adds the current CALL to the call log as refused. The caller has made a mistake or reached a limit, so the
// procedure's statistics do not count the call.
func (cl *callerSide) recordRefusal(errorURI, text string) {
	cl.addToCallLog(&calllog.Call{Cause: calllog.Refused, URI: cl.lastCalledURI, Error: errorURI, Detail: text}, nil)
}

// addToCallLog fills in the realm, caller and declaration of an ended call, and adds it to the call log. It also counts the
// call's cause in the procedure's statistics, which may be nil.
func (cl *callerSide) addToCallLog(ended *calllog.Call, figures *Figures) {
	ended.Realm = cl.dealer.name
	ended.Caller = cl.name()
	ended.Ref.Session = uint64(cl.session.ID)
	if figures != nil {
		if !ended.AddresseeWithdrawn {
			figures.countCause(ended.Cause, ended.URI)
		}
		if ended.Retried {
			figures.retried.Add(1)
		}
		ended.Declared = &calllog.Pattern{Match: figures.Match, URI: figures.URI}
	}
	cl.dealer.endedCalls.Add(ended)
}
