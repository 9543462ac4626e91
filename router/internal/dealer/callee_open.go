package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// CallRef identifies a call at its callee's router. Caller and Request are set if the caller is on the same router.
// Otherwise Replica names the caller's router, and Number is the id that this other router has assigned to the call.
type CallRef struct {
	Caller, Request wamp.ID
	Replica         string
	Number          uint64
}

// EachDelivery calls f for the calls that the session works on as a callee, and for those that are queued for
// it. f must not block.
func (cl *calleeSide) EachDelivery(f func(call CallRef, procedure string, running bool)) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, inv := range cl.invocations.All() {
		f(refOf(inv.caller), inv.registration.uri, true)
	}
	if cl.queuedCalls == 0 {
		return
	}
	for _, reg := range cl.registrations {
		for _, queued := range reg.queue {
			f(refOf(queued.delivery.Caller), reg.uri, false)
		}
	}
}

// refOf returns the CallRef of a call. It returns the zero value if the router itself made the call, or if the caller has
// given up.
func refOf(caller calls.Caller) CallRef {
	switch c := caller.(type) {
	case *call:
		return CallRef{Caller: c.client.session.ID, Request: c.request}
	case *duplicate:
		return refOf(c.Caller)
	case *calls.RemoteCaller:
		replica, number := c.Origin()
		return CallRef{Replica: replica, Number: number}
	}
	return CallRef{}
}

// Invocations returns the number of the session's unanswered invocations for each procedure. The keys have no realm.
func (cl *calleeSide) Invocations() map[registry.ProcedureKey]int {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	open := map[registry.ProcedureKey]int{}
	for _, inv := range cl.invocations.All() {
		open[registry.ProcedureKey{Match: inv.registration.match, URI: inv.registration.uri}]++
	}
	return open
}
