package incidents

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// maxClauses limits the clauses in an incident's summary about services and procedures, and separately those about
	// problems.
	maxClauses = 3
	// noticeableWait is the shortest wait for a callee that a summary mentions. Shorter waits also occur in normal
	// operation.
	noticeableWait = 50 * time.Millisecond
)

var causes = map[v1alpha1.ActiveCause]string{
	v1alpha1.CauseRegistered:      "a newer instance registered",
	v1alpha1.CauseCalleeLeft:      "the instance left",
	v1alpha1.CauseRouterLost:      "its router was lost",
	v1alpha1.CauseUnreachable:     "the instance went silent",
	v1alpha1.CauseEjected:         "the instance failed its calls",
	v1alpha1.CauseRecovered:       "an instance recovered",
	v1alpha1.CauseDrain:           "its router was stopping",
	v1alpha1.CauseNotReturned:     "the instance did not reconnect",
	v1alpha1.CauseSwitchover:      "switchover",
	v1alpha1.CauseFailback:        "failback",
	v1alpha1.CauseInstanceDrained: "the instance was drained",
	v1alpha1.CauseJobFailed:       "its job kept failing",
	v1alpha1.CauseLoadFailed:      "the instance could not load its state",
}

// causeText returns a phrase that explains why the active instance changed, or "".
func (c *Change) causeText() string {
	switch c.ExitKind {
	case Stopped:
		return "the instance stopped"
	case Crashed:
		return "the instance crashed or lost its connection"
	case Silent:
		return causes[v1alpha1.CauseUnreachable]
	}
	if c.afterRouterStop {
		return causes[v1alpha1.CauseDrain] + ", and " + causes[c.Cause]
	}
	return causes[c.Cause]
}

// sentence returns the text of an event.
func (e *Event) sentence() string {
	text := e.statement()
	if e.MoreProcedures {
		text += "; the same happened to further procedures"
	}
	if e.Isolated {
		text += fmt.Sprintf(" (seen only by %s while cut off from the other routers)", strings.Join(e.SeenBy, ", "))
	}
	return text
}

func (c *Change) statement() string {
	name := NameOf(c.Subject)
	switch c.Kind {
	case RouterJoined:
		return c.Router + " joined the cluster"
	case RouterStopped:
		return c.Router + " began to stop"
	case RouterLost:
		return c.Router + " was lost, with the connections of its clients"
	case InstanceJoined:
		return fmt.Sprintf("%s joined %s at %s", c.Instance, name, c.Router)
	case ManifestsChanged:
		return c.Detail
	case ProblemFound:
		if c.Subject == (view.Subject{}) {
			return c.Detail
		}
		return name + ": " + c.Detail
	case HandoverDelayed:
		return fmt.Sprintf("calls of %s delayed a handover (%s)", c.ID, c.Detail)
	case LeaseAwaited:
		return leaseWaitText(name)
	case InstanceLeft:
		if c.ExitKind == Silent {
			return fmt.Sprintf("%s went silent, and %s disconnected it from %s", c.Instance, c.Router, name)
		}
		if c.ExitKind == Crashed {
			return fmt.Sprintf("%s left %s at %s without GOODBYE", c.Instance, name, c.Router)
		}
		return fmt.Sprintf("%s left %s at %s", c.Instance, name, c.Router)
	case OutageBegan:
		return name + " lost its last instance"
	case OutageEnded:
		return name + " has an instance again"
	case ActiveInstanceChanged, LeaseMoved:
		if c.Kind == LeaseMoved {
			name = "the lease of " + name
		}
		text := fmt.Sprintf("%s took over %s from %s", c.Instance, name, c.From)
		if c.Cause != "" {
			text += " (" + cmp.Or(c.causeText(), string(c.Cause)) + ")"
		}
		return text
	}
	return fmt.Sprintf("%s: %s", name, c.Kind) // an unknown kind, recorded by a newer router
}

// namesByPhrase groups names by the phrase that describes them, for texts such as "a and b restarted". The phrases keep the order
// in which they were first added.
type namesByPhrase struct {
	phrases []string
	names   map[string][]string
}

func (p *namesByPhrase) add(name, predicate string) {
	if p.names == nil {
		p.names = map[string][]string{}
	}
	if p.names[predicate] == nil {
		p.phrases = append(p.phrases, predicate)
	}
	p.names[predicate] = append(p.names[predicate], name)
}

// routerClauses returns the clauses of an incident's summary about routers, such as "router-0 and router-1 restarted".
func routerClauses(events []*Event) []string {
	var routers []string
	byRouter := map[string][]*Event{}
	for _, e := range events {
		if !e.isAboutRouter() {
			continue
		}
		if byRouter[e.Router] == nil {
			routers = append(routers, e.Router)
		}
		byRouter[e.Router] = append(byRouter[e.Router], e)
	}
	var found namesByPhrase
	for _, router := range routers {
		found.add(router, routerPhrase(byRouter[router]))
	}
	var out []string
	for _, predicate := range found.phrases {
		out = append(out, enumerate(found.names[predicate])+" "+predicate)
	}
	return out
}

func routerPhrase(events []*Event) string {
	losses := ofKind(events, RouterLost)
	last := events[len(events)-1]
	switch {
	case len(losses) > 1:
		return fmt.Sprintf("lost %d times", len(losses))
	case len(losses) == 1:
		return lossPhrase(events[slices.Index(events, losses[0]):])
	case last.Kind == RouterStopped:
		return "stopped"
	case len(ofKind(events, RouterStopped)) > 0:
		return "restarted"
	}
	return "joined"
}

// lossPhrase returns a phrase such as "lost for 5.0 s" for one router's events. The first event must be its only
// RouterLost.
func lossPhrase(events []*Event) string {
	back := slices.IndexFunc(events, func(e *Event) bool { return e.Kind == RouterJoined })
	if back < 0 {
		return "lost"
	}
	text := "lost for " + duration(events[back].At.Sub(events[0].At))
	if later := events[back:]; len(ofKind(later, RouterStopped)) > 0 {
		text += ", then " + routerPhrase(later)
	}
	return text
}

// changeClauses returns the clauses of an incident's summary that describe its changes. One clause sums up several events of
// a service or procedure, and so may leave out a failure, such as a crash after a switchover. The first failure that is left
// out gets its own clause.
func changeClauses(events []*Event, subjects []view.Subject) []string {
	ofSubjects, namesFailure := subjectClauses(events, subjects)
	changes := slices.Concat(routerClauses(events), ofSubjects)
	// The first clause becomes the title, next to the number of failed calls. An outage explains them; a restart does not.
	if len(ofKind(events, OutageBegan)) > 0 && len(ofKind(events, RouterLost)) == 0 {
		changes = slices.Concat(ofSubjects, routerClauses(events))
	}
	out := slices.Concat(manifestClauses(events), changes, leaseClauses(events), problemClauses(events))
	failures := slices.DeleteFunc(slices.Clone(events), func(e *Event) bool { return !e.isFailure() })
	isNamed := func(e *Event) bool { return namesFailure[e.Subject] || slices.Contains(out, e.statement()) }
	hidden := slices.IndexFunc(failures, func(e *Event) bool {
		names, hasClause := namesFailure[e.Subject]
		return hasClause && !names && e.Kind != ProblemFound
	})
	switch {
	case len(ofKind(events, RouterLost)) > 0: // the lost router is already mentioned, and explains the other failures
	case hidden >= 0:
		out = append(out, failures[hidden].statement())
	case len(failures) > 0 && !slices.ContainsFunc(failures, isNamed): // the limit on the summary's length has dropped all failures
		out = append(out, failures[0].statement())
	case len(out) == 0:
		out = append(out, events[0].statement())
	}
	return out
}

// summaryPhrase is the phrase that follows the name of a service or procedure in a summary, such as "lost all instances".
type summaryPhrase struct {
	text string
	// mentionsFailure is true if text mentions an event that makes the incident a failure.
	mentionsFailure bool
}

// subjectClauses returns the clauses of a summary about services and procedures, the most severe first. namesFailure has an
// entry for each subject with a clause, which is true if that clause mentions a failure.
func subjectClauses(events []*Event, subjects []view.Subject) (out []string, mentionsFailure map[view.Subject]bool) {
	bySubject := map[view.Subject][]*Event{}
	for _, e := range events {
		bySubject[e.Subject] = append(bySubject[e.Subject], e)
	}
	routerLost := len(ofKind(events, RouterLost)) > 0
	var outages, moves, instances namesByPhrase
	incomplete := map[string]bool{} // keyed by the summary phrase
	predicates := map[view.Subject]summaryPhrase{}
	for _, subject := range subjects {
		own := bySubject[subject]
		into := &outages
		phrase := outagePhrase(own)
		if phrase.text == "" {
			into = &moves
			phrase = activeChangePhrase(own, routerLost)
		}
		if phrase.text == "" {
			into = &instances
			phrase = instancePhrase(own)
		}
		if phrase.text == "" {
			continue
		}
		into.add(NameOf(subject), phrase.text)
		incomplete[phrase.text] = incomplete[phrase.text] || slices.ContainsFunc(own, func(e *Event) bool { return e.MoreProcedures })
		predicates[subject] = phrase
	}
	omitted := 0
	stated := map[string]bool{}
	for _, found := range []*namesByPhrase{&outages, &moves, &instances} {
		for _, text := range found.phrases {
			names := found.names[text]
			switch {
			case len(out) == maxClauses:
				omitted += len(names)
				continue
			case incomplete[text]:
				out = append(out, names[0]+" and many other procedures "+text)
			default:
				out = append(out, enumerate(names)+" "+text)
			}
			stated[text] = true
		}
	}
	mentionsFailure = map[view.Subject]bool{}
	for subject, phrase := range predicates {
		if stated[phrase.text] {
			mentionsFailure[subject] = phrase.mentionsFailure
		}
	}
	if omitted > 0 {
		out = append(out, fmt.Sprintf("%d more changed", omitted))
	}
	return out, mentionsFailure
}

func outagePhrase(events []*Event) summaryPhrase {
	outages := ofKind(events, OutageBegan)
	if len(outages) == 0 {
		return summaryPhrase{}
	}
	var total time.Duration
	var began time.Time // start of the current outage, or zero
	for _, e := range events {
		switch {
		case e.Kind == OutageBegan && began.IsZero():
			began = e.At
		case e.Kind == OutageEnded && !began.IsZero():
			total += e.At.Sub(began)
			began = time.Time{}
		}
	}
	switch {
	case !began.IsZero() && outages[len(outages)-1].ExitKind == Stopped:
		return summaryPhrase{text: "stopped all instances"}
	case !began.IsZero():
		return summaryPhrase{text: "lost all instances" + silenceRemark(outages), mentionsFailure: true}
	}
	text := "had no instance for " + duration(total)
	if len(outages) > 1 {
		text = fmt.Sprintf("had no instance %d times, for %s in all", len(outages), duration(total))
	}
	text += silenceRemark(outages)
	if move := activeChangePhrase(events[slices.Index(events, outages[len(outages)-1]):], true); move.text != "" {
		text += ", then " + move.text
	}
	return summaryPhrase{text: text, mentionsFailure: slices.ContainsFunc(outages, (*Event).isFailure)}
}

// silenceRemark returns a remark such as " (a went silent)" if that began the last of the outages, and otherwise "".
func silenceRemark(outages []*Event) string {
	if last := outages[len(outages)-1]; last.ExitKind == Silent {
		return " (" + last.lastInstance + " went silent)"
	}
	return ""
}

// activeChangePhrase returns a phrase such as "moved from a to b" for the changes of the active instance. It appends the last
// change's cause, unless routerLost is true. After several changes, it appends the cause only if the last was a failure.
func activeChangePhrase(events []*Event, routerLost bool) summaryPhrase {
	moves := ofKind(events, ActiveInstanceChanged)
	if len(moves) == 0 {
		return summaryPhrase{}
	}
	last := moves[len(moves)-1]
	text := fmt.Sprintf("moved from %s to %s", last.From, last.Instance)
	if len(moves) > 1 {
		text = fmt.Sprintf("moved %d times, last from %s to %s", len(moves), last.From, last.Instance)
	}
	if routerLost || last.causeText() == "" || len(moves) > 1 && !last.isFailure() {
		return summaryPhrase{text: text}
	}
	return summaryPhrase{text: text + " (" + last.causeText() + ")", mentionsFailure: last.isFailure()}
}

func instancePhrase(events []*Event) summaryPhrase {
	var names []string
	balance := map[string]int{}
	endings := map[string]ExitKind{}
	joinedFirst := map[string]bool{}
	for _, e := range events {
		if !e.isAboutInstance() {
			continue
		}
		if _, known := balance[e.Instance]; !known {
			names = append(names, e.Instance)
			joinedFirst[e.Instance] = e.Kind == InstanceJoined
		}
		if e.Kind == InstanceJoined {
			balance[e.Instance]++
		} else {
			balance[e.Instance]--
			endings[e.Instance] = e.ExitKind
		}
	}
	var found namesByPhrase
	namesCrash := false
	for _, name := range names {
		namesCrash = namesCrash || balance[name] <= 0 && endings[name].IsFailure()
		switch {
		case balance[name] < 0 && endings[name] == Stopped:
			found.add(name, "retired")
		case balance[name] == 0 && endings[name] == Stopped && joinedFirst[name]:
			found.add(name, "briefly had")
		case balance[name] == 0 && endings[name] == Stopped:
			found.add(name, "restarted")
		case balance[name] < 0:
			found.add(name, "lost")
		case balance[name] > 0:
			found.add(name, "gained")
		default:
			found.add(name, "briefly lost")
		}
	}
	var parts []string
	for _, verb := range found.phrases {
		parts = append(parts, verb+" "+enumerate(found.names[verb]))
	}
	if leases := ofKind(events, LeaseMoved); len(leases) > 0 {
		parts = append(parts, "passed the lease to "+leases[len(leases)-1].Instance)
	}
	return summaryPhrase{text: strings.Join(parts, ", "), mentionsFailure: namesCrash}
}

// leaseClauses returns one summary clause for all services and procedures whose calls waited for a lease, or none.
func leaseClauses(events []*Event) []string {
	var names []string
	for _, e := range ofKind(events, LeaseAwaited) {
		if name := NameOf(e.Subject); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{leaseWaitText(enumerate(names))}
}

func leaseWaitText(name string) string {
	return "calls of " + name + " waited for the lease of the previous instance"
}

// manifestClauses returns a summary clause for each change of manifests.
func manifestClauses(events []*Event) []string {
	var out []string
	for _, e := range ofKind(events, ManifestsChanged) {
		out = append(out, e.Detail)
	}
	return out
}

// problemClauses returns one summary clause for each distinct problem or delayed handover. If there are more than
// maxClauses, it keeps the first, which may have caused the others, and the last ones.
func problemClauses(events []*Event) []string {
	type problem struct {
		subject view.Subject
		reason  string
	}
	stated := map[problem]bool{}
	var out []string
	for _, e := range slices.Concat(ofKind(events, ProblemFound), ofKind(events, HandoverDelayed)) {
		key := problem{e.Subject, e.ID}
		if !stated[key] {
			stated[key] = true
			out = append(out, e.statement())
		}
	}
	omitted := len(out) - maxClauses
	if omitted <= 0 {
		return out
	}
	out = slices.Delete(out, 1, 1+omitted)
	return append(out, phrase.Count(omitted, "more problem"))
}

// callerClauses describes the incident's effect on calls. It returns remarks such as the longest wait, and a clause with the
// number of failed calls, or "". If no call was counted, the only possible remark is that a router's count is lost.
func (g *eventGroup) callerClauses(uncounted []string) (remarks []string, failed string) {
	if !g.disrupted || g.callers.Calls == 0 {
		if len(uncounted) > 0 && !g.hasRouter {
			return []string{"the count of calls at " + enumerate(uncounted) + " is lost"}, ""
		}
		return nil, ""
	}
	waited := time.Duration(g.callers.WaitedSeconds * float64(time.Second))
	if waited >= noticeableWait {
		measured := "calls"
		if g.callers.TimedOut > 0 { // the longest wait covers only answered calls; those that timed out may have waited longer
			measured = "answered calls"
		}
		remarks = append(remarks, measured+" waited up to "+duration(waited))
	}
	isRejection := func(e *Event) bool { return e.Kind == ProblemFound && e.ID == CallsRejected }
	// Do not say "no call failed" if the incident's summary also reports rejected calls.
	if g.callers.Failed == 0 && slices.ContainsFunc(g.events, isRejection) {
		return remarks, ""
	}
	failed = failedCalls(g.callers)
	if len(uncounted) > 0 {
		failed += ", not counting callers at " + enumerate(uncounted)
	}
	return remarks, failed
}

func failedCalls(stats CallStats) string {
	if stats.Failed == 0 {
		return "no call failed"
	}
	return phrase.Count(stats.Failed, view.CallNoun(stats.Retried)) + " failed"
}

func ofKind(events []*Event, kind Kind) []*Event {
	return slices.DeleteFunc(slices.Clone(events), func(e *Event) bool { return e.Kind != kind })
}

// enumerate formats names as "a, b and c", or as "a, b and 5 more" if there are more than three.
func enumerate(names []string) string {
	const most = 3
	if len(names) > most {
		return phrase.AtMost(names, most-1)
	}
	return english.WordSeries(names, "and")
}

func duration(d time.Duration) string {
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f s", d.Seconds())
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f min", d.Minutes())
	}
	return fmt.Sprintf("%.0f h", d.Hours())
}
