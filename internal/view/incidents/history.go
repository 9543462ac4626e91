// Package incidents groups the changes that routers have recorded, such as lost routers and failovers, into incidents. Both
// the web UI and `wamp events` get their incidents from it.
//
// Each router keeps a [Log] of the changes that it sees in the whole cluster, and of their effect on its own callers. It
// serves the log at GET /v1/history, and readers [Merge] the responses. A stopping router passes its history to other
// routers, which serve it with their own. So a change is available until all routers that store it are lost.
package incidents

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Kind says what happened in a Change.
type Kind string

// The kinds of changes.
const (
	// RouterJoined means that a router has started, or is reachable again.
	RouterJoined Kind = "RouterJoined"
	// RouterStopped means that a router has begun a graceful shutdown.
	RouterStopped Kind = "RouterStopped"
	// RouterLost means that a router has disappeared without a graceful shutdown.
	RouterLost Kind = "RouterLost"
	// InstanceJoined means that a session has made its first registration for the service or procedure.
	InstanceJoined Kind = "InstanceJoined"
	// InstanceLeft means that a session's last registration for the service or procedure has ended.
	InstanceLeft Kind = "InstanceLeft"
	// ActiveInstanceChanged means that another instance has become the active one.
	ActiveInstanceChanged Kind = "Moved"
	// LeaseMoved means that the lease for a service's background job has passed to another instance, in a service whose
	// instances share the calls.
	LeaseMoved Kind = "LeaseMoved"
	// LeaseAwaited means that calls wait for the lease of the previous active instance. Change.ID is that instance's session,
	// and Change.Until is set when the wait is over.
	LeaseAwaited Kind = "LeaseAwaited"
	// OutageBegan means that a service or procedure has lost its last instance.
	OutageBegan Kind = "OutageBegan"
	// OutageEnded means that a service or procedure has an instance again.
	OutageEnded Kind = "OutageEnded"
	// ProblemFound records a view.Problem, which lasts until Change.Until. Change.ID is the problem's reason. The router's
	// name is appended for a problem of a router, and the kind of failure for CallsFail.
	ProblemFound Kind = "Problem"
	// HandoverDelayed means that open calls of a procedure delay a planned handover, until at least Change.Until. Change.ID
	// is the procedure's URI, and Change.Detail names the setting that would avoid the delay.
	HandoverDelayed Kind = "HandoverDelayed"
	// ManifestsChanged means that the router has loaded changed realms, services or procedures. Change.ID is their hash.
	ManifestsChanged Kind = "ManifestsChanged"
	// SessionEnded records whether the instance with the session in Change.ID stopped or crashed. Only the session's own
	// router sees that, and notifies the others. Merge copies that fact to the failovers and other changes that the
	// session's end caused, and omits this change.
	SessionEnded Kind = "SessionEnded"
)

// CallsRejected is the Change.ID for the problem that a callee rejects most of its calls. CallStats.Failed does not include
// those calls.
const CallsRejected = string(view.CallsFail) + " rejected"

// MaxDelayReportInterval is the longest interval between two reports of a handover that is still delayed.
const MaxDelayReportInterval = 75 * time.Second

// ExitKind is the way an instance ended: a clean stop, a crash or silence. It is empty if the cause is unknown, or if the
// router ended the session for another reason.
type ExitKind string

// The ways in which an instance can end its session.
const (
	// Stopped means that the instance unregistered or sent GOODBYE.
	Stopped ExitKind = "stopped"
	// Crashed means that the instance's connection ended without GOODBYE.
	Crashed ExitKind = "crashed"
	// Silent means that the instance no longer answered, and its router dropped the connection.
	Silent ExitKind = "silent"
)

// IsFailure reports whether the instance ended against its will.
func (k ExitKind) IsFailure() bool { return k == Crashed || k == Silent }

// Change is one thing that has happened to a router, to a service, or to a declared procedure outside of services.
type Change struct {
	// At is when the recording router noticed the change, by its clock.
	At   time.Time `json:"at"`
	Kind Kind      `json:"kind"`
	// Subject is the affected service or procedure. It is empty if the change concerns a router.
	view.Subject
	// Router is the router that has changed, or the router to which Instance is connected.
	Router string `json:"router,omitempty"`
	// Instance names the instance that joined, left or became active. From names the previously active instance.
	Instance string               `json:"instance,omitempty"`
	From     string               `json:"from,omitempty"`
	Cause    v1alpha1.ActiveCause `json:"cause,omitempty"`
	Term     uint64               `json:"term,omitempty"`
	// ID lets Merge match the records of this change from different routers. Depending on Kind, it is for example a router's
	// member name, or an instance's session ID or registration stamp.
	ID string `json:"id,omitempty"`
	// MoreProcedures is true if the same happened to further procedures, which were not recorded.
	MoreProcedures bool `json:"more,omitempty"`
	// ExitKind distinguishes a clean stop from a crash. It is set only if the end of an instance caused this change.
	ExitKind ExitKind `json:"ending,omitempty"`
	// Detail states a problem, or names the changed manifests.
	Detail string `json:"detail,omitempty"`
	// Until is the time of the latest failure of a problem. It grows while the problem lasts.
	Until time.Time `json:"until,omitzero"`

	// afterRouterStop is true if From did not reconnect after its router had begun to stop. Merge sets it.
	afterRouterStop bool
	// lastInstance names the instance to which ExitKind applies. Merge sets it.
	lastInstance string
}

func (c *Change) isAboutRouter() bool {
	return c.Kind == RouterJoined || c.Kind == RouterStopped || c.Kind == RouterLost
}

func (c *Change) isAboutInstance() bool { return c.Kind == InstanceJoined || c.Kind == InstanceLeft }

// Impact holds the call statistics of one router's callers around the time of a change.
type Impact struct {
	// At and Subject identify the Change, such as a failover, to which the call statistics belong. If a router joined or
	// left, an empty Subject covers all services and procedures that have no Change of their own. If no Change explains
	// failed calls, At is the time of the failures.
	At time.Time `json:"at"`
	view.Subject
	CallStats
}

// CallStats holds statistics of the calls that ended around the time of a change in the cluster, such as a failover.
type CallStats struct {
	Calls uint64 `json:"calls"`
	// Failed is the number of calls that got no answer from the application. Calls of unknown URIs, and calls that were
	// never allowed, are in neither Failed nor Calls.
	Failed uint64 `json:"failed"`
	// TimedOut is the part of Failed that timed out, or that callers gave up.
	TimedOut uint64 `json:"timedOut,omitempty"`
	// Retried is true if Calls and Failed include refusals that callers retry, so that they count attempts.
	Retried bool `json:"retried,omitempty"`
	// WaitedSeconds is an upper bound of the longest time that a call waited for a callee. It does not cover TimedOut.
	WaitedSeconds float64 `json:"waitedSeconds"`
}

// Add adds the counts of other to s, and keeps the longer wait.
func (s *CallStats) Add(other CallStats) {
	s.Calls += other.Calls
	s.Failed += other.Failed
	s.TimedOut += other.TimedOut
	s.Retried = s.Retried || other.Retried
	s.WaitedSeconds = max(s.WaitedSeconds, other.WaitedSeconds)
}

// History is the response of GET /v1/history. If the query parameter "unless" equals the current Version, the changes and
// impacts are omitted.
type History struct {
	// Router is the name of the recording router, and Member identifies the run of its process.
	Router string `json:"router"`
	Member string `json:"member"`
	// Since is when the router began to record. It is zero until the router serves.
	Since time.Time `json:"since,omitzero"`
	// Version grows whenever the content changes.
	Version uint64   `json:"version"`
	Changes []Change `json:"changes,omitempty"`
	// Findings holds the problems, delays, manifest changes and session endings. Changes holds the other kinds.
	Findings []Change `json:"findings,omitempty"`
	Impacts  []Impact `json:"impacts,omitempty"`
	// Inherited holds the histories that stopping routers have passed to this router. They are not nested any further.
	Inherited []*History `json:"inherited,omitempty"`
}

// MaxEntries is the maximum length of each list in a Log.
const MaxEntries = 500

// maxInherited limits the total entries in the histories that a Log inherits from stopped routers. One full history always
// fits.
const maxInherited = 12 * MaxEntries

// Log is one router's bounded record of changes in the cluster, such as lost routers and failovers. The zero value is empty.
// It is not safe for concurrent use.
type Log struct {
	version uint64
	// Each kind of change has its own list, so that a crash-looping instance cannot displace the record of a lost router.
	routers        []Change
	serviceChanges []Change
	instances      []Change
	problems       []Change
	manifests      []Change
	sessionEnds    []Change
	impacts        []Impact
	// unexplainedFailures holds failed calls that this router cannot attribute to a change. Another router may have recorded the
	// cause.
	unexplainedFailures []Impact
	// inherited holds the immutable histories of stopped routers, sorted by Since, the newest first.
	inherited []*History
}

// Add records a change. If the log already holds MaxEntries changes of that category, it drops the oldest.
func (l *Log) Add(c Change) {
	l.version++
	switch {
	case c.isAboutRouter():
		l.routers = appendBounded(l.routers, c)
	case c.isAboutInstance():
		l.instances = appendBounded(l.instances, c)
	case c.Kind == ProblemFound || c.Kind == HandoverDelayed || c.Kind == LeaseAwaited:
		l.problems = appendBounded(l.problems, c)
	case c.Kind == ManifestsChanged:
		l.manifests = appendBounded(l.manifests, c)
	case c.Kind == SessionEnded:
		l.sessionEnds = appendBounded(l.sessionEnds, c)
	default:
		l.serviceChanges = appendBounded(l.serviceChanges, c)
	}
}

// UpdateProblem updates the end time and the description of a recorded problem, delay or wait for a lease. It finds the
// record by its time, subject and reason.
func (l *Log) UpdateProblem(problem Change) {
	for i := range slices.Backward(l.problems) {
		known := &l.problems[i]
		if known.At.Equal(problem.At) && known.Subject == problem.Subject && known.ID == problem.ID {
			known.Until = problem.Until
			known.Detail = problem.Detail
			l.version++
			return
		}
	}
}

// Inherit stores the history of a stopping router, including the histories which that router had inherited. Beyond
// maxInherited entries, the oldest histories are dropped.
func (l *Log) Inherit(stopped *History) {
	l.version++
	all := flatten(append(l.inherited, stopped))
	slices.SortStableFunc(all, func(a, b *History) int { return b.Since.Compare(a.Since) })
	l.inherited = nil
	size := 0
	for _, history := range all {
		size += 1 + len(history.Changes) + len(history.Findings) + len(history.Impacts)
		if size > maxInherited {
			return
		}
		l.inherited = append(l.inherited, history)
	}
}

// flatten expands inherited histories into one list, sorted by Member. It keeps only the newest version for each router
// process.
func flatten(histories []*History) []*History {
	newest := map[string]*History{}
	for _, holder := range histories {
		own := *holder
		own.Inherited = nil
		for _, history := range append([]*History{&own}, holder.Inherited...) {
			if history == nil {
				continue
			}
			known := newest[history.Member]
			if known == nil || history.Version > known.Version {
				newest[history.Member] = history
			}
		}
	}
	return slices.SortedFunc(maps.Values(newest), func(a, b *History) int { return cmp.Compare(a.Member, b.Member) })
}

// AddImpact adds the counts in impact to the recorded Impact with the same time and subject, or else appends it.
func (l *Log) AddImpact(impact Impact) {
	l.version++
	for i := range slices.Backward(l.impacts) {
		known := &l.impacts[i]
		if known.Subject == impact.Subject && known.At.Equal(impact.At) {
			known.Add(impact.CallStats)
			return
		}
	}
	l.impacts = appendBounded(l.impacts, impact)
}

// AddUnexplained records failed calls that the router cannot attribute to a change. Merge adds them to an incident of the
// same service or procedure at that time, if there is one.
func (l *Log) AddUnexplained(impact Impact) {
	l.version++
	l.unexplainedFailures = appendBounded(l.unexplainedFailures, impact)
}

// RemoveUnexplained undoes AddUnexplained, once the calls have been attributed to a change.
func (l *Log) RemoveUnexplained(impact Impact) {
	l.version++
	l.unexplainedFailures = slices.DeleteFunc(l.unexplainedFailures, func(known Impact) bool { return known == impact })
}

func appendBounded[T any](list []T, entry T) []T {
	if len(list) == MaxEntries {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, entry)
}

// Version returns a number that grows whenever the log changes.
func (l *Log) Version() uint64 { return l.version }

// CopyTo copies the log's changes, findings, impacts and inherited histories into history.
func (l *Log) CopyTo(history *History) {
	history.Changes = slices.Concat(l.routers, l.instances, l.serviceChanges)
	slices.SortStableFunc(history.Changes, func(a, b Change) int { return a.At.Compare(b.At) })
	history.Findings = slices.Concat(l.problems, l.manifests, l.sessionEnds)
	history.Impacts = slices.Concat(l.impacts, l.unexplainedFailures)
	history.Inherited = slices.Clone(l.inherited)
}

// NameOf returns the name of a service, the URI of a procedure, or the name of a realm.
func NameOf(s view.Subject) string {
	if s.Service == "" && !s.IsProcedure() {
		return "realm " + s.Realm
	}
	return cmp.Or(s.Service, s.URI, "(all URIs)")
}
