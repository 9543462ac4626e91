package calls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// LocalCallee lists the methods that a session with registrations implements in addition to cluster.Callee.
type LocalCallee interface {
	// Room returns how many more calls a registration can accept now, or 0 and the error that Deliver would return. The
	// callee calls Realm.Ended when the number may have grown.
	Room(registration wamp.ID) (int, error)
	// SharedRoom returns how many more calls the registration's own concurrency limit allows, and how many the session's
	// instanceConcurrency allows. ok is false if there is no such registration.
	SharedRoom(registration wamp.ID) (own, shared int, ok bool)
	// RouterUsage returns the number and duration of one router's calls at a registration, for sharing the callee's time fairly
	// (queue.share: Time). router is the name of the callers' router, or "" for the local one. The callee calls Realm.Ended
	// when the usage changes.
	Usage(registration wamp.ID, router string) waiting.RouterUsage
	// Conversion returns the serialization to which a call's payload would be converted for this callee, and the size limit
	// of the result. If no conversion is needed, the returned format equals the argument.
	Conversion(from wamp.Format) (to wamp.Format, limit int)
	// OpenCalls returns how many calls of the session, and how many of its invocations, have no answer.
	OpenCalls() (calls, invocations int)
	// WhenResponsive calls f when the callee has answered a ping.
	WhenResponsive(f func())
}

// LocalCaller lists the methods that a local session's call implements in addition to cluster.Caller.
type LocalCaller interface {
	// RetainedPayload returns the call's payload and true if the caller already keeps a copy of it. The returned payload stays valid.
	RetainedPayload() (wamp.Payload, bool)
	// RecordWait records that the call has waited in a queue.
	RecordWait(uri string, details wamp.Dict, since time.Time)
	// InheritedStartTime returns the call's original start time if its client has moved it here from a stopping router, and
	// otherwise the zero time.
	InheritedStartTime() time.Time
	// TimeoutLeft returns the milliseconds that are left of Call.Timeout, or 0 if they are not known.
	TimeoutLeft() uint32
	// Addressee returns the session of the only callee that may get the call, or 0 if the caller has not named a callee.
	Addressee() wamp.ID
	// AddresseeWithdrawn is called before the call is refused because the callee that it names is drained, is leaving or has
	// left.
	AddresseeWithdrawn()
	// IsFromSession reports whether session is the id of the caller's session.
	IsFromSession(session wamp.ID) bool
	// MayBeNested reports whether the caller's session is handling an invocation, so that this may be a nested call.
	MayBeNested() bool
	// RefusedInMinority is called before a router without a majority refuses the call.
	RefusedInMinority()
	// FairnessGroup returns the group of calls that a fair queue treats as one caller, for this call's session. The
	// parameters are the fields of the setting queue.fairness. They are strings because the Go client imports this package,
	// and must not link the API types.
	FairnessGroup(by, attribute string) waiting.FairnessGroup
	// WhenEnded calls f once: when the call has ended, or when WhenEnded is called again. f must not block.
	WhenEnded(f func())
	// RefuseOverloaded answers a call that has waited as long as spec.queue allows, with the error that its client expects.
	// If it returns false, the cluster must answer the call itself.
	RefuseOverloaded(via *backlog.Via, payload wamp.Payload) bool
}

// RemoteCaller lists the methods that a call from another router implements in addition to cluster.Caller.
type RemoteCaller interface {
	// Invocation returns a pointer to the field in which the callee stores the id of the call's INVOCATION. The callee's
	// lock guards the field.
	Invocation() *wamp.ID
	// Origin returns the name of the caller's router, and the call's number at that router, as passed to LocalCaller.Sent.
	Origin() (router string, call uint64)
}
