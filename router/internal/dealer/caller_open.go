package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// findCall returns the call with a request id, or nil. Only the goroutine that reads the connection may call it.
func (cl *callerSide) findCall(request wamp.ID) **call {
	cl.mu.Lock() // Get may move the entry within the table, so it counts as a write
	defer cl.mu.Unlock()
	return cl.calls.Get(request)
}

// OpenCall is a call of this session that has no answer yet.
type OpenCall struct {
	Request wamp.ID
	// URI is the called URI, or its first 256 bytes.
	URI string
	// Declared is the URI or pattern under which the procedure is declared, or "" if it is not declared.
	Declared string
	Age      time.Duration
	// Number is the id that the cluster assigned when it last queued the call or sent it to another router. It is 0 if
	// neither has happened.
	Number uint64
}

// EachOpenCall calls f for the open calls of the session, except those of meta procedures. f must not block.
func (cl *callerSide) EachOpenCall(f func(OpenCall)) {
	now := backlog.Now()
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for request, c := range cl.calls.All() {
		if !c.Open() || c.since == 0 {
			continue
		}
		open := OpenCall{Request: request, URI: c.uri, Age: time.Duration(now - c.since), Number: c.clusterCallID.Load()}
		if c.stats != nil {
			open.Declared = c.stats.URI
		}
		f(open)
	}
}

// CallIsOpen reports whether the call with the given request id has no answer yet. Only the goroutine that reads the
// connection may call it.
func (cl *callerSide) CallIsOpen(request wamp.ID) bool {
	c, ok := cl.calls.Find(request)
	return ok && c.Open()
}

// ReadsStream reports whether the session has an open call of at least the given age that has received a progressive result.
// It ignores streams with `duringHandover: End`, which the router may cancel; see EndOwnStreams.
func (cl *callerSide) ReadsStream(age time.Duration) bool {
	latest := backlog.Now() - backlog.Moment(age)
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, c := range cl.calls.All() {
		if c.Open() && c.extras != nil && c.extras.streamed.Load() && c.since <= latest && !cl.isCancelableStream(c) {
			return true
		}
	}
	return false
}

// awaitsNestedCall reports whether the callee seems to be waiting for a call that it made while handling inv. It assumes so
// if the session has an open call that began after inv, has received no progressive result, and is at least
// minUnansweredAge/2 old.
func (cl *callerSide) awaitsNestedCall(inv *invocation, now backlog.Moment) bool {
	for _, c := range cl.calls.All() {
		streams := c.extras != nil && c.extras.streamed.Load()
		if c.Open() && !streams && c.since >= inv.since && time.Duration(now-c.since) >= minUnansweredAge/2 {
			return true
		}
	}
	return false
}
