package registry

import (
	"maps"
	"sync"
)

// Session is a session in the table. The sessions of one principal form a linked list.
type Session struct {
	SessionInfo
	previous, next *Session
	// Remote is true if the session is connected to another replica. It must be set before Add.
	Remote bool
	// Stamp is when the session began, according to its own router. It is replicated, so all routers order sessions alike.
	Stamp uint64
}

// principals indexes the cluster's sessions by principal. Each login counts its principal's sessions, so this must be fast
// when thousands log in at once. Package control writes it.
type principals struct {
	mu    sync.RWMutex
	first map[Principal]*Session
	// remote maps a realm to its number of sessions on other replicas.
	remote map[string]int
	// byRole maps a realm and a role to its number of sessions. It has no empty entries.
	byRole map[string]map[string]int
}

// Principal is an authid in a realm.
type Principal struct{ Realm, AuthID string }

func (s *Session) principal() Principal { return Principal{s.Realm, s.AuthID} }

// Add adds s to its principal's list of sessions.
func (pr *principals) Add(s *Session) {
	pr.mu.Lock()
	defer pr.mu.Unlock()
	of := s.principal()
	if s.next = pr.first[of]; s.next != nil {
		s.next.previous = s
	}
	pr.first[of] = s
	if pr.byRole[s.Realm] == nil {
		pr.byRole[s.Realm] = map[string]int{}
	}
	pr.byRole[s.Realm][s.AuthRole]++
	if s.Remote {
		pr.remote[s.Realm]++
	}
}

// Remove removes s from its principal's list of sessions.
func (pr *principals) Remove(s *Session) {
	pr.mu.Lock()
	defer pr.mu.Unlock()
	switch {
	case s.previous != nil:
		s.previous.next = s.next
	case s.next != nil:
		pr.first[s.principal()] = s.next
	default:
		delete(pr.first, s.principal())
	}
	if s.next != nil {
		s.next.previous = s.previous
	}
	roles := pr.byRole[s.Realm]
	roles[s.AuthRole]--
	if roles[s.AuthRole] == 0 {
		delete(roles, s.AuthRole)
	}
	if len(roles) == 0 {
		delete(pr.byRole, s.Realm)
	}
	if s.Remote {
		pr.remote[s.Realm]--
		if pr.remote[s.Realm] == 0 {
			delete(pr.remote, s.Realm)
		}
	}
}

// Remote returns the number of sessions that a realm has on other replicas.
func (pr *principals) Remote(realm string) int {
	pr.mu.RLock()
	defer pr.mu.RUnlock()
	return pr.remote[realm]
}

// ByRole returns the number of a realm's sessions for each role that has any.
func (pr *principals) ByRole(realm string) map[string]int {
	pr.mu.RLock()
	defer pr.mu.RUnlock()
	return maps.Clone(pr.byRole[realm])
}

// Each calls f for each session of a principal, in no order, until f returns false. f must not call
// the cluster.
func (pr *principals) Each(p Principal, f func(*SessionInfo) bool) {
	pr.mu.RLock()
	defer pr.mu.RUnlock()
	for s := pr.first[p]; s != nil && f(&s.SessionInfo); s = s.next {
	}
}
