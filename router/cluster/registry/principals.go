package registry

import "sync"

// Session is a session in the table. The sessions of one principal form a linked list.
type Session struct {
	SessionInfo
	previous, next *Session
	// Remote reports that the session is connected to another replica. It is set before Add.
	Remote bool
	// Stamp is that of the session's record, so all routers order sessions alike by it.
	Stamp uint64
}

// principals finds the sessions of a principal. Each login counts them, so this must be fast when
// thousands log in at once. Package control writes it.
type principals struct {
	mu    sync.RWMutex
	first map[Principal]*Session
	// remote is the number of sessions on other replicas, by realm.
	remote map[string]int
}

// Principal is an authid in a realm.
type Principal struct{ Realm, AuthID string }

func (s *Session) principal() Principal { return Principal{s.Realm, s.AuthID} }

// Add adds a session to those of its principal.
func (l *principals) Add(s *Session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	of := s.principal()
	if s.next = l.first[of]; s.next != nil {
		s.next.previous = s
	}
	l.first[of] = s
	if s.Remote {
		l.remote[s.Realm]++
	}
}

// Remove removes a session.
func (l *principals) Remove(s *Session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case s.previous != nil:
		s.previous.next = s.next
	case s.next != nil:
		l.first[s.principal()] = s.next
	default:
		delete(l.first, s.principal())
	}
	if s.next != nil {
		s.next.previous = s.previous
	}
	if s.Remote {
		l.remote[s.Realm]--
		if l.remote[s.Realm] == 0 {
			delete(l.remote, s.Realm)
		}
	}
}

// Remote returns the number of sessions that a realm has on other replicas.
func (l *principals) Remote(realm string) int {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.remote[realm]
}

// Each calls f for each session of a principal, in no order, until f returns false. f must not call
// the cluster.
func (l *principals) Each(p Principal, f func(*SessionInfo) bool) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for s := l.first[p]; s != nil && f(&s.SessionInfo); s = s.next {
	}
}
