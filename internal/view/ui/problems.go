package ui

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// mergeProblems merges the problem lists of the connected routers, updates the worst problem of each procedure and service,
// and notifies the pages.
func (h *hub) mergeProblems() {
	answers := map[string]*view.Problems{}
	for name, p := range h.peers {
		if p.connected && p.reportedProblems != nil {
			answers[name] = p.reportedProblems
		}
	}
	h.reportedProblems = *view.MergeProblems(answers)
	h.mergedAt = time.Now()
	notes := map[view.ProcedureKey]problemSummary{}
	serviceNotes := map[string]problemSummary{}
	for _, problem := range h.reportedProblems.Problems {
		found := h.summarize(&problem)
		for _, key := range affectedProcedures(&problem) {
			notes[key] = notes[key].orWorse(found)
		}
		if problem.Service != "" && problem.Match != v1alpha1.MatchExact && problem.Calls == nil {
			serviceNotes[problem.Service] = serviceNotes[problem.Service].orWorse(found)
		}
	}
	for _, subject := range h.reportedProblems.LatestFailed {
		if key := (view.ProcedureKey{Realm: subject.Realm, Match: subject.Match, URI: subject.URI}); subject.IsProcedure() {
			notes[key] = notes[key].orWorse(latestFailed)
		}
	}
	if !maps.Equal(serviceNotes, h.serviceProblems) {
		for key, state := range h.registered {
			if serviceNotes[state.Service] != h.serviceProblems[state.Service] {
				h.procedureChanged(key)
			}
		}
	}
	h.serviceProblems = serviceNotes
	for key, before := range h.procedureProblems {
		if notes[key] != before {
			h.procedureChanged(key)
		}
	}
	for key := range notes {
		if h.procedureProblems[key] == (problemSummary{}) {
			h.procedureChanged(key)
		}
	}
	h.procedureProblems = notes
	h.servicesChanged()
}

// affectedProcedures returns the procedures on which the page shows problem. If calls that match a service's pattern have
// failed, that is the pattern and the URIs of those calls, but not the pattern's other procedures.
func affectedProcedures(problem *view.Problem) []view.ProcedureKey {
	if !problem.IsProcedure() {
		return nil
	}
	keys := []view.ProcedureKey{{Realm: problem.Realm, Match: problem.Match, URI: problem.URI}}
	if problem.Service == "" || problem.Calls == nil {
		return keys
	}
	var called []string
	switch problem.Reason {
	case view.CallsFail:
		called = problem.Calls.Failing
	case view.CallsUnserved:
		called = problem.Calls.Missing
	}
	for _, uri := range called {
		keys = append(keys, view.ProcedureKey{Realm: problem.Realm, Match: v1alpha1.MatchExact, URI: uri})
	}
	return keys
}

// problemSummary is the most severe problem of a procedure or service.
type problemSummary struct {
	summary  string
	severity severity
	// last is the time of the latest failure if summary is in the past tense, and otherwise zero.
	last time.Time
}

// latestFailed is the state of a service or procedure in view.Problems.LatestFailed.
var latestFailed = problemSummary{summary: "latest calls failed", severity: degraded}

// summarize returns the summary of a problem as of the last merge.
func (h *hub) summarize(p *view.Problem) problemSummary {
	if past := p.PastSummary(h.mergedAt); past != "" {
		return problemSummary{summary: past, severity: degraded, last: p.Last}
	}
	return problemSummary{summary: p.Summary, severity: severityOf(p.Reason)}
}

// orWorse returns other if it says more about the present state of calls than s, and otherwise s.
func (s problemSummary) orWorse(other problemSummary) problemSummary {
	if other.rank() > s.rank() {
		return other
	}
	return s
}

func (s problemSummary) rank() int {
	switch {
	case s.severity == failing:
		return 4
	case s == latestFailed:
		return 3
	case !s.last.IsZero():
		return 2
	case s.severity != "":
		return 1
	}
	return 0
}

// severity is the level at which the page displays a problem. It is empty if there is no problem.
type severity string

const (
	// failing means that calls fail, or that the cluster's state cannot be read.
	failing severity = "error"
	// degraded means that calls are served, and something needs attention.
	degraded severity = "warning"
	// atRisk marks a risk that does not affect calls yet: surplus routers, or a dependency on a single router.
	atRisk severity = "risk"
	// informational marks a notice, which needs no action.
	informational severity = "notice"
)

func severityOf(reason view.Reason) severity {
	if reason.AffectsCalls() {
		return failing
	}
	return degraded
}

// problemView is a problem as sent to a browser, with its severity and the commands that may help.
type problemView struct {
	Problem
	Severity severity  `json:"severity"`
	Commands []command `json:"commands,omitempty"`
	// Calls is true if the page's list of failed calls shows details of this problem.
	Calls bool `json:"calls,omitempty"`
}

// routerStates maps the name of each connected router to its last reported state.
func (h *hub) routerStates() map[string]*v1alpha1.RouterReplicaState {
	states := map[string]*v1alpha1.RouterReplicaState{}
	for name, p := range h.peers {
		if p.connected && !p.isSilent() {
			states[name] = p.report.Router
		}
	}
	return states
}

// problems returns all problems in display order. An unreadable cluster and unreachable routers come first, since they often
// cause the other problems. The rest is sorted by severity, and within a severity routers come before procedures.
func (h *hub) problems() []problemView {
	first := []problemView{}
	var out []problemView
	if h.sourceError != "" {
		first = append(first, problemView{Title: "The cluster cannot be read", Text: h.sourceError, Severity: failing})
	}
	if h.cluster != nil {
		for _, problem := range h.cluster.Problems {
			out = append(out, problemView{Problem: problem, Severity: degraded})
		}
	}
	states := h.routerStates()
	for _, p := range h.sortedRouters() {
		switch {
		case slices.Contains(h.assessment.silent, p.Name):
			first = append(first, problemView{
				Title: p.Name + " does not answer", Text: "Its process may be frozen, or its host cut off.", Since: p.problemPoll.askedAt,
				Severity: degraded, Commands: h.command("Look at its pod", "describe", p.Name),
			})
		case states[p.Name] != nil:
			if slices.Contains(h.assessment.unread, p.Name) {
				text := strings.TrimRight(p.problemPoll.failure, ".") + "."
				first = append(first, problemView{Title: "The problems at " + p.Name + " cannot be read", Text: text, Severity: degraded})
			}
			for _, problem := range view.EvaluateRouter(p.Name, p.links, states) {
				out = append(out, newProblemView(&problem))
			}
		case !p.connected && p.State == "" && p.streamError != "":
			first = append(first, problemView{
				Title: p.Name + " is out of reach", Text: strings.TrimRight(p.streamError, ".") + ".", Since: p.lostAt,
				Severity: degraded, Commands: h.command("Look at its pod", "describe", p.Name),
			})
		}
	}
	for _, problem := range h.reportedProblems.Problems {
		shown := h.summarize(&problem)
		problem.Summary = shown.summary
		card := newProblemView(&problem)
		card.Severity = shown.severity
		card.Commands = h.commandsForProblem(&problem)
		out = append(out, card)
	}
	if h.reportedProblems.Omitted > 0 {
		more := Problem{Title: phrase.Count(h.reportedProblems.Omitted, "more problem"), Text: "The metric wamp_router_problem has all of them."}
		out = append(out, problemView{Problem: more, Severity: degraded})
	}
	slices.SortStableFunc(out, func(a, b problemView) int { return cmp.Compare(a.Severity, b.Severity) }) // alphabetical order puts "error" before "warning"
	return append(first, out...)
}

// risks returns warnings about surplus routers, and about services and clients that depend on a single router.
func (h *hub) risks() []problemView {
	live := slices.SortedFunc(maps.Values(h.liveServices()), func(a, b v1alpha1.RouterServiceState) int { return cmp.Compare(a.Service, b.Service) })
	out := []problemView{}
	for _, problem := range view.ExtraRouterRisks(h.routerStates()) {
		card := newProblemView(&problem)
		card.Severity = atRisk
		out = append(out, card)
	}
	for _, problem := range view.NewProblems(view.ShownRisks(view.SingleRouterRisks(live, h.routerStates()))).Problems {
		card := newProblemView(&problem)
		card.Severity = atRisk
		if problem.Service == "" {
			card.Commands = h.rebalance()
		}
		out = append(out, card)
	}
	return out
}

func newProblemView(p *view.Problem) problemView {
	out := problemView{Title: p.Title(), Text: p.Text, Since: p.Since, Last: p.Last, Service: p.Service, Severity: severityOf(p.Reason)}
	out.Calls = p.Reason == view.CallsFail || p.Reason == view.CallsUnserved || p.Reason == view.CallsDenied
	// A service's URI pattern is not a registered procedure, so link its problem only to the service.
	if p.IsProcedure() && (p.Service == "" || p.Match == v1alpha1.MatchExact) {
		out.Procedure = &view.ProcedureKey{Realm: p.Realm, Match: p.Match, URI: p.URI}
	}
	return out
}
