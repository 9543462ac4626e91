package cluster

import (
	"maps"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// maxAbsence is how long a router that has lost its link is expected to return.
const maxAbsence = 24 * time.Hour

// absences tracks the routers that have lost their link to this one, and may still serve clients. A crashed router looks the same, until
// a new process links under its name. The zero value is ready to use. It is safe for concurrent use.
type absences struct {
	mu sync.Mutex
	// byReplica holds the latest link of each replica, except for replicas that have stopped in order.
	byReplica map[string]replicaLink
}

type replicaLink struct {
	// member is nil once the link has broken, so that an absent router's buffers and connections can be freed.
	member *registry.Member
	// upSince identifies the link among those to member.
	upSince time.Time
	// brokeAt is zero while the link is up.
	brokeAt time.Time
}

// linkUp records a new link to m.
func (a *absences) linkUp(m *registry.Member, l *nodeLink) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expire()
	if a.byReplica == nil {
		a.byReplica = map[string]replicaLink{}
	}
	a.byReplica[m.Replica] = replicaLink{member: m, upSince: l.UpSince}
}

// linkDown records that the link l to m has ended. It does nothing if a newer link has replaced l.
func (a *absences) linkDown(m *registry.Member, l *nodeLink) {
	a.mu.Lock()
	defer a.mu.Unlock()
	current := a.byReplica[m.Replica]
	switch {
	case current.member != m || !current.upSince.Equal(l.UpSince):
	case m.Draining.Load():
		delete(a.byReplica, m.Replica)
	default:
		current.member = nil
		current.brokeAt = time.Now()
		a.byReplica[m.Replica] = current
	}
}

func (a *absences) expire() {
	maps.DeleteFunc(a.byReplica, func(_ string, l replicaLink) bool { return !l.brokeAt.IsZero() && time.Since(l.brokeAt) > maxAbsence })
}

// earliest returns when the longest absence began, or the zero time if no router is absent.
func (a *absences) earliest() time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expire()
	var since time.Time
	for _, l := range a.byReplica {
		if !l.brokeAt.IsZero() && (since.IsZero() || l.brokeAt.Before(since)) {
			since = l.brokeAt
		}
	}
	return since
}
