package render

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Status is the output of the "status" command for one cluster.
type Status struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// Ready is true if the WampCluster's Ready condition is True for its current generation. Without Kubernetes, it is
	// derived from the routers' reports.
	Ready bool `json:"ready"`
	// Verdict is whether the routers serve, going by their own reports.
	Verdict view.Verdict `json:"verdict"`
	// NeedsAttention is true if the cluster has a problem that makes "status --check" fail.
	NeedsAttention bool `json:"needsAttention"`
	// OperatorSeen is set only if no operator is active in the namespace. It is the time at which an operator was last
	// active; Ready and Conditions have not been updated since.
	OperatorSeen *time.Time `json:"operatorSeen,omitempty"`
	Replicas     int32      `json:"replicas"`
	// Conditions holds the conditions that indicate a problem, in the order in which a user should fix them.
	Conditions []Condition `json:"conditions,omitempty"`
	// Findings describes problems that the command found itself, apart from the conditions, such as a router that did not
	// respond.
	Findings []string `json:"findings,omitempty"`
	// Problems lists the problems of procedures and services, the most severe first. MoreProblems is the number of problems
	// omitted from the list.
	Problems     []view.Problem `json:"problems,omitempty"`
	MoreProblems int            `json:"moreProblems,omitempty"`
	// Notices lists observations that do not set NeedsAttention, such as overloads, calls of mistyped URIs and failed
	// log-ins.
	Notices []view.Problem `json:"notices,omitempty"`
	// Risks warns of surplus routers, and of services and clients that depend on a single router. Risks do not set
	// NeedsAttention.
	Risks   []view.Problem `json:"risks,omitempty"`
	Routers []Router       `json:"routers,omitempty"`
	// CalleeLists says whether the ready routers agree on the registered callees: "same", "differ", or "unknown" if no ready
	// router responded.
	CalleeLists string `json:"lists"`
	Realms      Count  `json:"realms"`
	Procedures  Count  `json:"procedures"`
	// Services are the declared WampServices.
	Services []Service `json:"services,omitempty"`
	// Registered is the number of procedures with callees. Undeclared is the number of those that no WampProcedure or
	// WampService declares.
	Registered int `json:"registered"`
	Undeclared int `json:"undeclared"`

	standalone bool
	message    string
	now        time.Time
}

// Count holds the number of resources of one kind, and the names of those that are not Ready.
type Count struct {
	Total int `json:"total"`
	// NotReady lists the resources that are not Ready, as namespace/name, sorted.
	NotReady []string `json:"notReady,omitempty"`
}

// NewStatus summarizes the cluster's resources and the routers' reports.
func NewStatus(c *routers.Cluster, now time.Time) *Status {
	object := &c.Object
	s := &Status{
		Namespace: object.Namespace, Name: object.Name, Replicas: 3, now: now,
		Ready:      isReady(object.Status.Conditions, object.Generation),
		Conditions: unhealthyConditions(object.Status.Conditions), Routers: newRouters(c), CalleeLists: compareCalleeLists(c),
	}
	if object.Spec.Replicas != nil {
		s.Replicas = *object.Spec.Replicas
	}
	for _, condition := range object.Status.Conditions {
		if condition.Type == "Ready" && s.Ready {
			s.message = condition.Message
		}
	}
	if !c.OperatorLastSeen.IsZero() {
		s.OperatorSeen = &c.OperatorLastSeen
	}
	s.Verdict = c.Verdict()
	s.Findings = stalenessWarnings(c, s.Replicas, now)
	s.Findings = append(s.Findings, findings(c, s.Routers, now)...)
	refused, refusedElsewhere := refusedServices(c)
	s.Findings = append(s.Findings, refused...)
	if c.IncompleteReason != "" {
		s.Findings = append(s.Findings, c.IncompleteReason+".")
	}
	reported := view.MergeProblems(c.Problems)
	s.Problems = reported.Problems
	s.MoreProblems = reported.Omitted
	s.Services = newServices(c)
	if c.Standalone() {
		s.evaluateStandalone(c)
	} else {
		s.countReady(c)
	}
	var ejected, unreachable []string
	for _, p := range NewProcedures(c, Filter{}).Items {
		// The routers report the problems of declared procedures themselves, so s.Problems already covers them.
		alreadyReported := p.Declared != "" && len(c.Problems) > 0
		if p.Ejected > 0 && !alreadyReported {
			ejected = append(ejected, fmt.Sprintf("%s (%d of %d)", sanitize(p.URI), p.Ejected, p.Callees))
		}
		if p.Unreachable > 0 && !alreadyReported {
			unreachable = append(unreachable, fmt.Sprintf("%s (%d of %d)", sanitize(p.URI), p.Unreachable, p.Callees))
		}
		if p.Callees > 0 {
			s.Registered++
			if p.Declared == "" {
				s.Undeclared++
			}
		}
	}
	if len(unreachable) > 0 {
		s.Findings = append(s.Findings, fmt.Sprintf("Callees or their hosts do not respond: %s. See %s callees.", phrase.AtMost(unreachable, 4), program(c)))
	}
	if len(ejected) > 0 {
		s.Findings = append(s.Findings, fmt.Sprintf("Callees get no calls for a while because they failed several in a row: %s. "+
			"See %s callees.", phrase.AtMost(ejected, 4), program(c)))
	}
	if !c.ListsUndeclared {
		s.countUndeclared(c)
	}
	s.Notices = append(view.OverloadNotices(reported.Overloads), view.Notices(view.MergeEndedCalls(c.EndedCalls), now)...)
	// List the timed-out or canceled calls that still use up a callee's concurrency limit before the overloads, which they
	// may explain.
	s.Notices = append(view.AbandonedCallNotices(reported.AbandonedCalls), s.Notices...)
	s.Notices = append(s.Notices, view.JobProgressNotices(reported.Jobs, now)...)
	s.Notices = append(view.LinkNotices(reported.Links, now), s.Notices...)
	s.Notices = append(view.MissingCalleeNotices(reported.MissingCallees), s.Notices...)
	s.Notices = slices.Concat(leaseNotices(c, s.Services), reported.Notices, s.Notices)
	s.Notices = append(s.Notices, view.RetainedNotices(reported.RetainedLosses)...)
	s.Notices = append(s.Notices, refusedElsewhere...)
	s.Risks = risks(c)
	s.NeedsAttention = s.needsAttention(c)
	return s
}

// countUndeclared adds to s.Registered and s.Undeclared the undeclared procedures, for which the routers sent only a count.
func (s *Status) countUndeclared(c *routers.Cluster) {
	undeclared := 0
	for name, totals := range c.Totals {
		if state := c.States[name]; state != nil && (state.Router.Ready || s.CalleeLists == "unknown") {
			undeclared = max(undeclared, totals.Undeclared)
		}
	}
	s.Registered += undeclared
	s.Undeclared += undeclared
}

func (s *Status) needsAttention(c *routers.Cluster) bool {
	// Ignore the finding made from c.IncompleteReason: it is about the user's permissions, not the cluster's health.
	finding := slices.ContainsFunc(s.Findings, func(text string) bool { return text != c.IncompleteReason+"." })
	return !s.Ready || finding || len(s.Conditions) > 0 || len(s.Problems) > 0 || len(s.Realms.NotReady) > 0 || len(s.Procedures.NotReady) > 0
}

func risks(c *routers.Cluster) []view.Problem {
	states := c.RouterStates()
	live := view.MergeAllServices(c.States)
	var services []v1alpha1.RouterServiceState
	for _, id := range slices.Sorted(maps.Keys(live)) {
		services = append(services, v1alpha1.RouterServiceState{Service: id, Realm: live[id].Realm, Instances: live[id].Instances, Omitted: live[id].Omitted})
	}
	return append(view.ExtraRouterRisks(states), view.SingleRouterRisks(services, states)...)
}

func (s *Status) countReady(c *routers.Cluster) {
	for i := range c.Realms {
		r := &c.Realms[i]
		s.Realms.add(r.Namespace+"/"+r.Name, r.Status.Conditions, r.Generation)
	}
	for i := range c.Procedures {
		p := &c.Procedures[i]
		s.Procedures.add(p.Namespace+"/"+p.Name, p.Status.Conditions, p.Generation)
	}
}

// evaluateStandalone derives s.Ready and findings from the routers' reports. Without Kubernetes, there are no conditions to
// take them from.
func (s *Status) evaluateStandalone(c *routers.Cluster) {
	s.standalone = true
	s.Realms.Total = len(c.Realms)
	s.Procedures.Total = len(c.Procedures)
	ready := 0
	hashes := map[string]bool{}
	for _, state := range c.States {
		hashes[state.Router.Documents.Hash] = true
		if state.Router.Ready && len(state.Router.Members) == int(s.Replicas) {
			ready++
		}
	}
	for _, p := range c.StandaloneProblems() {
		s.Findings = append(s.Findings, p.Title()+": "+p.Text)
	}
	s.Ready = ready == len(c.Addresses) && len(hashes) == 1 && (c.CalleeListsAgree() || c.ListsKeepChanging)
	s.message = fmt.Sprintf("%d of %s responded.", len(c.States), phrase.Count(s.Replicas, "router"))
}

// stalenessWarnings returns a sentence for each reason why the WampCluster's conditions are stale or the routers' state is
// unknown.
func stalenessWarnings(c *routers.Cluster, replicas int32, now time.Time) []string {
	var out []string
	if !c.OperatorLastSeen.IsZero() {
		out = append(out, noOperatorWarning(c, replicas, now))
	}
	if c.Object.Status.ObservedGeneration < c.Object.Generation {
		out = append(out, "The operator has not processed the latest change of the WampCluster yet, so the conditions are outdated: "+
			"check with kubectl wamp version that it is running.")
	}
	if c.QueryError != "" {
		out = append(out, "The state of the routers is not known: "+c.QueryError+".")
	}
	return out
}

// noOperatorWarning returns the warning for a namespace without an active operator. It states the age of the conditions and
// the number of ready routers.
func noOperatorWarning(c *routers.Cluster, replicas int32, now time.Time) string {
	text := fmt.Sprintf("No operator has been active in namespace %s for %s: the conditions are that old, and changes have no "+
		"effect. See kubectl wamp version.", c.Object.Namespace, ago(now, c.OperatorLastSeen))
	if len(c.States) > 0 {
		ready := 0
		for _, state := range c.States {
			if state.Router.Ready {
				ready++
			}
		}
		text += fmt.Sprintf(" Routers that report that they are ready: %d of %d.", ready, replicas)
	}
	return text
}

func compareCalleeLists(c *routers.Cluster) string {
	ready := 0
	for _, state := range c.States {
		if state.Router.Ready {
			ready++
		}
	}
	switch {
	case ready == 0:
		return "unknown"
	case c.CalleeListsAgree():
		return "same"
	}
	return "differ"
}

func (c *Count) add(name string, conditions []metav1.Condition, generation int64) {
	c.Total++
	if !isReady(conditions, generation) {
		c.NotReady = append(c.NotReady, name)
		slices.Sort(c.NotReady)
	}
}

// headline returns the line that says whether the cluster is Ready.
func (s *Status) headline() string {
	var silent []string
	for i := range s.Routers {
		if s.Routers[i].Error != "" {
			silent = append(silent, s.Routers[i].Pod)
		}
	}
	// The condition Ready stays True until the operator has noticed the loss of a router.
	if s.Ready && !s.standalone && s.OperatorSeen == nil && len(silent) > 0 {
		return fmt.Sprintf("WampCluster %s/%s was last reported Ready, but %s did not respond.", s.Namespace, s.Name, phrase.AtMost(silent, 4))
	}
	if s.Ready && !s.standalone && s.OperatorSeen == nil && s.Replicas > 0 && s.Verdict.Serving != view.Served {
		return fmt.Sprintf("WampCluster %s/%s was last reported Ready.", s.Namespace, s.Name)
	}
	state := "Ready"
	if !s.Ready {
		state = "not Ready"
	}
	head := fmt.Sprintf("WampCluster %s/%s is %s", s.Namespace, s.Name, state)
	if s.standalone {
		head = strings.TrimSpace("Cluster "+sanitize(s.Name)) + " is " + state
	}
	if s.OperatorSeen != nil {
		head = fmt.Sprintf("WampCluster %s/%s was %s %s ago", s.Namespace, s.Name, state, ago(s.now, *s.OperatorSeen))
	}
	if s.message != "" {
		head += ": " + s.message
	}
	return head
}

// verdictText returns the lines that state a verdict other than view.Served.
func (s *Status) verdictText() string {
	if s.Verdict.Text == "" {
		return s.Verdict.Headline + "\n"
	}
	return s.Verdict.Headline + "\n" + wrapped("  ", s.Verdict.Text)
}

// Write prints the status as text and tables.
func (s *Status) Write(w io.Writer) error {
	switch s.Verdict.Serving {
	case view.NotServed:
		fmt.Fprintln(w, s.verdictText())
		fmt.Fprintln(w, s.headline())
	case view.NotKnown:
		fmt.Fprintln(w, s.headline())
		fmt.Fprint(w, s.verdictText())
	default:
		fmt.Fprintln(w, s.headline())
	}
	for i := range s.Conditions {
		label := "\nThen: "
		if i == 0 {
			label = "\nFirst: "
		}
		fmt.Fprint(w, label+s.Conditions[i].format(s.now))
	}
	if len(s.Findings) > 0 {
		fmt.Fprintln(w, "\nFindings:")
		for _, f := range s.Findings {
			fmt.Fprint(w, wrapped("  ", f))
		}
	}
	writeProblems(w, s.now, "Problems of procedures and services:", s.Problems, s.MoreProblems)
	writeProblems(w, s.now, "Notices:", s.Notices, 0)
	writeProblems(w, s.now, "Risks:", view.ShownRisks(s.Risks), 0)
	fmt.Fprintln(w)
	if err := s.writeRouters(w); err != nil {
		return err
	}
	s.writeCounts(w)
	return writeServices(w, s.Services)
}

// shownProblems is the maximum number of problems printed under one heading, so that the router table still fits on the
// screen.
const shownProblems = 10

func writeProblems(w io.Writer, now time.Time, heading string, all []view.Problem, omitted int) {
	if len(all) == 0 {
		return
	}
	fmt.Fprintln(w, "\n"+heading)
	shown := all[:min(len(all), shownProblems)]
	for i := range shown {
		text := shown[i].Text
		if last := shown[i].Last; now.Sub(last) >= view.RecentFor && !last.IsZero() {
			text += " Last seen " + ago(now, last) + " ago."
		}
		fmt.Fprint(w, wrapped("  ", shown[i].Title()), wrapped("    ", text))
	}
	if more := len(all) - len(shown) + omitted; more > 0 {
		fmt.Fprintf(w, "  and %d more; -o json lists up to %d.\n", more, view.MaxProblems)
	}
}

func (s *Status) writeRouters(w io.Writer) error {
	if len(s.Routers) == 0 {
		fmt.Fprintf(w, "There are no router pods; spec.replicas is %d.\n\n", s.Replicas)
		return nil
	}
	var rows [][]string
	responded := 0
	for i := range s.Routers {
		rows = append(rows, s.Routers[i].row(int(s.Replicas)))
		if s.Routers[i].Responded {
			responded++
		}
	}
	head := []string{"ROUTER", "NODE", "IMAGE", "STATE", "SESSIONS", "REGISTRATIONS", "SNAPSHOT", "SEES", "LINKS", "LISTS"}
	if s.standalone {
		head = []string{"ROUTER", "ADDRESS", "VERSION", "STATE", "SESSIONS", "REGISTRATIONS", "DOCUMENTS", "SEES", "LINKS", "LISTS"}
	}
	if err := table(w, head, rows); err != nil {
		return err
	}
	fmt.Fprintln(w)
	switch s.CalleeLists {
	case "same":
		fmt.Fprintf(w, "Callee lists:  the same on all ready routers (%d of %d responded).\n", responded, s.Replicas)
	case "differ":
		fmt.Fprint(w, wrapped("Callee lists:  ", "DIFFERENT in three reads. This is normal if callees register and unregister all the time. "+
			"Otherwise check with SEES and LINKS above that the routers can connect to each other."))
	default:
		fmt.Fprintln(w, "Callee lists:  unknown, no ready router responded.")
	}
	return nil
}

func (s *Status) writeCounts(w io.Writer) {
	const none = "none declared."
	noProcedures := none
	if len(s.Services) > 0 {
		noProcedures = "declared by " + phrase.Count(len(s.Services), "WampService") + "."
	}
	for _, one := range []struct {
		name  string
		count Count
		empty string
	}{{"Realms:        ", s.Realms, none}, {"Procedures:    ", s.Procedures, noProcedures}} {
		text := fmt.Sprintf("%d declared, all Ready.", one.count.Total)
		switch n := len(one.count.NotReady); {
		case one.count.Total == 0:
			text = one.empty
		case s.standalone:
			text = fmt.Sprintf("%d declared.", one.count.Total)
		case n > 0:
			text = fmt.Sprintf("%d declared, %d not Ready: %s.", one.count.Total, n, phrase.AtMost(one.count.NotReady, 4))
		}
		fmt.Fprint(w, wrapped(one.name, text))
	}
	if s.CalleeLists == "unknown" {
		return
	}
	text := fmt.Sprintf("%s with callees", phrase.Count(s.Registered, "procedure"))
	if s.Undeclared > 0 {
		text += fmt.Sprintf(", %d of them not declared", s.Undeclared)
	}
	fmt.Fprintf(w, "Registered:    %s.\n", text)
}
