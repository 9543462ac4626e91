package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// findCall returns the call with a request id, or nil. Only the reading goroutine may call it.
func (cl *callerSide) findCall(request wamp.ID) **call {
	cl.mu.Lock() // Get may move the call within the ring
	defer cl.mu.Unlock()
	return cl.calls.Get(request)
}

// OpenCall is a call of this session that has no answer yet.
type OpenCall struct {
	Request wamp.ID
	// URI is the called URI, or its first 256 bytes.
	URI string
	// Declared is the URI or pattern of its declaration; empty without one.
	Declared string
	Age      time.Duration
	// Number is the last one that the cluster gave it; 0 if it has neither waited nor left this replica.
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
		open := OpenCall{Request: request, URI: c.uri, Age: time.Duration(now - c.since), Number: c.sentNumber.Load()}
		if c.figures != nil {
			open.Declared = c.figures.URI
		}
		f(open)
	}
}

// ReadsStream reports whether the session has an open call of at least some age that has had a progressive result.
// The streams that EndOwnStreams would end do not count.
func (cl *callerSide) ReadsStream(age time.Duration) bool {
	latest := backlog.Now() - backlog.Moment(age)
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, c := range cl.calls.All() {
		if c.Open() && c.extras != nil && c.extras.streamed.Load() && c.since <= latest && !cl.readsEndingStream(c) {
			return true
		}
	}
	return false
}

// awaitsNestedCall reports whether the session has made a call since an invocation began, and has waited for it for a while.
func (cl *callerSide) awaitsNestedCall(inv *invocation, now backlog.Moment) bool {
	for _, c := range cl.calls.All() {
		streams := c.extras != nil && c.extras.streamed.Load()
		if c.Open() && !streams && c.since >= inv.since && time.Duration(now-c.since) >= minPatience/2 {
			return true
		}
	}
	return false
}
