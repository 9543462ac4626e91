package calllog

import (
	"maps"
	"time"
)

// Forget drops the groups of calls and deliveries whose last call is older than groupTTL. l may be nil.
func (l *Log) Forget() {
	if l == nil {
		return
	}
	now := time.Now()
	for cause := range l.sets {
		l.sets[cause].forget(now)
	}
	l.inheritance.mu.Lock()
	l.inheritance.dropExpired()
	l.inheritance.mu.Unlock()
	l.deliveries.mu.Lock()
	defer l.deliveries.mu.Unlock()
	maps.DeleteFunc(l.deliveries.groups, func(_ deliveryGroupKey, g *deliveryGroup) bool { return now.Sub(g.last) >= groupTTL })
}

func (s *groupSet) forget(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range s.groups {
		if now.Sub(g.newest(0).at) >= groupTTL {
			s.remove(g)
		}
	}
}
