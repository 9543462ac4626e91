package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

// Reason is the kind of a problem. It is used as a Prometheus label, so the values must not change.
type Reason string

// The reasons for problems. Unless noted, they concern a procedure or service; RouterFull has no Subject.
// docs/conditions.md is generated from their comments.
const (
	// NoCallee means that no callee is registered. With `standbys: 0`, in a WampService or in a WampProcedure that states a
	// `hold`, that is at most a notice. Its alert is `WampProcedureNotServed`.
	NoCallee Reason = "NoCallee"
	// NoUsableCallee means that all callees are unreachable, ejected or drained. Its alert is `WampProcedureNotServed`.
	NoUsableCallee Reason = "NoUsableCallee"
	// ProceduresMissing means that the active instance has not registered all procedures of its WampService. Its alert is
	// `WampProcedureNotServed`.
	ProceduresMissing Reason = "ProceduresMissing"
	// CallsUnserved means that at least 5 recent calls found no callee. Its alert is `WampProcedureHasNoCallee`.
	CallsUnserved Reason = "CallsUnserved"
	// CallsFail means that more than 5 % of the recent calls, and at least five, have failed. Or a callee answers most calls of
	// one procedure with a standard WAMP error, such as `wamp.error.invalid_argument`. Its alert is `WampProcedureFails`.
	CallsFail Reason = "CallsFail"
	// CallsSlow means that more than 1 % of the recent calls took longer than `latencyTarget`. Fewer than five slow calls are
	// ignored. Its alert is `WampProcedureSlow`.
	CallsSlow Reason = "CallsSlow"
	// PolicyDiffers means that the callees registered with a policy other than the declared one. Complete the change. Its alert is
	// `WampProcedureAtRisk`. See docs/policies.md#change-a-policy.
	PolicyDiffers Reason = "PolicyDiffers"
	// CalleesFailing means that some callees get no calls because they are unreachable or ejected. Its alert is
	// `WampProcedureAtRisk`. See docs/scaling.md#callees-that-fail.
	CalleesFailing Reason = "CalleesFailing"
	// StandbyMissing means that there are fewer standbys than `standbys` requires. Its alert is `WampProcedureAtRisk`.
	StandbyMissing Reason = "StandbyMissing"
	// GuaranteeLimited means that a WampService is being served, but several instances could be active at once, or the active one
	// lacks a permission. `wamp status` names the cause. Its alert is `WampProcedureAtRisk`. See docs/failover.md#run-a-standby.
	GuaranteeLimited Reason = "GuaranteeLimited"
	// CallsDenied means that a role's calls are denied, and an edit has removed its permission within the last hour. Its alert is
	// `WampProcedureFails`.
	CallsDenied Reason = "CallsDenied"
	// CalleeCrashes means that an instance has crashed three times, less than six minutes apart, under the same name. A name with
	// a port or process id can change at each start. A blocked event loop can look like a crash. Its alert is
	// `WampServiceUnstable`. See docs/failover.md#instance-names.
	CalleeCrashes Reason = "CalleeCrashes"
	// StateFails means that a load or save of `while_active` has failed, or missed events, in the last minute. Its alert is `WampServiceUnstable`.
	StateFails Reason = "StateFails"
	// JobFails means that a job has failed three times in a row, at most a minute apart. Its alert is `WampServiceUnstable`.
	JobFails Reason = "JobFails"
	// JobLostEvents means that a job has provably missed an event in the last five minutes. Its alert is `WampJobLostEvents`.
	JobLostEvents Reason = "JobLostEvents"
	// JobBehindHistory means that the history has dropped part of a job's backlog. Its alert is `WampJobFallsBehind`. See
	// docs/events.md#size-the-history.
	JobBehindHistory Reason = "JobBehindHistory"
	// JobNotRunning means that no instance has held the lease for 8 s, although one asks for it. Its alert is
	// `WampServiceUnstable`.
	JobNotRunning Reason = "JobNotRunning"
	// CalleeFrozen means that a callee has unanswered calls, and has answered no ping for 8 s. See
	// docs/policies.md#frozen-callees.
	CalleeFrozen Reason = "CalleeFrozen"
	// CalleeRefused means that routers have refused a callee's registration, and the procedure or service has too few callees.
	// `wamp status` gives the reason. It lasts until that callee registers or leaves, and a minute at least.
	CalleeRefused Reason = "CalleeRefused"
	// AuthenticatorMissing means that a realm's authenticator is not registered. See docs/authentication.md#authenticators.
	AuthenticatorMissing Reason = "AuthenticatorMissing"
	// AuthenticatorSilent means that three log-ins in a row got no answer from the authenticator, and no router has had an answer
	// from it for 10 s.
	AuthenticatorSilent Reason = "AuthenticatorSilent"
	// RouterFull means that in the last minute a router has refused clients because of `limits.memory`, `limits.connections` or
	// its container's memory limit. Its alert is `WampRouterFull`. See docs/limits.md#size-the-routers.
	RouterFull Reason = "RouterFull"
)

// bySeverity lists the reasons for problems, the most severe first.
var bySeverity = []Reason{
	RouterFull, AuthenticatorMissing, AuthenticatorSilent, NoCallee, NoUsableCallee, ProceduresMissing,
	CalleeFrozen, CallsUnserved, CallsDenied, CallsFail, StateFails, JobLostEvents, JobFails, JobNotRunning, JobBehindHistory,
	CalleeCrashes, CallsSlow, CalleeRefused, PolicyDiffers, CalleesFailing, StandbyMissing, GuaranteeLimited,
}

// AffectsCalls reports whether requests or jobs fail because of a problem with this reason. With the others, calls are
// slow or at risk.
func (r Reason) AffectsCalls() bool {
	position := slices.Index(bySeverity, r)
	return position >= 0 && position <= slices.Index(bySeverity, JobNotRunning)
}

// IsAboutCallees reports whether a problem with this reason, such as a missing standby, is detected from the list of callees
// alone, without call statistics.
func (r Reason) IsAboutCallees() bool {
	return slices.Contains([]Reason{NoCallee, NoUsableCallee, ProceduresMissing, CalleeRefused, PolicyDiffers, CalleesFailing, StandbyMissing, GuaranteeLimited}, r)
}

// Subject identifies the procedure or service that a problem concerns. A procedure in a service sets all fields, and a whole
// service sets neither URI nor Match. If only Realm is set, the subject is that realm's log-ins and undeclared procedures.
type Subject struct {
	Realm string `json:"realm,omitempty"`
	// Service is a WampService.ID.
	Service string               `json:"service,omitempty"`
	URI     string               `json:"uri,omitempty"`
	Match   v1alpha1.MatchPolicy `json:"match,omitempty"`
}

// IsProcedure reports whether the subject is one procedure.
func (s Subject) IsProcedure() bool { return s.Match != "" }

// Problem describes a fault or a risk in a cluster, with advice for the user.
type Problem struct {
	// Reason and Subject are empty for problems that a tool derives from a router's state, as EvaluateRouter does.
	Reason Reason `json:"reason,omitempty"`
	Subject
	// Router names the affected router if Reason is RouterFull, and the callees' router if it is CalleeFrozen or CalleeRefused.
	Router string `json:"router,omitempty"`
	// Summary states the problem in a few words, without the subject: "no standby".
	Summary string `json:"summary"`
	// Cause adds a detail that depends on Reason: the limit for RouterFull, the role and URI for CallsDenied, the names of
	// frozen or silent callees or of a failing authenticator, or the error URI of rejected calls.
	Cause string `json:"cause,omitempty"`
	// Text explains the problem and its remedy in full sentences.
	Text string `json:"text"`
	// Since is when the problem began, or zero if that is unknown.
	Since time.Time `json:"since,omitzero"`
	// Last is the time of the latest failure, for a problem that consists of failures.
	Last time.Time `json:"last,omitzero"`
	// Calls holds the call counts if Reason is CallsUnserved, CallsFail or CallsSlow. It is nil if the problem is that one
	// callee rejects most of its calls with standard WAMP errors.
	Calls *CallCounts `json:"calls,omitempty"`

	// coincidence is true for a risk that clients often cause by choosing their routers at random.
	coincidence bool
}

// Title returns a one-line heading that names the affected service, procedure or realm, followed by p.Summary.
func (p *Problem) Title() string {
	switch {
	case p.Service != "" && p.Match == v1alpha1.MatchPrefix:
		return fmt.Sprintf("Service %s in %s (%s*): %s", p.Service, p.Realm, p.URI, p.Summary)
	case p.IsProcedure():
		return fmt.Sprintf("%s in %s: %s", cmp.Or(p.URI, "(all URIs)"), p.Realm, p.Summary)
	case p.Service != "":
		return fmt.Sprintf("Service %s in %s: %s", p.Service, p.Realm, p.Summary)
	case p.Realm != "":
		return fmt.Sprintf("Realm %s: %s", p.Realm, p.Summary)
	}
	return p.Summary
}

// RecentFor is how long after its latest failure a problem or notice counts as going on.
const RecentFor = 10 * time.Second

// pastSummaries holds the summaries of the problems that outlast their failures, in the past tense.
var pastSummaries = map[Reason]string{CallsFail: "calls failed", CallsUnserved: "calls found no callee"}

// PastSummary returns the summary in the past tense if the problem consists of failed calls, and none has failed for RecentFor.
// Otherwise it returns "". Such a problem stays until a call shows the recovery.
func (p *Problem) PastSummary(now time.Time) string {
	if p.Last.IsZero() || now.Sub(p.Last) < RecentFor {
		return ""
	}
	return pastSummaries[p.Reason]
}

// MaxProblems is the maximum number of problems in one response of GET /v1/problems.
const MaxProblems = 200

// Problems is the response of GET /v1/problems.
type Problems struct {
	// Problems are sorted, the most severe first.
	Problems []Problem `json:"problems"`
	// Unevaluated is true if the router has not looked for problems, because it does not serve.
	Unevaluated bool `json:"unevaluated,omitempty"`
	// LatestFailed lists the services and procedures whose latest calls have all just failed, or those of one of their URIs.
	// That shows an outage before the failures are enough for a problem.
	LatestFailed []Subject `json:"latestFailed,omitempty"`
	// Omitted is the number of less severe problems beyond MaxProblems.
	Omitted int `json:"omitted,omitempty"`
	// Notices lists refused callees that are not missed. Any client can cause these, so they do not fail `status --check`.
	Notices []Problem `json:"notices,omitempty"`
	// ResponsiveAuthenticators holds the sorted names of the authenticators that have answered the router within
	// RecentAnswerWindow.
	ResponsiveAuthenticators []string `json:"answering,omitempty"`
	// Overloads lists the procedures whose callees are at their concurrency limit. It is separate from Problems, because any
	// entry there fails `status --check` in every release.
	Overloads []Overload `json:"overloads,omitempty"`
	// AbandonedCalls lists the timed-out or canceled calls that still count towards a callee's concurrency limit. It is
	// separate from Problems so that it does not fail `status --check`.
	AbandonedCalls []AbandonedCalls `json:"keptPlaces,omitempty"`
	// MissingCallees lists the services and procedures with "standbys: 0" that have no callee. It is separate from Problems so
	// that it does not fail `status --check`.
	MissingCallees []MissingCallee `json:"vacancies,omitempty"`
	// Jobs holds the progress of the background jobs that consume events.
	Jobs []JobProgress `json:"readings,omitempty"`
	// Links are the links between routers that have recently broken, or are slow.
	Links []UnhealthyLink `json:"links,omitempty"`
	// RetainedLosses lists the realms in which retained events were dropped within the last RetainedLossShownFor.
	RetainedLosses []RetainedLoss `json:"retainedLosses,omitempty"`
}

// NewProblems sorts problems and returns the most severe ones.
func NewProblems(all []Problem) *Problems {
	sorted := slices.SortedStableFunc(slices.Values(all), func(a, b Problem) int {
		return cmp.Or(
			slices.Index(bySeverity, a.Reason)-slices.Index(bySeverity, b.Reason),
			strings.Compare(a.Realm, b.Realm), strings.Compare(a.Service, b.Service),
			strings.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match),
		)
	})
	listed := min(len(sorted), MaxProblems)
	return &Problems{Problems: append([]Problem{}, sorted[:listed]...), Omitted: len(sorted) - listed}
}

// MergeProblems combines the problems of all routers. answers maps each router's name to its response. A problem that
// several routers report is listed once, with the sum of their calls. AuthenticatorSilent is dropped if the authenticator
// answers any router.
func MergeProblems(answers map[string]*Problems) *Problems {
	type identity struct {
		reason  Reason
		subject Subject
		router  string
	}
	var all, notices []Problem
	position := map[identity]int{}
	omitted := 0
	var overloads []Overload
	var kept []AbandonedCalls
	var vacancies []MissingCallee
	var answering []string
	var readings []JobProgress
	var links []UnhealthyLink
	var losses []RetainedLoss
	for _, answer := range answers {
		answering = append(answering, answer.ResponsiveAuthenticators...)
		readings = append(readings, answer.Jobs...)
		losses = append(losses, answer.RetainedLosses...)
	}
	for _, router := range slices.Sorted(maps.Keys(answers)) {
		omitted = max(omitted, answers[router].Omitted)
		overloads = append(overloads, answers[router].Overloads...)
		notices = append(notices, answers[router].Notices...)
		links = append(links, answers[router].Links...)
		kept = append(kept, answers[router].AbandonedCalls...)
		vacancies = append(vacancies, answers[router].MissingCallees...)
		for _, p := range answers[router].Problems {
			id := identity{p.Reason, p.Subject, p.Router}
			at, seen := position[id]
			switch {
			case p.Reason == AuthenticatorSilent && slices.Contains(answering, p.Cause):
			case !seen:
				position[id] = len(all)
				all = append(all, p)
			case p.Calls != nil && all[at].Calls != nil:
				all[at] = callProblem(p.Reason, p.Subject, all[at].Calls.plus(p.Calls))
			case p.Last.After(all[at].Last):
				all[at] = p
			}
		}
	}
	list := NewProblems(all)
	list.Omitted += omitted
	for _, answer := range answers {
		list.LatestFailed = append(list.LatestFailed, answer.LatestFailed...)
	}
	list.Notices = firstNotices(NewProblems(notices).Problems)
	list.Overloads = MergeOverloads(overloads)
	list.AbandonedCalls = MergeAbandonedCalls(kept)
	list.MissingCallees = MergeMissingCallees(vacancies)
	list.Jobs = MergeJobProgress(readings)
	list.Links = MergeLinks(links)
	list.RetainedLosses = MergeRetainedLosses(losses)
	return list
}

// abbreviateList joins up to three names with commas, and appends "and N more" for the rest.
func abbreviateList(names []string) string {
	return phrase.AtMost(names, 3)
}
