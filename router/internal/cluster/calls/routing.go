package calls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// routing holds a call's state and content while a callee is chosen for it, or while it is queued.
//
// Until copyContent has copied them, uri, details and payload point into the message or frame that carried the call. Until
// then, the struct must not outlive the function that received the call.
type routing struct {
	// callRecord is the state that the caller's router keeps until the answer. It is zero if the caller is on another
	// router.
	callRecord
	callMemory

	// procedure is the id of the procedure that gets the call, as far as is known. resolve corrects it.
	procedure wamp.ID
	// uri is the URI that was called. It is empty in a call from another router unless pattern is true.
	uri string
	// pattern is true if procedure is a prefix or wildcard registration that matches uri.
	pattern bool
	flags   CallFlags
	timeout uint32
	details wamp.Dict
	payload wamp.Payload
	// skip holds the call's routing key and the callees to skip. Only its fields Tried and Key are kept between attempts.
	skip registry.Skip

	// The remaining fields are valid for one attempt to send the call.

	rotationState
	// original is the argument of Router.Call while that runs, and nil afterwards.
	original *Call
	// writeBatch batches the writes of the current goroutine if that reads a connection, and is otherwise nil.
	writeBatch *backlog.Via
	// role is the caller's role, waitFor identifies the earlier calls that must arrive first, and number is the call's
	// number at its caller's router. They are zero unless the call came from another router. If a local callee hands the
	// call back, number is the sequence number by which it is queued.
	role    []byte
	waitFor wire.OrderMarkers
	number  uint64
	// holdUsed is how long the procedure had no callee while the call waited for memory. It is deducted from the time that
	// the call may wait for a callee to register.
	holdUsed time.Duration
	// memoryWaiter blocks until memory is available. It is set when an attempt fails with waiting.NoMemory.
	memoryWaiter Waiter
	// credited is true if the callee's router has reserved capacity for the call. At the caller's router, creditFrom is then
	// the only callee that may get the call.
	credited   bool
	creditFrom *registry.Entry
	// wantsLoad is true if the router that chose the callee has asked for reports of the callee's open calls, for LeastBusy.
	wantsLoad bool
	// calleeUnknown is true if this router knows no callee, and so sends the call to the router responsible for the
	// procedure.
	calleeUnknown bool
}

// The methods below fill a value instead of returning one, since a copy of these structs on the path of every call
// takes a measurable part of the time.

// fromCall initializes the empty r from a local caller's new call.
func (r *routing) fromCall(x *Router, realm string, c *Call) {
	r.callRecord = newRecord(realm, c)
	r.mayExceedBudget = c.Must
	r.uri = c.URI
	r.procedure = x.table.LikelyID(r.calledKey())
	r.flags = c.Flags
	r.timeout = c.Timeout
	r.details = c.Details
	r.payload = c.Payload
	r.skip.Random = x.Random
	r.skip.Silent = x.table.Silent.Load()
	r.skip.Key = c.Key
	r.original = c
	r.writeBatch = c.Via
}

// fromRequest initializes the empty r from a call that has arrived over a link. It leaves callRecord zero.
func (r *routing) fromRequest(x *Router, via *backlog.Via, request *wire.Request, key uint64) {
	r.writeBatch = via
	r.procedure = request.Procedure.ID
	r.uri = request.URI
	r.pattern = request.URI != ""
	r.details = request.Details
	r.payload = request.Payload
	r.flags = CallFlags(request.Flags)
	r.timeout = request.Timeout
	r.skip.Random = x.Random
	r.skip.Silent = x.table.Silent.Load()
	r.skip.Key = key
	r.role = request.Role
	r.waitFor = request.WaitFor
	r.number = request.Number
	request.Skips.AddTo(&r.skip)
}

// toRequest fills an empty request with the call, to be sent to another router. p is nil if this router knows no
// callee.
func (r *routing) toRequest(request *wire.Request, p *registry.Procedure) {
	request.Procedure.ID = r.procedure
	request.Flags = uint8(r.flags)
	request.Timeout = r.timeout
	request.Details = r.details
	request.Payload = r.payload
	request.Skips = wire.EncodeSkippedCallees(&r.skip)
	request.WaitFor = r.waitFor
	request.Role = r.role
	if r.caller != nil {
		request.Role = r.caller.Role()
	}
	if p == nil {
		request.Procedure.Name = r.calledKey()
		return
	}
	request.Procedure.Name = p.Key
	if p.Key.Match != wamp.Exact {
		request.URI = r.uri
	}
}

// frameSize estimates the size of the frame that carries the call to another router.
func (r *routing) frameSize() int {
	const headerAndNames = 256
	return headerAndNames + len(r.uri) + len(r.details.Raw) + r.payload.Size()
}

// prepareForFlags lets the caller's dealer adapt the call to the options with which callees have registered, such as
// DiscloseCaller. It skips the flags that were handled before. It returns a Waiter if the call cannot be sent yet.
func (r *routing) prepareForFlags(flags registry.RegistrationFlags, settings *callsettings.Settings) Waiter {
	missing := flags &^ r.preparedFlags
	if missing == 0 || r.describe == nil {
		return nil
	}
	c := r.original
	if c == nil {
		c = r.rebuildCall()
	}
	c.Settings = settings
	details, lacks := r.describe(c, missing)
	if lacks != nil {
		return lacks
	}
	r.preparedFlags |= missing
	r.details = details
	r.mayExceedBudget = r.mayExceedBudget || c.Must
	// Store the results in c too, since the same Call is passed to Realm.Call again after a wait for memory.
	c.preparedFlags = r.preparedFlags
	c.Details = details
	return nil
}
