// Package incidents turns what routers have recorded into one entry for each incident. It is the one source for
// the page and for the command events.
//
// Each router keeps a [Log] of the changes that it sees in the whole cluster, and of the effect that they had
// on its own callers. It serves that at GET /v1/history. Readers [Merge] the answers. So a change is known as
// long as one router that saw it is running.
package incidents

import (
	"cmp"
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
}

func (c *Change) ofRouter() bool {
	return c.Kind == RouterJoined || c.Kind == RouterStopped || c.Kind == RouterLost
}

func (c *Change) ofInstance() bool { return c.Kind == InstanceJoined || c.Kind == InstanceLeft }

// Impact is what the callers at one router noticed around a change.
type Impact struct {
	// At and Subject are those of the change. An empty Subject stands for the calls of everything that has not
	// changed itself, after a change of a router.
	At time.Time `json:"at"`
	view.Subject
	Effect
}

// Effect describes the calls that ended around a change.
type Effect struct {
	Calls uint64 `json:"calls"`
	// Failed calls were lost, timed out, or found no callee. Errors that callees answered with are not counted.
	Failed uint64 `json:"failed"`
	// WaitedSeconds is an upper bound of the longest time that a call waited for a callee.
	WaitedSeconds float64 `json:"waitedSeconds"`
}

// Add adds other calls.
func (e *Effect) Add(other Effect) {
	e.Calls += other.Calls
	e.Failed += other.Failed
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
	Impacts []Impact `json:"impacts,omitempty"`
}

// Kept is how many entries each list of a Log has at most.
const Kept = 500

// Log is the bounded history of one router. The zero value is empty. It is not safe for concurrent use.
type Log struct {
	version uint64
	// The kinds have lists of their own, so that an instance that keeps crashing cannot displace a lost router.
	routers   []Change
	subjects  []Change
	instances []Change
	impacts   []Impact
}

// Add records a change, and drops the oldest one of its list if that is full.
func (l *Log) Add(c Change) {
	l.version++
	switch {
	case c.ofRouter():
		l.routers = appendBounded(l.routers, c)
	case c.ofInstance():
		l.instances = appendBounded(l.instances, c)
	default:
		l.subjects = appendBounded(l.subjects, c)
	}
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

func appendBounded[T any](list []T, entry T) []T {
	if len(list) == Kept {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, entry)
}

// Version returns a number that grows with each addition.
func (l *Log) Version() uint64 { return l.version }

// Entries returns copies of the changes, the oldest first, and of the impacts.
func (l *Log) Entries() ([]Change, []Impact) {
	changes := slices.Concat(l.routers, l.instances, l.subjects)
	slices.SortStableFunc(changes, func(a, b Change) int { return a.At.Compare(b.At) })
	return changes, slices.Clone(l.impacts)
}

// NameOf returns the name of a service, or the URI of a procedure.
func NameOf(s view.Subject) string { return cmp.Or(s.Service, s.URI, "(all URIs)") }
