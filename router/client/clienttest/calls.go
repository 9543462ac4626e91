package clienttest

import (
	"cmp"
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// call is a call that has no final result or error yet.
type call struct {
	caller, callee *peer
	request        wamp.ID
}

// invocation is a queued INVOCATION that has not been sent to its callee yet.
type invocation struct {
	id      wamp.ID
	details map[string]any
	payload wamp.Payload
}

// bestMatch returns the registration that receives the calls of uri, or nil. Among equally good matches it returns the
// latest.
func (r *router) bestMatch(uri string) *binding {
	var exact *binding
	var patterns pattern.Index[*binding]
	for _, b := range r.registrations {
		if b.match != wamp.Exact {
			patterns.Add(b.match, b.uri, b)
		} else if b.uri == uri {
			exact = b
		}
	}
	matching, _ := patterns.Best(uri)
	return cmp.Or(exact, matching)
}

func (r *router) call(from *peer, m *wamp.Message) {
	if m.URI == wampext.FindCalleesProcedure {
		r.findCallees(from, m)
		return
	}
	callee := r.bestMatch(m.URI)
	if session, names := m.Dict.Uint(wampext.CalleeOption); names {
		callee = r.calleeBySession(m.URI, wamp.ID(session))
		if callee == nil {
			from.refuseCall(m, wamp.ErrNoAvailableCallee, fmt.Sprintf("the session %d is no callee of %q", session, m.URI))
			return
		}
	}
	if callee == nil {
		from.refuseCall(m, wamp.ErrNoSuchProcedure, fmt.Sprintf("%q is no procedure of the service, and has no stand-in", m.URI))
		return
	}
	details := r.details(from, m, "caller")
	details["procedure"] = m.URI
	details["_term"] = r.term
	id := r.newID()
	r.calls[id] = call{caller: from, callee: callee.peer, request: m.Request}
	callee.waiting = append(callee.waiting, invocation{id, details, m.Payload})
	r.sendQueuedInvocations(callee)
}

// sendQueuedInvocations sends the callee's queued invocations while its concurrency limit allows. It drops the invocations of canceled
// calls.
func (r *router) sendQueuedInvocations(callee *binding) {
	limited := r.realistic && callee.concurrency > 0
	for len(callee.waiting) > 0 && (!limited || callee.openInvocations < callee.concurrency) {
		next := callee.waiting[0]
		callee.waiting = callee.waiting[1:]
		if _, open := r.calls[next.id]; open {
			r.registrationByInvocation[next.id] = callee
			callee.openInvocations++
			callee.peer.send(wamp.Message{Type: wamp.Invocation, Request: next.id, ID: callee.id, Payload: next.payload}, next.details)
		}
	}
}

// answer passes a YIELD or ERROR to the caller, unless the call was canceled.
func (r *router) answer(m *wamp.Message) {
	progress, _ := m.Dict.Bool("progress")
	if callee := r.registrationByInvocation[m.Request]; callee != nil && !progress {
		delete(r.registrationByInvocation, m.Request)
		callee.openInvocations--
		r.sendQueuedInvocations(callee)
	}
	c, open := r.calls[m.Request]
	if !open {
		return
	}
	answer := wamp.Message{Type: wamp.Result, Request: c.request, Payload: m.Payload}
	if m.Type == wamp.Error {
		uri, payload := r.errorForCaller(m.URI, m.Payload)
		answer = wamp.Message{Type: wamp.Error, Of: wamp.Call, Request: c.request, URI: uri, Payload: payload}
	}
	if progress {
		c.caller.send(answer, map[string]any{"progress": true})
		return
	}
	delete(r.calls, m.Request)
	c.caller.send(answer, nil)
}

// errorForCaller converts a handler's error to the error that its caller receives. A handler may pass on the error of a call
// that it made itself, which the router marked as not executed. The caller must not see that mark, because the handler has
// run.
func (r *router) errorForCaller(uri string, payload wamp.Payload) (string, wamp.Payload) {
	if r.realistic {
		return wampext.ConvertCalleeError(uri, payload)
	}
	_, marked := wamp.Dict{Format: payload.Format, Raw: payload.Kwargs}.Get(wampext.NotExecutedKey)
	if marked && uri == wamp.ErrNoSuchProcedure {
		payload.Kwargs = nil
	}
	return uri, payload
}

// interrupt cancels the open calls for which selected returns true: it sends INTERRUPT to the callee and an error to the
// caller.
func (r *router) interrupt(selected func(call) bool) {
	for id, c := range r.calls {
		if selected(c) {
			delete(r.calls, id)
			c.callee.send(wamp.Message{Type: wamp.Interrupt, Request: id}, nil)
			c.caller.refuse(&wamp.Message{Type: wamp.Call, Request: c.request}, wamp.ErrCanceled, "the call was canceled")
		}
	}
}

// interruptCalls cancels all open calls.
func (r *router) interruptCalls() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.interrupt(func(call) bool { return true })
}
