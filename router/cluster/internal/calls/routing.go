package calls

import (
	"math"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// routing is a call with its content while a callee is chosen for it, or while it waits.
//
// Until own has been called, uri, details and payload refer to the message or frame that brought the call, so the
// routing must not outlive the function that received it.
type routing struct {
	// callRecord is the zero value if the caller is on another router.
	callRecord
	callMemory

	// procedure is the id of the procedure that gets the call, as far as is known. resolve corrects it.
	procedure wamp.ID
	// uri is the URI that was called. It is empty in a call from another router unless pattern is true.
	uri string
	// pattern reports that procedure is a pattern that matches uri.
	pattern bool
	flags   CallFlags
	timeout uint32
	details wamp.Dict
	payload wamp.Payload
	// skip has the key, and the callees that the call is not offered to. Only Tried and Key outlast an attempt.
	skip registry.Skip

	// The other fields belong to one attempt.

	rotationState
	// original is the argument of Router.Call while that runs, and nil afterwards.
	original *Call
	// via is the connection that the current goroutine reads, or nil.
	via *backlog.Via
	// role, behind and number are those of the wire.Request that brought the call. Otherwise they are zero, except that
	// a call that a callee here returns has Delivery.number.
	role   []byte
	behind wire.Marks
	number uint64
	// holdUsed is how much of its hold the call used while it waited for memory.
	holdUsed time.Duration
	// lacks is the memory to wait for, after waiting.NoMemory.
	lacks Waiter
	// credited reports that the call uses room that a credit has reserved. At the caller's router, creditFrom is
	// the callee then, and no other one may get the call.
	credited   bool
	creditFrom *registry.Entry
	// reports is wire.Turn.WantsLoad.
	reports bool
	// asks reports that the call goes to the owner because this router knows no callee.
	asks bool
}

// The methods below fill a value instead of returning one, since a copy of these structs on the path of every call
// takes a measurable part of the time.

// fromCall makes an empty routing that of a new call of a caller here.
func (r *routing) fromCall(x *Router, realm string, c *Call) {
	r.callRecord = newRecord(realm, c)
	r.must = c.Must
	r.uri = c.URI
	r.procedure = x.table.LikelyID(r.called())
	r.flags = c.Flags
	r.timeout = c.Timeout
	r.details = c.Details
	r.payload = c.Payload
	r.skip.Random = x.Random
	r.skip.Key = c.Key
	r.original = c
	r.via = c.Via
}

// fromRequest makes an empty routing that of a call that has arrived, without a record.
func (r *routing) fromRequest(x *Router, via *backlog.Via, request *wire.Request, key uint64) {
	r.via = via
	r.procedure = request.Procedure.ID
	r.uri = request.URI
	r.pattern = request.URI != ""
	r.details = request.Details
	r.payload = request.Payload
	r.flags = CallFlags(request.Flags)
	r.timeout = request.Timeout
	r.skip.Random = x.Random
	r.skip.Key = key
	r.role = request.Role
	r.behind = request.Behind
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
	request.Skips = wire.SkipsOf(&r.skip)
	request.Behind = r.behind
	request.Role = r.role
	if r.caller != nil {
		request.Role = r.caller.Role()
	}
	if p == nil {
		request.Procedure.Name = r.called()
		return
	}
	request.Procedure.Name = p.Key
	if p.Key.Match != registry.Exact {
		request.URI = r.uri
	}
}

// describeFor lets the caller's dealer react to flags of callees that are new for this call. It returns what the
// call must wait for before it can be sent.
func (r *routing) describeFor(flags registry.RegistrationFlags, settings *callsettings.Settings) Waiter {
	missing := flags &^ r.described
	if missing == 0 || r.describe == nil {
		return nil
	}
	c := r.original
	if c == nil {
		c = r.rebuildCall()
	}
	c.Settings = settings
	c.MaxAttempts = uint8(min(settings.MaxAttempts, math.MaxUint8))
	details, lacks := r.describe(c, missing)
	if lacks != nil {
		return lacks
	}
	r.described |= missing
	r.details = details
	r.must = r.must || c.Must
	// Realm.Call gets the same Call again after a wait for memory.
	c.described = r.described
	c.Details = details
	return nil
}
