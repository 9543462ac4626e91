package view

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ProcedureKey identifies a procedure within a cluster. The web UI's script uses its JSON form.
type ProcedureKey struct {
	Realm string               `json:"realm"`
	Match v1alpha1.MatchPolicy `json:"match"`
	URI   string               `json:"uri"`
}

// ProcedureKeyOf returns the key of a declared procedure.
func ProcedureKeyOf(p *v1alpha1.WampProcedure) ProcedureKey {
	match := p.Spec.Match
	if match == "" {
		match = v1alpha1.MatchExact
	}
	return ProcedureKey{Realm: p.Spec.Realm, URI: p.Spec.URI, Match: match}
}

// Procedure is the state of one procedure, merged from the reports of all routers.
type Procedure struct {
	Registration uint64
	Invoke       v1alpha1.InvocationPolicy
	// Callees is sorted in the order of registration.
	Callees []v1alpha1.RouterCalleeState
	// ActiveStamp identifies the active callee by the sequence number of its registration (its Stamp). Term grows with each
	// change of the active callee, and ActiveChanges lists the recent changes. See v1alpha1.RouterProcedureState.
	ActiveStamp, Term uint64
	ActiveChanges     []v1alpha1.RouterActiveChange
	// Lease is the state of the active callee's lease, which permits it to run the background job.
	Lease v1alpha1.LeaseState
}

// Active returns the callee that gets the calls, where the policy chooses one: single, first and last. It
// returns nil for other policies, and without a callee.
func (p Procedure) Active() *v1alpha1.RouterCalleeState {
	if len(p.Callees) == 0 || p.Invoke == v1alpha1.InvokeRoundRobin || p.Invoke == v1alpha1.InvokeRandom {
		return nil
	}
	callees := slices.Clone(p.Callees)
	if at := slices.IndexFunc(callees, func(c v1alpha1.RouterCalleeState) bool { return c.Stamp == p.ActiveStamp }); at >= 0 && p.ActiveStamp != 0 {
		return &callees[at]
	}
	if p.Invoke == v1alpha1.InvokeLast {
		slices.Reverse(callees)
	}
	// Fall back to the first callee if none is healthy. Just after losing a callee, routers may report all others as
	// ejected.
	return &callees[max(0, slices.IndexFunc(callees, func(c v1alpha1.RouterCalleeState) bool { return IsHealthy(&c) }))]
}

// AwaitsLease reports whether the calls wait for the lease of the previous active callee.
func (p Procedure) AwaitsLease() bool { return AwaitsLease(p.Invoke, p.Lease, p.Term) }

// Ejected returns how many callees the routers skip because they have failed several calls in a row.
func (p Procedure) Ejected() (n int) {
	for i := range p.Callees {
		if p.Callees[i].EjectedUntil != 0 {
			n++
		}
	}
	return n
}

// Unreachable returns how many callees are unreachable.
func (p Procedure) Unreachable() (n int) {
	for i := range p.Callees {
		if p.Callees[i].Unreachable {
			n++
		}
	}
	return n
}
