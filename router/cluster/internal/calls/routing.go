package calls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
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

	// original is the argument of Router.Call while that runs, and nil afterwards.
	original *Call
	// via is the connection that the current goroutine reads, or nil.
	via *backlog.Via
	// role, behind and number are those of the wire.Request that brought the call. Otherwise they are zero.
	role   []byte
	behind wire.Marks
	number uint64
	// held is how much of its hold the call used while it waited for memory.
	held time.Duration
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

// newRouting returns a new call of a caller here.
func (x *Router) newRouting(realm string, c *Call) routing {
	return routing{
		callRecord: newRecord(realm, c),
		callMemory: callMemory{must: c.Must},
		procedure:  x.table.LikelyID(registry.ProcedureKey{Realm: realm, Match: registry.Exact, URI: c.URI}),
		uri:        c.URI,
		flags:      c.Flags,
		timeout:    c.Timeout,
		details:    c.Details,
		payload:    c.Payload,
		skip:       registry.Skip{Random: x.Random, Key: c.Key},
		original:   c,
		via:        c.Via,
	}
}

// request returns a call as it is sent to another router. p is nil if this router knows no callee.
func (r *routing) request(p *registry.Procedure) wire.Request {
	request := wire.Request{
		Procedure: wire.Procedure{ID: r.procedure},
		Flags:     uint8(r.flags),
		Timeout:   r.timeout,
		Details:   r.details,
		Payload:   r.payload,
		Skips:     wire.SkipsOf(&r.skip),
		Behind:    r.behind,
		Role:      r.role,
	}
	if r.caller != nil {
		request.Role = r.caller.Role()
	}
	if p == nil {
		request.Procedure.Name = r.called()
		return request
	}
	request.Procedure.Name = p.Key
	if p.Key.Match != registry.Exact {
		request.URI = r.uri
	}
	return request
}

// routingOf returns a call that has arrived, without a record.
func (x *Router) routingOf(via *backlog.Via, request *wire.Request, key uint64) routing {
	r := routing{
		via:       via,
		procedure: request.Procedure.ID,
		uri:       request.URI,
		pattern:   request.URI != "",
		details:   request.Details,
		payload:   request.Payload,
		flags:     CallFlags(request.Flags),
		timeout:   request.Timeout,
		skip:      registry.Skip{Random: x.Random, Key: key},
		role:      request.Role,
		behind:    request.Behind,
		number:    request.Number,
	}
	request.Skips.AddTo(&r.skip)
	return r
}

// describeFor lets the caller's dealer react to flags of callees that are new for this call. It returns what
// the call must wait for before it can be sent.
func (r *routing) describeFor(flags registry.RegistrationFlags) Waiter {
	missing := flags &^ r.described
	if missing == 0 || r.describe == nil {
		return nil
	}
	c := r.original
	if c == nil {
		c = r.rebuildCall()
	}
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
