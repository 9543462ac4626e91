package view

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

const (
	// LeaseAwaited is the reason of the notice that calls wait for the lease of the previous instance.
	LeaseAwaited Reason = "LeaseAwaited"
	// LeaseAwaitedSummary and LeaseAwaitedText are the Summary and the Text of that notice.
	LeaseAwaitedSummary = "waiting for a lease"
	LeaseAwaitedText    = "Calls wait until the lease of the previous instance ends."

	// maxLeaseNotices is the maximum number of notices that LeaseNotices returns. One crashed program can have the leases
	// of many procedures.
	maxLeaseNotices = 5
)

// AwaitsLease reports whether the calls of a service or procedure wait for the lease of its previous active instance.
// Routers then report the successor as active, together with its predecessor's lease. Only the term, which is 0 until the
// successor is activated, distinguishes that from an active instance with its own lease.
func AwaitsLease(invoke v1alpha1.InvocationPolicy, lease v1alpha1.LeaseState, term uint64) bool {
	return invoke.HasActiveCallee() && lease != "" && term == 0
}

// ShownRole returns the role to display for an instance or callee whose role is role. awaitsLease is the result of
// AwaitsLease for its service or procedure.
func ShownRole(role string, awaitsLease bool) string {
	if role == RoleActive && awaitsLease {
		return RoleWaiting
	}
	return role
}

// LeaseNotices returns a notice for each of the first maxLeaseNotices services and procedures whose calls wait for a lease.
// It sorts waiting.
func LeaseNotices(waiting []Subject) []Problem {
	slices.SortFunc(waiting, func(a, b Subject) int {
		// The empty URI sorts services before procedures.
		return cmp.Or(cmp.Compare(a.URI, b.URI), cmp.Compare(a.Service, b.Service), cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Match, b.Match))
	})
	var found []Problem
	for _, subject := range waiting[:min(len(waiting), maxLeaseNotices)] {
		found = append(found, Problem{Reason: LeaseAwaited, Subject: subject, Summary: LeaseAwaitedSummary, Text: LeaseAwaitedText})
	}
	if more := len(waiting) - len(found); more > 0 {
		found[len(found)-1].Text += " Not shown: " + phrase.Count(more, "similar notice") + "."
	}
	return found
}
