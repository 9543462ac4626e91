package registry

import (
	"cmp"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
)

// This file defines the mutable state of a registration: whether the callee is active, reachable or reconnecting.
// Only the callee's router writes that state. It includes the settings that this router has derived from the WampProcedure,
// so routers with different versions of the configuration still choose the same callee.
//
// This file contains only the data and its encoding. Package election moves a callee through the phases, and active.go
// derives from them which callee gets the calls.

// Phase is a callee's stage in the cycle from standby to active and back, for a procedure with one active callee.
type Phase uint8

// The phases, in the order in which a callee passes them. Their values are part of the protocol.
const (
	Standby    Phase = iota
	Claiming         // the callee's router collects the other routers' votes
	Active           // the callee gets the calls
	Finishing        // the callee is elected, but gets no new calls: it is being replaced, or loads its state
	HandedOver       // the callee waits until its successor is active
)

// Holds reports whether a callee in this phase is the procedure's active callee, which includes finishing its open calls.
func (p Phase) Holds() bool { return p == Active || p == Finishing }

// Cause is why the active callee changes. Except for Returned, the values are those of v1alpha1.ActiveCause.
type Cause string

// The causes for a change of the active callee.
const (
	Registered  Cause = "Registered"
	CalleeLeft  Cause = "CalleeLeft"
	RouterLost  Cause = "RouterLost"
	Unreachable Cause = "Unreachable"
	Ejected     Cause = "Ejected"
	Recovered   Cause = "Recovered"
	Drain       Cause = "Drain"
	NotReturned Cause = "NotReturned"
	Switchover  Cause = "Switchover"
	Failback    Cause = "Failback"
	Returned    Cause = "Returned"

	InstanceDrained Cause = "InstanceDrained"
	JobFailed       Cause = "JobFailed"
	LoadFailed      Cause = "LoadFailed"
)

// Standing is the health and failover state of one registration. It is the zero value for most registrations. The key 41 is
// reserved.
type Standing struct {
	// Unreachable is true if the callee's host does not respond.
	Unreachable bool `cbor:"1,keyasint,omitempty"`

	// Declared is true if the procedure is declared with failover, and Exclusive if it has failover.exclusive.
	Declared  bool `cbor:"2,keyasint,omitempty"`
	Exclusive bool `cbor:"3,keyasint,omitempty"`
	// Instance is the callee's instance name. Identity is a hash of that name and the principal, by which routers recognize
	// the instance across sessions. The hash is 0 if there is no name, and while an older callee has the same hash. In a
	// service that routes calls by a key, it is derived from the session id in those cases.
	Instance string `cbor:"4,keyasint,omitempty"`
	Identity uint64 `cbor:"5,keyasint,omitempty"`
	// Principal holds the callee's role and authid. Together with the instance name, they identify the instance.
	Principal string `cbor:"40,keyasint,omitempty"`
	// Rank is higher for callees that are more preferred as the active callee, and negative for a standby that keeps
	// failing. Settled is true once a preferred callee has been healthy for failover.failbackAfter, so that it may take over
	// again. It is cleared when the callee is no longer healthy or preferred, when its router is partitioned from the
	// cluster, and when it yields to another active callee after a partition.
	Rank    int  `cbor:"6,keyasint,omitempty"`
	Settled bool `cbor:"7,keyasint,omitempty"`
	// Returns is true if the callee keeps its position in the order in which standbys take over, when its router makes it
	// reconnect.
	Returns bool `cbor:"8,keyasint,omitempty"`

	// Left is true if the registration has ended. It stays listed until the callee has finished its calls. Away is true if
	// the callee was told to reconnect to another router; the registration then stays until it has done so or its time is
	// up.
	Left bool `cbor:"9,keyasint,omitempty"`
	Away bool `cbor:"10,keyasint,omitempty"`
	// Broken is true if an instance of a service has left without unregistering its procedures first.
	Broken bool `cbor:"33,keyasint,omitempty"`
	// Crashed is true if a preferred, active callee has disconnected without GOODBYE while it had unanswered calls or the
	// lease, or has abandoned its pool's job. It is never cleared.
	Crashed bool `cbor:"42,keyasint,omitempty"`
	// Place, unless it is 0, overrides the callee's position in the order in which standbys take over. For a reconnected
	// instance it is the sequence number of its first registration. Returning is true until all routers have that instance's
	// new registration.
	Place     uint64 `cbor:"11,keyasint,omitempty"`
	Returning bool   `cbor:"12,keyasint,omitempty"`

	// Service is the ID of the service whose election decides whether this registration is active. Drained is true if the
	// instance must not become active: spec.traffic assigns it no calls, it lacks permissions, or it is about to stop.
	Service string `cbor:"23,keyasint,omitempty"`
	Drained bool   `cbor:"24,keyasint,omitempty"`
	// Incomplete is true if another instance of the service is at least as healthy and has registered more procedures. The
	// procedures that the WampService lists are compared first, and in a tie those that the last active instance served.
	Incomplete bool `cbor:"25,keyasint,omitempty"`
	// Barred is true if the instance's role lacks permission to register some procedures of the service. Drained is set too,
	// so that all routers skip the instance.
	Barred bool `cbor:"27,keyasint,omitempty"`
	// Refused is the number of procedures that this instance keeps trying to register while other instances hold them, in a
	// service with the policy single.
	Refused int `cbor:"30,keyasint,omitempty"`
	// Deferring is true if the configuration at the callee's router requires an election for the procedure, but the currently
	// active callee has yet to start it. This callee gets no call meanwhile, since that call would carry no election term.
	Deferring bool `cbor:"31,keyasint,omitempty"`
	// Paused is true while a handover waits for this procedure's open calls, and the active instance still serves its other
	// procedures. New calls wait as in phase Finishing.
	Paused bool `cbor:"34,keyasint,omitempty"`
	// Failing is true while the instance backs off after failures of its load or its job, or its state is refused.
	Failing bool `cbor:"50,keyasint,omitempty"`
	// KeepsState is true if the instance loads and saves state. KeepsEvents is true once it has been told to keep its events,
	// because it is the Heir of the active callee.
	KeepsState  bool `cbor:"51,keyasint,omitempty"`
	KeepsEvents bool `cbor:"52,keyasint,omitempty"`

	Tenure
}

// Tenure describes one period in which a callee is the active callee. It is zero for a standby.
type Tenure struct {
	Phase Phase  `cbor:"13,keyasint,omitempty"`
	Term  uint64 `cbor:"14,keyasint,omitempty"`
	// Scope encodes the procedures of a service for which the callee is active.
	Scope cbor.ByteString `cbor:"26,keyasint,omitempty"`
	// Cause is why the callee became active. While votes are being collected, Recovered marks a callee that was active and
	// only needs a new term.
	Cause Cause `cbor:"15,keyasint,omitempty"`
	// Successor identifies the next active callee by its stamp (its registration's sequence number). Handover is why that
	// callee takes over. Both apply in phase HandedOver.
	Successor uint64 `cbor:"16,keyasint,omitempty"`
	Handover  Cause  `cbor:"17,keyasint,omitempty"`
	// Horizon tells apart the callees that registered before and after this callee became active. It is the highest
	// registration sequence number that the election considered.
	Horizon uint64 `cbor:"18,keyasint,omitempty"`
	// Pinned is true if a switchover chose the callee. A preferred callee then replaces it only if it registered after the
	// switchover; see Horizon.
	Pinned bool `cbor:"19,keyasint,omitempty"`
	// Forced is true if a switchover chose the callee although it had registered fewer procedures than another instance. In
	// phase HandedOver after a switchover, it describes the successor instead.
	Forced bool `cbor:"29,keyasint,omitempty"`
	// Switching is true while a switchover away from the callee is in progress.
	Switching bool `cbor:"20,keyasint,omitempty"`
	// CutOff is true if the callee's router was recently isolated, or on the minority side of a network partition.
	CutOff bool `cbor:"21,keyasint,omitempty"`
	// Callbacks is true if calls from other services are still delivered while a handover holds back the callee's other
	// calls (phase Finishing, or Standing.Paused).
	Callbacks bool `cbor:"22,keyasint,omitempty"`
	// Idle is used when a configuration change moves procedures between services, so that the active callees of all those
	// services must stop. It is true if this callee only waits for the others: it has no open calls, or one of those callees
	// blocks them.
	Idle bool `cbor:"28,keyasint,omitempty"`
	// RunsOut is true if a configuration change that moves procedures between services is postponed until this active callee's
	// long-running calls end. The active callees of the other affected services should then keep serving too.
	RunsOut bool `cbor:"32,keyasint,omitempty"`
	// Obsolete is true once the procedure has lost its election during this tenure. The tenure then lasts only until the calls
	// with its term have ended, even if the election returns. It is cleared with the tenure.
	Obsolete bool `cbor:"43,keyasint,omitempty"`
	// StateProcedure is the procedure whose election the callee's state follows, if it keeps state.
	StateProcedure ProcedureKey `cbor:"55,keyasint,omitzero"`
	// Saving is true in the last step of a handover, in which the callee finishes its events and saves its state. Heir is then the
	// stamp of the planned successor, or 0.
	Saving bool   `cbor:"53,keyasint,omitempty"`
	Heir   uint64 `cbor:"54,keyasint,omitempty"`
	// FinishesEvents is true in that step until the events are handled. The callee meanwhile gets the calls of its own session.
	FinishesEvents bool `cbor:"56,keyasint,omitempty"`
	// WithoutState is true until the callee has loaded its state, and once it saves. It then gets no call, not even of its own session.
	WithoutState bool `cbor:"57,keyasint,omitempty"`
}

// Succession converts s to a succession.Instance, the input for choosing the next active callee.
func (s *Standing) Succession(stamp uint64, health int) succession.Instance {
	return succession.Instance{
		Stamp: stamp, Position: cmp.Or(s.Place, stamp), Health: succession.Health(health),
		Failing: s.Failing, Incomplete: s.Incomplete, Rank: s.Rank, FailbackDelayPassed: s.Settled,
	}
}

// SameInstance reports whether two registrations are of the same instance of the same principal. A client can choose an
// instance name whose hash, Identity, collides with another callee's, so the names are compared too.
func (s *Standing) SameInstance(other *Standing) bool {
	if s.Identity != other.Identity || s.Instance != other.Instance {
		return false
	}
	return s.Principal == other.Principal || s.Principal == "" || other.Principal == ""
}

// Encode returns s in CBOR, for Record.Detail. The zero value is encoded as the empty string.
func (s *Standing) Encode() cbor.ByteString {
	if *s == (Standing{}) {
		return ""
	}
	b, err := cbor.Marshal(*s) // a copy, so that s does not escape to the heap in the usual, empty case
	if err != nil {
		panic(err) // numbers and strings can always be encoded
	}
	return cbor.ByteString(b)
}

// DecodeStanding parses a Standing from a Record.Detail. It ignores fields of later releases.
func DecodeStanding(detail cbor.ByteString) (Standing, error) {
	var s Standing
	err := cbor.Unmarshal([]byte(detail), &s)
	return s, err
}
