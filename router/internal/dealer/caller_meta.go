package dealer

import (
	"errors"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func isMeta(uri string) bool { return strings.HasPrefix(uri, "wamp.") }

// callMeta handles a call of a meta procedure, whose URI begins with "wamp.".
func (cl *callerSide) callMeta(m *wamp.Message) {
	if cl.dealer.meta == nil {
		cl.refuseCall(m.Request, wamp.ErrNoSuchProcedure, fmt.Sprintf("the router has no procedure %q", m.URI))
		return
	}
	// A meta procedure may block this goroutine. The exception is a session's only pending lease request, which is merely
	// queued.
	if m.URI != wampext.LeaseProcedure || cl.leaseRequests.Load() > 0 {
		cl.session.Via().BeforeWait()
	}
	c := &call{client: cl, request: m.Request}
	if wampext.IsLeaseProcedure(m.URI) {
		c.uri = cl.lastCalledURI
	}
	if cl.startMeta(c, m) {
		return
	}
	cl.callsOpen.Add(1)
	if c.dropAfterGoodbye() {
		return
	}
	if m.URI == wampext.FindCalleesProcedure {
		c.answerCalleeLookup(cl.dealer.meta.Call(cl.session, m.URI, m.Dict, m.Payload))
		return
	}
	c.answerMeta(cl.dealer.meta.Call(cl.session, m.URI, m.Dict, m.Payload))
}

// startMeta starts a meta procedure that answers asynchronously, and returns false for any other procedure. CANCEL or the
// end of the session cancels a pending switchover. A call of wamp.service.lease or wamp.service.leave does not count as
// open, since a drain or a handover would wait for it forever.
func (cl *callerSide) startMeta(c *call, m *wamp.Message) bool {
	if m.URI == wampext.LeaseProcedure || m.URI == wampext.LeaveProcedure {
		cl.leaseRequests.Add(1)
		_, started := cl.dealer.meta.Start(cl.session, m.URI, m.Payload, c.answerLease)
		if !started {
			cl.leaseRequests.Add(-1)
		}
		return started
	}
	c.extras = &callExtras{}
	cl.callsOpen.Add(1)
	if c.dropAfterGoodbye() {
		return true
	}
	cancel, started := cl.dealer.meta.Start(cl.session, m.URI, m.Payload, c.answerMeta)
	if !started {
		cl.callsOpen.Add(-1)
	} else if cancel != nil {
		c.extras.setOnEnd(func() { go cancel() })
		cl.mu.Lock()
		cl.calls.Put(c.request, c)
		cl.mu.Unlock()
	}
	return started
}

// answerLease answers a request for a lease. If the session has no other such request, the answer is written directly, so
// that renewals do not wake each connection's writer goroutine. Otherwise that goroutine batches the answers.
func (c *call) answerLease(result wamp.Payload, err error) {
	others := c.client.leaseRequests.Add(-1)
	if !c.client.session.Open() { // Autobahn|Python treats a RESULT after GOODBYE as a protocol error
		return
	}
	answer := metaAnswer(result, err)
	if others == 0 {
		answer.Via = new(backlog.Via)
		defer answer.Via.Flush()
	}
	c.finish(answer)
}

func (c *call) answerMeta(result wamp.Payload, err error) { c.Answer(metaAnswer(result, err)) }

func metaAnswer(result wamp.Payload, err error) *calls.Answer {
	if err != nil {
		var refusal *registry.Error
		if !errors.As(err, &refusal) {
			refusal = &registry.Error{URI: wamp.ErrUnavailable, Message: err.Error()}
		}
		return failure(refusal.URI, refusal.Message)
	}
	return &calls.Answer{Payload: result}
}
