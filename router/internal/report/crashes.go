package report

import (
	"maps"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
)

// maxTrackedInstances is the most instances whose crashes are tracked at a time.
const maxTrackedInstances = 1024

// formerInstance records how an instance has left a service or procedure, as seen by the router that it was connected to.
type formerInstance struct {
	view.Subject
	Session  string             `json:"session"`
	Instance string             `json:"instance"`
	Ending   incidents.ExitKind `json:"ending"`
	// RegisteredFor is how long the instance was registered.
	RegisteredFor time.Duration `json:"stayed"`
}

// recordInstanceExits adds a SessionEnded entry to the history for each of the given instances, and counts the crashes. The
// instances may have been at any router.
func (r *Recorder) recordInstanceExits(all []formerInstance) {
	now := time.Now()
	recorded := map[string]bool{}
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range all {
		left := &all[i]
		r.reporter.silentInstances.noteExit(left, now)
		if left.Ending.IsFailure() {
			r.crashes.add(left, now)
		}
		if !recorded[left.Session] {
			recorded[left.Session] = true
			r.add(incidents.Change{At: now, Kind: incidents.SessionEnded, ID: left.Session, ExitKind: left.Ending})
		}
	}
}

// crashes tracks the recent crashes of each instance in the whole cluster. It is safe for concurrent use.
type crashes struct {
	mu     sync.Mutex
	series map[crashKey]*view.FailureSeries
}

type crashKey struct {
	subject  view.Subject
	instance string
}

func (c *crashes) add(left *formerInstance, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := crashKey{left.Subject, left.Instance}
	series := c.series[key]
	switch {
	case series != nil && now.Add(-left.RegisteredFor).Before(series.Last.Add(-2*settleTime)):
		return // this process registered before the previous crash, so it is no restart and only shares the instance name
	case series == nil && len(c.series) == maxTrackedInstances:
		return
	case series == nil:
		series = &view.FailureSeries{}
		if c.series == nil {
			c.series = map[crashKey]*view.FailureSeries{}
		}
		c.series[key] = series
	}
	series.Add(left.Instance, now, view.MaxCrashPause)
}

// find returns a problem for each instance that keeps crashing, if its service or procedure is still declared.
func (c *crashes) find(r *Reporter) (found []view.Problem) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.series, func(_ crashKey, series *view.FailureSeries) bool { return now.Sub(series.Last) > view.MaxCrashPause })
	for key, series := range c.series {
		if _, declared := r.subjectOf(keyOf(key.subject)); declared {
			found = append(found, view.EvaluateCrashes(key.subject, series, now)...)
		}
	}
	return found
}
