package calls

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An addressed call names the session of its callee (package wampext). The caller's router looks that callee up, and sends
// the call to it directly. So no other router chooses a callee, the round-robin order does not advance, and the call does
// not count toward the shares of spec.traffic. In a queue it waits for that callee alone, as a call with a routing key does
// if the setting whenBusy is Wait.
//
// An addressed call waits only while its callee is busy. It is refused in every case in which an ordinary call would wait
// for a callee to register, or would go to another callee.

// Addressees returns the callees of uri that a caller can select by their session IDs. See cluster.Realm.Addressees.
func (rt *Router) Addressees(realm, uri string) ([]wampext.Addressee, error) {
	if rt.table.InMinority.Load() {
		return nil, rt.table.MinorityError(fmt.Sprintf("the callees of %q cannot be listed", uri))
	}
	p := rt.ProcedureFor(realm, uri)
	if p == nil {
		return nil, nil
	}
	v := p.Callees()
	if len(v.Entries) > 0 && !v.Open() {
		return nil, &registry.Error{URI: wamp.ErrInvalidArgument, Message: notAPoolMessage(uri, v)}
	}
	callees := make([]wampext.Addressee, 0, len(v.Entries))
	for i := range v.Entries {
		e := &v.Entries[i]
		session, listed := rt.table.Sessions.Get(e.Session) // an HTTP backend (spec.http) is not in the session table
		if listed && !e.Left() {
			instance, _ := session.Instance()
			callees = append(callees, wampext.Addressee{Session: e.Session, Instance: instance.Name})
		}
	}
	return callees, nil
}

func notAPoolMessage(uri string, v *registry.CalleeList) string {
	return fmt.Sprintf("%q has invoke %q: only the callees of roundrobin and random can be addressed", uri, v.Invoke)
}

// isAddressed reports whether the call names its callee.
func (r *routing) isAddressed() bool { return r.flags&Addressed != 0 }

// addressee returns the callee in v whose session the call r names as its target, or nil. It ignores HTTP backends and
// callees that have left.
func (rt *Router) addressee(v *registry.CalleeList, r *routing) *registry.Entry {
	id := r.caller.Addressee()
	session, listed := rt.table.Sessions.Get(id)
	if !listed {
		return nil
	}
	e := v.FindSession(session.Member, id)
	if e != nil && e.Left() { // this registration has ended, but the session may have a newer one
		return v.Find(func(e *registry.Entry) bool { return e.Session == id && !e.Left() })
	}
	return e
}

// refuseAddressed fails r, a call that names its callee, if that callee must not or cannot get it. It reports whether it
// failed the call.
func (rt *Router) refuseAddressed(v *registry.CalleeList, r *routing) bool {
	e := rt.addressee(v, r)
	switch {
	case rt.table.InMinority.Load():
		rt.refuseInMinority(r)
	case len(v.Entries) > 0 && !v.Open():
		r.fail(wamp.ErrInvalidArgument, notAPoolMessage(r.uri, v))
	case e == nil:
		r.caller.AddresseeWithdrawn()
		r.failAddressee("has not registered the procedure, or has left")
	case v.Drained(e):
		r.caller.AddresseeWithdrawn()
		r.failAddressee("is drained (spec.traffic)")
	case !isReachable(e):
		r.failAddressee("cannot be reached")
	case len(r.skip.Tried) > 0:
		r.failAddressee("answered that it is not available")
	default:
		return false
	}
	return true
}

func isReachable(e *registry.Entry) bool { return !e.Unreachable() && e.Member.Up.Load() }

// sendToAddressee sends r to the callee that it names, or returns why r must wait. refuseAddressed must have accepted r.
func (rt *Router) sendToAddressee(p *registry.Procedure, v *registry.CalleeList, r *routing) waiting.SendResult {
	why := waiting.Gone
	e := rt.addressee(v, r)
	if e != nil {
		why = rt.offerToAddressee(p, v, e, r)
	}
	switch why {
	case 0:
		return waiting.SendResult{}
	case waiting.Gone:
		if e == nil || isReachable(e) {
			r.caller.AddresseeWithdrawn()
		}
		r.failAddressee("is leaving, or cannot be reached")
		return waiting.SendResult{}
	}
	return waiting.SendResult{Reason: why, Callee: e}
}

func (rt *Router) offerToAddressee(p *registry.Procedure, v *registry.CalleeList, e *registry.Entry, r *routing) waiting.Reason {
	r.credited = r.creditFrom == e
	if !r.credited {
		why := rt.skipReason(p, v, e, r)
		if why != 0 {
			return why
		}
	}
	return rt.sendToCallee(p, e, r)
}

// failAddressee fails a call because the callee that it names is not available. fact completes the error message after "the
// session …, which".
func (r *routing) failAddressee(fact string) {
	r.fail(wamp.ErrNoAvailableCallee, fmt.Sprintf("%q was called at the session %d, which %s", r.uri, r.caller.Addressee(), fact))
}
