package calls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// routing is a call with its content while a callee is chosen for it, or while it waits. The record is the zero
// value if the caller is on another replica.
type routing struct {
	callRecord
	procedure wamp.ID
	uri       string // the URI that was called; empty if only the procedure's id is known
	pattern   bool   // procedure is a pattern that matches the URI
	flags     CallFlags
	timeout   uint32
	details   wamp.Dict
	payload   wamp.Payload
	skip      registry.Skip

	// These fields belong to one attempt.
	original *Call           // set while Realm.Call runs
	via      *backlog.Via    // the connection it came in on; nil if another goroutine reads that
	role     []byte          // of a caller on another replica
	behind   wire.Marks      // the marks that it must arrive behind, as received from the caller's replica
	number   uint64          // the number that it was sent with
	held     time.Duration   // how much of its hold it used while it waited for memory
	lacks    Waiter          // the memory that it needs, after waiting.NoMemory
	credit   *registry.Entry // the callee that has given a credit for it
	credited bool            // it is sent for a credit
	reports  bool            // the owner wants to know the load of the callee

	callMemory
}

func (x *Router) newRouting(realm string, c *Call) routing {
	return routing{
		callRecord: callRecord{
			caller: c.Caller, realm: realm, order: c.Order, describe: c.Describe, described: c.described, lost: int32(c.Lost),
		},
		procedure: x.table.LikelyID(registry.ProcedureKey{Realm: realm, Match: registry.Exact, URI: c.URI}), uri: c.URI,
		details: c.Details, payload: c.Payload, flags: c.Flags, timeout: c.Timeout,
		skip: registry.Skip{Random: x.Random, Key: c.Key}, original: c, via: c.Via, callMemory: callMemory{must: c.Must},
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
		c = &Call{
			URI: r.uri, Caller: r.caller, Details: r.details, Payload: r.payload, Flags: r.flags, Timeout: r.timeout,
			Describe: r.describe, Key: r.skip.Key, Must: true, Lost: int(r.lost),
		}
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
