package clienttest

import (
	"cmp"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// call is one without a final answer.
type call struct {
	caller, callee *peer
	request        wamp.ID
}

// best returns the registration that gets the calls of a URI, or nil. Among equal ones it is the latest.
func (r *router) best(uri string) *binding {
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
	callee := r.best(m.URI)
	if callee == nil {
		from.refuse(m, wamp.ErrNoSuchProcedure, fmt.Sprintf("%q is no procedure of the service, and has no stand-in", m.URI))
		return
	}
	details := r.details(from, m, "caller")
	details["procedure"] = m.URI
	details["_term"] = r.term
	id := r.newID()
	r.calls[id] = call{caller: from, callee: callee.peer, request: m.Request}
	callee.peer.send(wamp.Message{Type: wamp.Invocation, Request: id, ID: callee.id, Payload: m.Payload}, details)
}

// answer passes a YIELD or ERROR to the caller, unless the call was canceled.
func (r *router) answer(m *wamp.Message) {
	c, open := r.calls[m.Request]
	if !open {
		return
	}
	answer := wamp.Message{Type: wamp.Result, Request: c.request, Payload: m.Payload}
	if m.Type == wamp.Error {
		answer = wamp.Message{Type: wamp.Error, Of: wamp.Call, Request: c.request, URI: m.URI, Payload: m.Payload}
	}
	if progress, _ := m.Dict.Bool("progress"); progress {
		c.caller.send(answer, map[string]any{"progress": true})
		return
	}
	delete(r.calls, m.Request)
	c.caller.send(answer, nil)
}

// interrupt cancels the selected calls.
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
