package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// EvaluateProcedure returns the problems with the callees of a declared procedure that belongs to no service.
func EvaluateProcedure(spec *v1alpha1.WampProcedureSpec, state *v1alpha1.RouterProcedureState) []Problem {
	subject := Subject{Realm: spec.Realm, URI: spec.URI, Match: spec.Match}
	found := calleeProblems(subject, spec, JudgeProcedure(spec, state.Invoke, state.Callees))
	if len(state.Callees) > 0 && state.Invoke != spec.Invoke {
		found = append(found, Problem{
			Reason: PolicyDiffers, Subject: subject, Summary: "declared with policy " + string(spec.Invoke),
			Text: fmt.Sprintf("The callees registered with invoke: %s. Declare enforcement: Override to apply invoke: %s to them.", state.Invoke, spec.Invoke),
		})
	}
	return found
}

// EvaluateService returns the problems of a service as a whole. If the service has no instances, state must point to the
// zero value.
func EvaluateService(service *v1alpha1.WampService, state *v1alpha1.RouterServiceState) []Problem {
	subject := Subject{Realm: service.Spec.Realm, Service: service.ID()}
	spec := service.Spec.ProcedureSpec()
	health := JudgeService(&spec, state)
	if health.Unavailable == NoActiveInstance {
		return []Problem{{
			Reason: NoUsableCallee, Subject: subject, Summary: "no usable callee",
			Text: strings.Join(append([]string{"No instance is active."}, state.Limitations...), " "),
		}}
	}
	found := calleeProblems(subject, &spec, health)
	if state.MissingCount > 0 && len(state.Instances) > 0 {
		found = append(found, Problem{
			Reason: ProceduresMissing, Subject: subject, Summary: "procedures are not served",
			Text: fmt.Sprintf("No instance that gets calls has registered %d of its procedures: %s.", state.MissingCount, abbreviateList(state.Missing)),
		})
	}
	if len(state.Limitations) > 0 {
		found = append(found, Problem{
			Reason: GuaranteeLimited, Subject: subject, Summary: "a guarantee does not hold",
			Text: strings.Join(state.Limitations, " "),
		})
	}
	return found
}

// calleeProblems returns a problem if a procedure's callees, or a service's instances, are missing, failing or too few.
func calleeProblems(subject Subject, spec *v1alpha1.WampProcedureSpec, health Health) []Problem {
	wanted := health.Wanted
	roster := health.Callees
	// Some manifests of autoscaled callees omit scalesToZero. They set "standbys: 0", and let calls wait for a callee
	// with spec.hold. Having no callee must not be reported as a problem for them; see MissingCallee.
	if health.Unavailable == ScaledToZero || health.Unavailable == NoCallee && hasHoldAndZeroStandbys(spec) {
		return nil
	}
	if health.Unavailable == NoCallee {
		return []Problem{{Reason: NoCallee, Subject: subject, Summary: "no callee", Text: "No callee is registered. Start one, or find out why it does not register."}}
	}
	why := ""
	others := slices.Concat(
		describe(roster.Unreachable, " is unreachable"), describe(roster.Ejected, " is ejected after failed calls"), describe(roster.Drained, " is drained"),
	)
	if len(others) > 0 {
		why = ": " + abbreviateList(others)
	}
	fit := len(roster.Complete)
	problem := Problem{Subject: subject}
	switch {
	case roster.Healthy() == 0:
		problem.Reason = NoUsableCallee
		problem.Summary = "no usable callee"
		problem.Text = fmt.Sprintf("No callee is fit to get calls%s.", why)
		if len(roster.Ejected) > 0 {
			problem.Text += " Calls go to ejected callees while there is no other."
		}
	case len(roster.Unreachable)+len(roster.Ejected) > 0:
		problem.Reason = CalleesFailing
		problem.Summary = "callees are failing"
		problem.Text = fmt.Sprintf("%d of %d callees can get calls%s. Check their logs and their nodes.", roster.Healthy(), roster.Len(), why)
		if len(spec.OutlierDetection.CountedErrors()) > 0 && 2*len(roster.Ejected) > roster.Len() {
			problem.Text += " Ejections for listed errors are ignored while more than half of the callees are ejected."
		}
	case health.LacksStandby && spec.HTTP == nil:
		problem.Reason = StandbyMissing
		problem.Summary = "too few standbys"
		if fit <= 1 {
			problem.Summary = "no standby"
		}
		// A load-balanced procedure has workers, not standbys. Keep "no standby" in the summary anyway, because users'
		// scripts look for that text.
		if fit == 1 && !spec.Invoke.HasActiveCallee() {
			problem.Summary += " (only one worker)"
		}
		problem.Text = fmt.Sprintf("%d of the %d wanted callees can get calls%s. Start %d more, or lower spec.standbys.", fit, wanted, why, wanted-fit)
		if len(roster.Incomplete) > 0 {
			problem.Text = fmt.Sprintf("%d of the %d wanted instances can serve all procedures%s. Not all procedures are registered by %s. "+
				"Finish the rollout, or mark those procedures as optional.", fit, wanted, why, abbreviateList(describe(roster.Incomplete, "")))
		}
	default:
		return nil
	}
	return []Problem{problem}
}

// describe returns each callee's name followed by predicate, such as " is drained".
func describe(callees []v1alpha1.RouterCalleeState, predicate string) []string {
	texts := make([]string, len(callees))
	for i := range callees {
		texts[i] = callees[i].Name() + predicate
	}
	return texts
}
