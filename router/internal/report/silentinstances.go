package report

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
)

// silentInstances records, for each service or declared procedure, the instance that left it last, if that went silent and no
// instance has joined since. It is safe for concurrent use.
type silentInstances struct {
	mu   sync.Mutex
	last map[view.Subject]silentInstance
}

type silentInstance struct {
	name string
	at   time.Time
}

// noteExit records how an instance has left.
func (s *silentInstances) noteExit(left *formerInstance, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.last, left.Subject)
	if left.Ending != incidents.Silent || len(s.last) == maxTrackedInstances {
		return
	}
	if s.last == nil {
		s.last = map[view.Subject]silentInstance{}
	}
	s.last[left.Subject] = silentInstance{name: left.Instance, at: now}
}

// noteChange forgets the silent instance of a subject that another instance has joined.
func (s *silentInstances) noteChange(change *incidents.Change) {
	if change.Kind != incidents.InstanceJoined && change.Kind != incidents.OutageEnded {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.last, change.Subject)
}

// of returns the silent instance of subject, or the zero value.
func (s *silentInstances) of(subject view.Subject) silentInstance {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last[subject]
}
