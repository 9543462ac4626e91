package view

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

// CalleeMissing is the reason of the notice that a service or procedure with "standbys: 0" has no callee.
const CalleeMissing Reason = "CalleeMissing"

// maxMissingCalleeNotices is the maximum number of notices that MissingCalleeNotices returns. More would crowd the other notices out of
// the status.
const maxMissingCalleeNotices = 5

// MissingCallee is a service or procedure with "standbys: 0" that has no callee, and whose spec.hold is too short for calls
// to wait until an autoscaler starts one. So its callee has probably died. It is displayed but does not fail `status
// --check`, because some workloads that scale to zero have the same settings.
type MissingCallee struct {
	Subject
	Invoke v1alpha1.InvocationPolicy `json:"invoke"`
}

// ProcedureLacksOnlyCallee reports whether a WampProcedure that belongs to no WampService has "standbys: 0" and no callee,
// although neither scalesToZero nor a long spec.hold suggests that it is autoscaled. See MissingCallee.
func ProcedureLacksOnlyCallee(spec *v1alpha1.WampProcedureSpec, state *v1alpha1.RouterProcedureState) bool {
	return len(state.Callees) == 0 && expectsOneCallee(spec)
}

// ServiceLacksOnlyInstance reports whether a WampService has "standbys: 0" and no instance, although neither scalesToZero
// nor a long hold time for calls suggests that it is autoscaled. See MissingCallee.
func ServiceLacksOnlyInstance(service *v1alpha1.WampService, state *v1alpha1.RouterServiceState) bool {
	spec := service.Spec.ProcedureSpec()
	startsCold := func(entry v1alpha1.ServiceProcedure) bool {
		return entry.Hold != nil && entry.Hold.Duration > v1alpha1.DefaultServiceHold
	}
	return len(state.Instances) == 0 && expectsOneCallee(&spec) && !slices.ContainsFunc(service.Spec.Procedures, startsCold)
}

func expectsOneCallee(spec *v1alpha1.WampProcedureSpec) bool {
	return !spec.ScalesToZero && hasHoldAndZeroStandbys(spec) && spec.Hold.Duration <= v1alpha1.DefaultServiceHold
}

// hasHoldAndZeroStandbys reports whether spec.standbys is 0 and spec.hold is positive. The default hold of a WampProcedure does
// not count, since it is no sign of an autoscaler.
func hasHoldAndZeroStandbys(spec *v1alpha1.WampProcedureSpec) bool {
	return WantedCallees(spec) == 1 && spec.Hold != nil && spec.Hold.Duration > 0
}

// MergeMissingCallees sorts the routers' reports of services and procedures without a callee, and removes duplicates. It
// returns at most MaxProblems entries.
func MergeMissingCallees(parts []MissingCallee) []MissingCallee {
	all := slices.SortedStableFunc(slices.Values(parts), func(a, b MissingCallee) int {
		return cmp.Or(cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Service, b.Service), cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
	})
	all = slices.CompactFunc(all, func(a, b MissingCallee) bool { return a.Subject == b.Subject })
	return all[:min(len(all), MaxProblems)]
}

// MissingCalleeNotices returns a "no callee" notice for each of the first maxMissingCalleeNotices entries. all must come from
// MergeMissingCallees.
func MissingCalleeNotices(all []MissingCallee) []Problem {
	var found []Problem
	for _, v := range all[:min(len(all), maxMissingCalleeNotices)] {
		found = append(found, Problem{
			Reason: CalleeMissing, Subject: v.Subject, Summary: "no callee",
			Text: "No callee is registered. Start one, or set scalesToZero if an autoscaler starts the callees.",
		})
	}
	if more := len(all) - len(found); more > 0 {
		found[len(found)-1].Text += " Not shown: " + phrase.Count(more, "similar notice") + "."
	}
	return found
}
