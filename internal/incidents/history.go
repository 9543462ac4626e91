// Package incidents turns what routers have recorded into one entry for each incident. It is the one source for
// the page and for the command events.
//
// Each router keeps a [Log] of the changes that it sees in the whole cluster, and of the effect that they had
// on its own callers. It serves that at GET /v1/history. Readers [Merge] the answers. A router that stops passes
// its history to others, which serve it with their own. So a change is known until the routers that have it are lost.
package incidents

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Kind is the kind of a change.
type Kind string

// The kinds of changes.
const (
	// RouterJoined is a router that has started, or is reachable again.
	RouterJoined Kind = "RouterJoined"
	// RouterStopped is a router that has begun to drain.
	RouterStopped Kind = "RouterStopped"
	// RouterLost is a router that is gone without a drain.
	RouterLost Kind = "RouterLost"
	// InstanceJoined is a session that has registered its first procedure of the subject.
	InstanceJoined Kind = "InstanceJoined"
	// InstanceLeft is a session that has no registration of the subject any more.
	InstanceLeft Kind = "InstanceLeft"
	// Moved is a change of the active instance.
	Moved Kind = "Moved"
	// LeaseMoved is a change of the lease holder among instances that share the calls.
	LeaseMoved Kind = "LeaseMoved"
	// OutageBegan is a subject that has lost its last instance.
	OutageBegan Kind = "OutageBegan"
	// OutageEnded is a subject that has an instance again.
	OutageEnded Kind = "OutageEnded"
	// ProblemFound is a problem whose ID is the reason, followed by the router for that of a router, and by how the calls
	// fail for CallsFail. It lasts until Change.Until.
	ProblemFound Kind = "Problem"
	// HandoverDelayed is a procedure whose calls keep a handover waiting until at least Change.Until. Its ID is the URI,
	// and its Detail the setting that helps.
	HandoverDelayed Kind = "HandoverDelayed"
	// ManifestsChanged is a new version of the documents, whose hash is the ID.
	ManifestsChanged Kind = "ManifestsChanged"
	// SessionEnded has the Ending of the session with the ID. Only the session's own router knows it, and tells the
	// others. Merge adds it to the changes that the session caused, and does not list it.
	SessionEnded Kind = "SessionEnded"
)

// CallsRejected is the ID of the problem of a callee that rejects most calls. No Effect counts these calls as failed.
const CallsRejected = string(view.CallsFail) + " rejected"

// DelayRepeatsWithin is the time within which a handover that is still delayed is reported again.
const DelayRepeatsWithin = 75 * time.Second

// Ending is how an instance left. It is empty if that is not known, or if its router ended the session.
type Ending string

// The endings.
const (
	// Stopped is an instance that unregistered or said GOODBYE.
	Stopped Ending = "stopped"
	// Crashed is an instance whose connection ended without GOODBYE.
	Crashed Ending = "crashed"
)

// Change is one thing that has happened to a router, to a service, or to a declared procedure outside of services.
type Change struct {
	// At is when the recording router noticed the change, by its clock.
	At   time.Time `json:"at"`
	Kind Kind      `json:"kind"`
	// Subject is empty for a change of a router.
	view.Subject
	// Router is the router that has changed, or that of Instance.
	Router string `json:"router,omitempty"`
	// Instance is the one that joined, left or became active, and From the one that was active before.
	Instance string               `json:"instance,omitempty"`
	From     string               `json:"from,omitempty"`
	Cause    v1alpha1.ActiveCause `json:"cause,omitempty"`
	Term     uint64               `json:"term,omitempty"`
	// ID is the same on all routers: the member name of a router, or the session or stamp of an instance.
	ID string `json:"id,omitempty"`
	// More reports that the same happened to further procedures, which were not recorded.
	More bool `json:"more,omitempty"`
	// Ending is that of the instance which left, and thereby caused this change.
	Ending Ending `json:"ending,omitempty"`
	// Detail states a problem, or names the changed manifests.
	Detail string `json:"detail,omitempty"`
	// Until is the time of the latest failure of a problem. It grows while the problem lasts.
	Until time.Time `json:"until,omitzero"`
}

func (c *Change) ofRouter() bool {
	return c.Kind == RouterJoined || c.Kind == RouterStopped || c.Kind == RouterLost
}

func (c *Change) ofInstance() bool { return c.Kind == InstanceJoined || c.Kind == InstanceLeft }

// Impact is what the callers at one router noticed around a change.
type Impact struct {
	// At and Subject are those of the change. An empty Subject stands for the calls of everything that has not
	// changed itself, after a change of a router. Failed calls for which their router knows no change have their own time.
	At time.Time `json:"at"`
	view.Subject
	Effect
}

// Effect describes the calls that ended around a change.
type Effect struct {
	Calls uint64 `json:"calls"`
	// Failed calls got no answer from the application. Calls of unknown URIs, and calls that were never allowed, do not
	// count at all.
	Failed uint64 `json:"failed"`
	// TimedOut is the part of Failed that timed out, or that callers gave up.
	TimedOut uint64 `json:"timedOut,omitempty"`
	// WaitedSeconds is an upper bound of the longest time that a call waited for a callee. It does not cover TimedOut.
	WaitedSeconds float64 `json:"waitedSeconds"`
}

// Add adds other calls.
func (e *Effect) Add(other Effect) {
	e.Calls += other.Calls
	e.Failed += other.Failed
	e.TimedOut += other.TimedOut
	e.WaitedSeconds = max(e.WaitedSeconds, other.WaitedSeconds)
}

// History is what GET /v1/history answers. With unless=VERSION it has no changes and impacts if that is the
// current version.
type History struct {
	// Router is the name of the router that has recorded it, and Member the name of that run of its process.
	Router string `json:"router"`
	Member string `json:"member"`
	// Since is when the router began to record. It is zero until the router serves.
	Since time.Time `json:"since,omitzero"`
	// Version grows whenever the content changes.
	Version uint64   `json:"version"`
	Changes []Change `json:"changes,omitempty"`
	// Findings are the changes of the kinds that readers before 0.6.0 do not know.
	Findings []Change `json:"findings,omitempty"`
	Impacts  []Impact `json:"impacts,omitempty"`
	// Inherited are the histories of routers that have stopped. They have no Inherited of their own.
	Inherited []*History `json:"inherited,omitempty"`
}

// Kept is how many entries each list of a Log has at most.
const Kept = 500

// maxInherited is how many changes and impacts a Log keeps of stopped routers. One history always fits.
const maxInherited = 12 * Kept

// Log is the bounded history of one router. The zero value is empty. It is not safe for concurrent use.
type Log struct {
	version uint64
	// The kinds have lists of their own, so that an instance that keeps crashing cannot displace a lost router.
	routers   []Change
	subjects  []Change
	instances []Change
	problems  []Change
	manifests []Change
	endings   []Change
	impacts   []Impact
	// unexplained are failed calls without a change. Another router may have recorded their problem.
	unexplained []Impact
	// inherited is sorted by Since, the newest first. Its histories do not change.
	inherited []*History
}

// Add records a change, and drops the oldest one of its list if that is full.
func (l *Log) Add(c Change) {
	l.version++
	switch {
	case c.ofRouter():
		l.routers = appendBounded(l.routers, c)
	case c.ofInstance():
		l.instances = appendBounded(l.instances, c)
	case c.Kind == ProblemFound || c.Kind == HandoverDelayed:
		l.problems = appendBounded(l.problems, c)
	case c.Kind == ManifestsChanged:
		l.manifests = appendBounded(l.manifests, c)
	case c.Kind == SessionEnded:
		l.endings = appendBounded(l.endings, c)
	default:
		l.subjects = appendBounded(l.subjects, c)
	}
}

// Extend sets Until and Detail of the recorded problem with the same time, subject and reason.
func (l *Log) Extend(problem Change) {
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

// Inherit keeps the history of a router that stops, and those that it had inherited. The oldest are dropped first.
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

// flatten returns the newest version of the history of each member, sorted by member and without Inherited.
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

// AddImpact adds calls to the impact with the same time and subject, or records a new one.
func (l *Log) AddImpact(impact Impact) {
	l.version++
	for i := range slices.Backward(l.impacts) {
		known := &l.impacts[i]
		if known.Subject == impact.Subject && known.At.Equal(impact.At) {
			known.Add(impact.Effect)
			return
		}
	}
	l.impacts = appendBounded(l.impacts, impact)
}

// AddUnexplained records failed calls for which the router knows no change. Merge counts them for an incident of their
// subject at that time, if there is one.
func (l *Log) AddUnexplained(impact Impact) {
	l.version++
	l.unexplained = appendBounded(l.unexplained, impact)
}

// RemoveUnexplained undoes AddUnexplained, for calls that now count for a change.
func (l *Log) RemoveUnexplained(impact Impact) {
	l.version++
	l.unexplained = slices.DeleteFunc(l.unexplained, func(known Impact) bool { return known == impact })
}

func appendBounded[T any](list []T, entry T) []T {
	if len(list) == Kept {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, entry)
}

// Version returns a number that grows with each addition.
func (l *Log) Version() uint64 { return l.version }

// CopyTo sets the lists of a history to copies of those of the log.
func (l *Log) CopyTo(history *History) {
	history.Changes = slices.Concat(l.routers, l.instances, l.subjects)
	slices.SortStableFunc(history.Changes, func(a, b Change) int { return a.At.Compare(b.At) })
	history.Findings = slices.Concat(l.problems, l.manifests, l.endings)
	history.Impacts = slices.Concat(l.impacts, l.unexplained)
	history.Inherited = slices.Clone(l.inherited)
}

// NameOf returns the name of a service, the URI of a procedure, or the name of a realm.
func NameOf(s view.Subject) string {
	if s.Service == "" && !s.IsProcedure() {
		return "realm " + s.Realm
	}
	return cmp.Or(s.Service, s.URI, "(all URIs)")
}
