// Package standing defines the part of a registration that changes while it lasts: whether the callee is
// active, reachable or away. The callee's replica is its only writer. It includes what that replica has
// derived from the WampProcedure, so replicas with different documents still choose the same callee.
//
// It has only the data and its encoding. Package election moves a callee through the phases, and
// package registry derives from them which callee gets the calls (registry/active.go).
package standing

import (
	"cmp"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/internal/succession"
)

// Phase is the progress of a callee in holding a procedure that has one active callee.
type Phase uint8

// The phases, in the order in which a callee passes them. Their values are part of the protocol.
const (
	Standby    Phase = iota
	Claiming         // its replica collects the votes of the others
	Active           // it gets the calls
	Finishing        // it gets no new calls, and still holds the procedure
	HandedOver       // it waits until its successor is active
)

// Holds reports whether a callee in this phase holds the procedure.
func (p Phase) Holds() bool { return p == Active || p == Finishing }

// Cause is why the active callee changes. Except for Returned, the values are those of v1alpha1.ActiveCause.
type Cause string

// The causes.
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
)

// Standing is the state of one registration. It is zero for most.
type Standing struct {
	// Unreachable reports that the callee's host is silent.
	Unreachable bool `cbor:"1,keyasint,omitempty"`

	// Declared and Exclusive report that the procedure has failover, and failover.exclusive.
	Declared  bool `cbor:"2,keyasint,omitempty"`
	Exclusive bool `cbor:"3,keyasint,omitempty"`
	// Instance is the callee's name. Identity is a hash of name and principal; it is 0 without a name,
	// and while an older callee has the same one. In a service that selects by key, it then identifies the session.
	Instance string `cbor:"4,keyasint,omitempty"`
	Identity uint64 `cbor:"5,keyasint,omitempty"`
	// Principal is the role and the authid in Identity.
	Principal string `cbor:"40,keyasint,omitempty"`
	// Rank is higher for callees that are preferred more, and negative for a standby that keeps failing. Settled reports that
	// failbackAfter is over. It is cleared when the callee is no longer healthy or preferred, when its router is cut off, and
	// when it yields to another holder after a split.
	Rank    int  `cbor:"6,keyasint,omitempty"`
	Settled bool `cbor:"7,keyasint,omitempty"`
	// Returns reports that the callee keeps its place when it is sent away.
	Returns bool `cbor:"8,keyasint,omitempty"`

	// Left reports that the registration has ended. The record stays until the callee has finished its
	// calls, and with Away until it has returned.
	Left bool `cbor:"9,keyasint,omitempty"`
	Away bool `cbor:"10,keyasint,omitempty"`
	// Broken reports that an instance of a service has left without unregistering its procedures first. Routers of 0.5.0
	// do not set it.
	Broken bool `cbor:"33,keyasint,omitempty"`
	// Place is the stamp of the first registration of an instance that has returned. Returning is set
	// until all replicas have the new record.
	Place     uint64 `cbor:"11,keyasint,omitempty"`
	Returning bool   `cbor:"12,keyasint,omitempty"`

	// Service is the id of the service whose election decides for this registration. Drained reports that
	// spec.traffic gives the instance no calls. Both are set only while all replicas know these fields.
	Service string `cbor:"23,keyasint,omitempty"`
	Drained bool   `cbor:"24,keyasint,omitempty"`
	// Incomplete reports that another instance of the service, which is at least as healthy, has more of the procedures
	// that are listed, or else of those that the latest holder has served. Routers of 0.5.0 count all procedures.
	Incomplete bool `cbor:"25,keyasint,omitempty"`
	// Barred reports that the role of the instance may not register all procedures of the service. Drained is set too,
	// so that replicas of all releases pass it over.
	Barred bool `cbor:"27,keyasint,omitempty"`
	// Refused counts the procedures that an instance of a service with the policy single keeps asking for, and that other
	// instances have. Replicas of link protocol 6 do not set it.
	Refused int `cbor:"30,keyasint,omitempty"`
	// Deferring reports that the callee's router declares an election, which the active callee has yet to begin. The callee
	// gets no call meanwhile, since that call would have no term. Replicas of link protocol 6 do not set it.
	Deferring bool `cbor:"31,keyasint,omitempty"`
	// Paused reports that a handover lets the open calls of this procedure end, while the holder still serves others. Its
	// calls wait as in phase Finishing. Routers before 0.7.0 ignore it, and their calls are refused until it is cleared.
	Paused bool `cbor:"34,keyasint,omitempty"`
	// SupportsDemotion reports that the candidate's router understands a negative Rank. Routers before 0.13.0 do not set it.
	SupportsDemotion bool `cbor:"41,keyasint,omitempty"`

	Tenure
}

// Tenure describes one activation. It is zero for a standby.
type Tenure struct {
	Phase Phase  `cbor:"13,keyasint,omitempty"`
	Term  uint64 `cbor:"14,keyasint,omitempty"`
	// Scope has the procedures of a tenure in a service. Replicas of link protocol 6 do not set it.
	Scope cbor.ByteString `cbor:"26,keyasint,omitempty"`
	// Cause is why the activation began. In phase Claiming, Recovered marks a callee that resumes a tenure.
	Cause Cause `cbor:"15,keyasint,omitempty"`
	// Successor is the stamp of the next callee, and Handover the cause of its activation, in phase HandedOver.
	Successor uint64 `cbor:"16,keyasint,omitempty"`
	Handover  Cause  `cbor:"17,keyasint,omitempty"`
	// Horizon is the latest place that the activation took into account. Callees behind it are newcomers.
	Horizon uint64 `cbor:"18,keyasint,omitempty"`
	// Pinned reports that a switchover chose the callee. Only a newcomer replaces it by preference.
	Pinned bool `cbor:"19,keyasint,omitempty"`
	// Forced reports that the callee was incomplete at that switchover. In phase HandedOver after a switchover, it reports
	// that of the successor.
	Forced bool `cbor:"29,keyasint,omitempty"`
	// Switching reports that a switchover away from the callee is in progress.
	Switching bool `cbor:"20,keyasint,omitempty"`
	// CutOff reports that the callee's replica was recently alone or in the minority.
	CutOff bool `cbor:"21,keyasint,omitempty"`
	// Callbacks reports that calls of other services are still delivered, in phase Finishing or to a Paused record.
	Callbacks bool `cbor:"22,keyasint,omitempty"`
	// Idle reports, in phase Finishing, that a regrouping waits for other tenures to end: it has no open calls, or one of these
	// tenures blocks them. Replicas of link protocol 6 do not set it.
	Idle bool `cbor:"28,keyasint,omitempty"`
	// RunsOut reports, in phase Active, that a regrouping waits for long calls, so that the tenures to be merged with this
	// one should serve on too. Routers of 0.5.0 do not set it.
	RunsOut bool `cbor:"32,keyasint,omitempty"`
}

// Succession returns the callee with this standing as package succession sees it.
func (s *Standing) Succession(stamp uint64, health int) succession.Instance {
	return succession.Instance{
		Stamp: stamp, Place: cmp.Or(s.Place, stamp), Health: succession.Health(health),
		Incomplete: s.Incomplete, Rank: s.Rank, Settled: s.Settled,
	}
}

// SameInstance reports whether two registrations are of the same instance of the same principal. A client can choose
// its instance so that Identity is that of another callee, so the names are compared too.
func (s *Standing) SameInstance(other *Standing) bool {
	if s.Identity != other.Identity || s.Instance != other.Instance {
		return false
	}
	return s.Principal == other.Principal || s.Principal == "" || other.Principal == ""
}

// Encode returns the standing as the detail of a record, which is empty for the zero value.
func (s *Standing) Encode() cbor.ByteString {
	if *s == (Standing{}) {
		return ""
	}
	b, err := cbor.Marshal(*s) // a copy, so that the usual empty standing stays on the stack
	if err != nil {
		panic(err) // numbers and strings can always be encoded
	}
	return cbor.ByteString(b)
}

// Decode returns the standing in the detail of a record. It ignores fields of later releases.
func Decode(detail cbor.ByteString) (Standing, error) {
	var s Standing
	err := cbor.Unmarshal([]byte(detail), &s)
	return s, err
}
