package incidents

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// sameChangeWindow is the largest time difference at which two routers' records are treated as the same change. It
	// allows for failure detection and clock skew.
	sameChangeWindow = 15 * time.Second
	// sameManifestsWindow is the largest time difference at which two routers' records are treated as the same change of
	// manifests. Kubelets deliver the files up to a minute apart.
	sameManifestsWindow = 2 * time.Minute
	// quietPeriod is the time without a related change after which an incident is over.
	quietPeriod = 15 * time.Second
	// lossDetectionLag is how much later the loss of a router may be recorded than its first effects.
	lossDetectionLag = 3 * time.Second
	// maxEvents is the maximum number of events that one incident lists.
	maxEvents = 60
)

// Severity classifies an incident as a failure or as routine.
type Severity string

// The values of Severity.
const (
	// Failure is the severity of a lost router, a crash, an unplanned take-over or outage, and any incident with
	// failed calls or jobs.
	Failure Severity = "failure"
	// Routine is the severity of an incident without a failure, such as a start, a rolling update or a switchover.
	Routine Severity = "routine"
)

// Incident is a group of related changes, such as a lost router and the failovers that it caused.
type Incident struct {
	// Began and Ended are the times of the first change and of the last one.
	Began    time.Time `json:"began"`
	Ended    time.Time `json:"ended"`
	Severity Severity  `json:"severity"`
	// Summary is one line: "router-0 lost; orders moved from orders-1 to orders-2; calls waited up to 1.2 s".
	Summary string `json:"summary"`
	// Title and Clauses split Summary for the web UI. Title is its first clause plus the count of failed calls, and Clauses
	// is the rest.
	Title   string   `json:"-"`
	Clauses []string `json:"-"`
	// Subjects are the services and procedures that have changed.
	Subjects []view.Subject `json:"subjects,omitempty"`
	// Callers sums up the incident's effect on calls. RoutersWithLostCounts names the routers whose call counts are lost,
	// and so missing from that sum.
	Callers               CallStats `json:"callers"`
	RoutersWithLostCounts []string  `json:"uncounted,omitempty"`
	// Events are the changes, the oldest first. Omitted is the number of those left out in the middle.
	Events  []Event `json:"events"`
	Omitted int     `json:"omitted,omitempty"`

	// changes holds the clauses of Summary that describe the changes, without those about the effect on calls.
	changes []string
}

// LocalSummary returns the summary for an incident from the history of one router. That router knows only its own
// callers, so it cannot state that no call failed.
func (i *Incident) LocalSummary() string {
	if i.Callers.Failed == 0 {
		return strings.Join(i.changes, "; ")
	}
	return strings.Join(i.changes, "; ") + "; " + failedCalls(i.Callers) + " at this router"
}

// Event is a change in the cluster, such as a failover, together with the names of the routers that recorded it.
type Event struct {
	Change
	// Text states the change in a sentence.
	Text   string   `json:"text"`
	SeenBy []string `json:"seenBy"`
	// Isolated is true if only routers on the smaller side of a network partition saw the event. The summary omits such
	// events.
	Isolated bool `json:"isolated,omitempty"`

	members []string // identifies the process of each router in SeenBy
	// isolationCause is set if only routers on the smaller side of a network partition saw this event. It is the RouterLost
	// event that the larger side recorded for one of them.
	isolationCause *Event
}

// Merge returns the incidents in the histories of several routers, the newest first.
func Merge(histories []*History) []Incident {
	histories = flatten(histories)
	events := applyExitKinds(deduplicate(histories))
	markIsolated(events)
	departed := endedRouterProcesses(events, histories)
	groups := group(events)
	for _, history := range histories {
		for _, impact := range history.Impacts {
			attributeImpact(groups, impact)
		}
	}
	all := make([]Incident, 0, len(groups))
	for _, g := range slices.Backward(groups) {
		all = append(all, g.incident(g.routersWithLostCounts(departed)))
	}
	slices.SortStableFunc(all, func(a, b Incident) int { return b.Began.Compare(a.Began) })
	return all
}

// RecordingStart returns the earliest time at which any of the histories began recording, or zero if none has begun.
func RecordingStart(histories []*History) time.Time {
	var since time.Time
	for _, history := range flatten(histories) {
		if !history.Since.IsZero() && (since.IsZero() || history.Since.Before(since)) {
			since = history.Since
		}
	}
	return since
}

// deduplicate merges the routers' records of the same change into one Event, with the earliest recorded time. It returns the
// oldest event first.
func deduplicate(histories []*History) []*Event {
	type observation struct {
		Change
		by *History
	}
	var all []observation
	for _, history := range histories {
		for _, change := range slices.Concat(history.Changes, history.Findings) {
			all = append(all, observation{change, history})
		}
	}
	slices.SortStableFunc(all, func(a, b observation) int {
		return cmp.Or(a.At.Compare(b.At), strings.Compare(a.by.Member, b.by.Member))
	})

	type identity struct {
		kind    Kind
		subject view.Subject
		id      string
	}
	recent := map[identity][]*Event{}
	var events []*Event
	for _, seen := range all {
		id := identity{seen.Kind, seen.Subject, seen.ID}
		apart := sameChangeWindow
		if seen.Kind == ManifestsChanged {
			apart = sameManifestsWindow
		}
		candidates := slices.DeleteFunc(recent[id], func(e *Event) bool { return seen.At.Sub(e.At) > apart })
		at := slices.IndexFunc(candidates, func(e *Event) bool { return !slices.Contains(e.members, seen.by.Member) })
		if at < 0 {
			at = len(candidates)
			candidates = append(candidates, &Event{Change: seen.Change})
			events = append(events, candidates[at])
		}
		recent[id] = candidates
		event := candidates[at]
		event.members = append(event.members, seen.by.Member)
		event.SeenBy = append(event.SeenBy, seen.by.Router)
		event.Instance = cmp.Or(event.Instance, seen.Instance)
		event.Term = max(event.Term, seen.Term)
		if seen.Kind == ManifestsChanged {
			event.Until = seen.At
		}
		if seen.Until.After(event.Until) {
			event.Until = seen.Until
		}
	}
	return events
}

// markIsolated sets Isolated on the events that only the smaller side of a network partition saw. Such events mislead: to a
// router that is cut off or frozen, all others seem lost.
func markIsolated(events []*Event) {
	type absence struct {
		loss  *Event
		until time.Time // when the lost router rejoined, plus lossDetectionLag; zero if it has not
	}
	absences := map[string][]absence{} // by the router's member name
	for _, e := range events {
		past := absences[e.ID]
		switch {
		case e.Kind == RouterLost:
			absences[e.ID] = append(past, absence{loss: e})
		case e.Kind == RouterJoined && len(past) > 0 && past[len(past)-1].until.IsZero():
			past[len(past)-1].until = e.At.Add(lossDetectionLag)
		}
	}
	for _, e := range events {
		outvoted := func(a absence) bool {
			during := e.At.After(a.loss.At.Add(-lossDetectionLag)) && (a.until.IsZero() || e.At.Before(a.until))
			return during && len(a.loss.members) > len(e.members)
		}
		connected := func(member string) bool { return !slices.ContainsFunc(absences[member], outvoted) }
		if !slices.ContainsFunc(e.members, connected) {
			own := absences[e.members[0]]
			e.Isolated = true
			e.isolationCause = own[slices.IndexFunc(own, outvoted)].loss
		}
	}
}

// eventGroup collects the events of one incident while it is being built.
type eventGroup struct {
	events      []*Event
	first, last time.Time
	// disrupted is true if the incident includes anything other than a router or instance joining, a delayed handover or a
	// change of manifests. routerLeft is when a router last stopped or was lost, or zero.
	disrupted  bool
	routerLeft time.Time
	hasRouter  bool
	// manifestsChangedAt is when manifests last changed, or zero.
	manifestsChangedAt time.Time
	subjects           map[view.Subject]bool
	instances          map[string]bool
	callers            CallStats
}

// isArrival reports whether a change is the arrival of a router or an instance, or its direct result, such as the end of an
// outage.
func (c *Change) isArrival() bool {
	return c.Kind == RouterJoined || c.Kind == InstanceJoined || c.Kind == OutageEnded || c.Cause == v1alpha1.CauseRegistered
}

// group divides events into incidents, the oldest first.
//
// An event joins a recent incident with the same subject or instance, or one in which a router has just left. Special cases:
//   - The return of a router and the end of an outage join the incident that they end, however old it is.
//   - An isolated event joins the incident in which the routers that saw it were lost.
//   - An instance that reconnects before its old session is removed is treated as if it had reconnected afterwards.
//   - A delayed handover joins the incident that recorded the delay.
func group(events []*Event) []*eventGroup {
	returns := earlyReconnects(withoutIsolated(events))
	order := func(e *Event) time.Time {
		if left := returns[e]; left != nil {
			return left.At.Add(time.Nanosecond)
		}
		if e.isAboutRouter() && !e.isArrival() {
			return e.At.Add(-lossDetectionLag)
		}
		return e.At
	}
	agreed := withoutIsolated(events)
	slices.SortStableFunc(agreed, func(a, b *Event) int { return order(a).Compare(order(b)) })

	type absent struct {
		router  string
		subject view.Subject
	}
	awaiting := map[absent]*eventGroup{}
	delays := map[view.Subject]*Event{}
	groupOf := map[*Event]*eventGroup{}
	var all, recent []*eventGroup
	for _, e := range agreed {
		recent = slices.DeleteFunc(recent, func(g *eventGroup) bool { return e.At.Sub(g.last) > quietPeriod })
		what := absent{subject: e.Subject}
		if e.isAboutRouter() {
			what.router = e.Router
		}
		var chosen *eventGroup
		if e.isArrival() {
			chosen = awaiting[what]
		}
		if delay := delays[e.Subject]; delay != nil && e.endsDelay(delay) {
			chosen = groupOf[delay]
			delete(delays, e.Subject)
		}
		if e.Kind == HandoverDelayed {
			delays[e.Subject] = e
		}
		for _, g := range slices.Backward(recent) {
			if chosen == nil && g.accepts(e) {
				chosen = g
			}
		}
		if chosen == nil {
			chosen = &eventGroup{first: e.At, subjects: map[view.Subject]bool{}, instances: map[string]bool{}}
			all = append(all, chosen)
		}
		if !slices.Contains(recent, chosen) {
			recent = append(recent, chosen)
		}
		chosen.add(e)
		groupOf[e] = chosen
		if e.isArrival() && e.Kind != InstanceJoined {
			delete(awaiting, what)
		} else if e.Kind == RouterLost || e.Kind == RouterStopped || e.Kind == OutageBegan {
			awaiting[what] = chosen
		}
	}
	for _, e := range events {
		cause := e
		// Follow the chain of causes to an event that the larger side of the partition saw. The loop terminates, because
		// each step leads to an event that more routers saw.
		for cause.Isolated {
			cause = cause.isolationCause
		}
		if e.Isolated {
			groupOf[cause].add(e)
		}
	}
	return all
}

// endsDelay reports whether e is the change of the active instance that an earlier HandoverDelayed event reported as
// delayed.
func (e *Event) endsDelay(delay *Event) bool {
	handedOver := e.Kind == ActiveInstanceChanged || e.Kind == LeaseMoved
	return handedOver && !e.isFailure() && e.At.Sub(delay.Until) <= MaxDelayReportInterval
}

// earlyReconnects finds the instances that reconnected before their old session at a lost router was removed. It maps the
// InstanceJoined event of each new session to the InstanceLeft event of the old one. events must be sorted by time.
func earlyReconnects(events []*Event) map[*Event]*Event {
	type name struct {
		subject  view.Subject
		instance string
	}
	losses := ofKind(events, RouterLost)
	arrivals := map[name][]*Event{}
	returns := map[*Event]*Event{}
	for _, e := range events {
		who := name{e.Subject, e.Instance}
		if e.Kind == InstanceJoined {
			arrivals[who] = append(arrivals[who], e)
		}
		causesIt := func(loss *Event) bool { return loss.Router == e.Router && e.At.Sub(loss.At).Abs() <= sameChangeWindow }
		if e.Kind != InstanceLeft || !slices.ContainsFunc(losses, causesIt) {
			continue
		}
		for _, arrival := range slices.Backward(arrivals[who]) {
			if returns[arrival] == nil && arrival.Router != e.Router && e.At.Sub(arrival.At) <= sameChangeWindow {
				returns[arrival] = e
				break
			}
		}
	}
	return returns
}

func withoutIsolated(events []*Event) []*Event {
	return slices.DeleteFunc(slices.Clone(events), func(e *Event) bool { return e.Isolated })
}

// accepts reports whether e is related to the events in g, and so belongs to the same incident.
func (g *eventGroup) accepts(e *Event) bool {
	switch {
	case e.Kind == ManifestsChanged:
		return false
	case e.Kind == ProblemFound || e.Kind == HandoverDelayed:
		return g.subjects[e.Subject] || e.At.Sub(g.routerLeft) <= quietPeriod || g.hasCaused(e)
	case !e.isArrival() && !g.disrupted:
		// Do not add a disruptive event, such as a lost instance, to an incident that has been harmless so far.
		return false
	case e.isAboutRouter():
		return g.hasRouter
	case !e.isArrival() && e.At.Sub(g.routerLeft) <= quietPeriod:
		return true
	}
	return g.subjects[e.Subject] || g.instances[e.Instance]
}

// hasCaused reports whether e is a CallsDenied problem that a change of manifests in g can explain.
func (g *eventGroup) hasCaused(e *Event) bool {
	return !g.manifestsChangedAt.IsZero() && e.ID == string(view.CallsDenied)
}

func (g *eventGroup) add(e *Event) {
	g.events = append(g.events, e)
	if e.At.Before(g.first) {
		g.first = e.At
	}
	if e.At.After(g.last) {
		g.last = e.At
	}
	if e.Until.After(g.last) {
		g.last = e.Until
	}
	if e.Kind == ManifestsChanged {
		g.manifestsChangedAt = e.At
		return
	}
	g.disrupted = g.disrupted || !e.isArrival() && e.Kind != HandoverDelayed
	if e.isAboutRouter() {
		g.hasRouter = true
		if !e.isArrival() {
			g.routerLeft = e.At
		}
		return
	}
	g.subjects[e.Subject] = true
	for _, name := range []string{e.Instance, e.From} {
		if name != "" {
			g.instances[name] = true
		}
	}
}

// attributeImpact adds the call counts in impact to the incident whose change of the same service or procedure is closest in
// time.
func attributeImpact(groups []*eventGroup, impact Impact) {
	var nearest *eventGroup
	distance := sameChangeWindow
	for _, g := range groups {
		if impact.At.Before(g.first.Add(-sameChangeWindow)) || impact.At.After(g.last.Add(sameChangeWindow)) {
			continue
		}
		for _, e := range g.events {
			apart := e.distanceTo(impact.At)
			concerned := e.Subject == impact.Subject && e.Kind != InstanceJoined && (e.isAboutRouter() || e.Subject != view.Subject{})
			// Calls that were affected before e can be attributed to it only if e is a failure, which may be detected late,
			// or concerns a router.
			explains := !impact.At.Before(e.At) || e.isFailure() || e.isAboutRouter()
			if concerned && explains && apart < distance {
				nearest = g
				distance = apart
			}
		}
	}
	if nearest != nil {
		nearest.callers.Add(impact.CallStats)
	}
}

// distanceTo returns the time between at and the change. For a change that lasts from c.At to c.Until, it is 0 within that
// interval.
func (c *Change) distanceTo(at time.Time) time.Duration {
	if c.Until.After(c.At) {
		return max(0, c.At.Sub(at), at.Sub(c.Until))
	}
	return at.Sub(c.At).Abs()
}

func (g *eventGroup) incident(uncounted []string) Incident {
	slices.SortStableFunc(g.events, func(a, b *Event) int { return a.At.Compare(b.At) })
	out := Incident{Began: g.first, Ended: g.last, Severity: Routine, Callers: g.callers, RoutersWithLostCounts: uncounted}
	agreed := withoutIsolated(g.events)
	listed := map[view.Subject]bool{}
	for _, e := range agreed {
		if e.isFailure() {
			out.Severity = Failure
		}
		if !listed[e.Subject] && (e.Service != "" || e.IsProcedure()) {
			listed[e.Subject] = true
			out.Subjects = append(out.Subjects, e.Subject)
		}
	}
	if g.disrupted && g.callers.Failed > 0 {
		out.Severity = Failure
	}
	out.changes = changeClauses(agreed, out.Subjects)
	remarks, failed := g.callerClauses(uncounted)
	all := slices.Concat(out.changes, remarks)
	out.Summary = strings.Join(all, "; ")
	out.Title = all[0]
	out.Clauses = all[1:]
	if failed != "" {
		out.Summary += "; " + failed
		out.Title += "; " + failed
	}

	out.Omitted = max(0, len(g.events)-maxEvents)
	for i, e := range g.events {
		if i >= maxEvents/2 && i < maxEvents/2+out.Omitted {
			continue
		}
		slices.Sort(e.SeenBy)
		e.Text = e.sentence()
		out.Events = append(out.Events, *e)
	}
	return out
}

func (c *Change) isFailure() bool {
	switch {
	case c.Kind == ProblemFound:
		reason := view.Reason(c.ID)
		return reason != view.ProceduresMissing && reason != view.CallsSlow
	case c.ExitKind != "":
		return c.ExitKind.IsFailure()
	}
	switch c.Cause {
	case v1alpha1.CauseCalleeLeft, v1alpha1.CauseRouterLost, v1alpha1.CauseUnreachable, v1alpha1.CauseEjected, v1alpha1.CauseNotReturned,
		v1alpha1.CauseJobFailed, v1alpha1.CauseLoadFailed:
		return true
	default:
		return c.Kind == RouterLost || c.Kind == OutageBegan
	}
}
