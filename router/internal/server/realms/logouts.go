package realms

import (
	"cmp"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A web application logs a user out in two steps: it invalidates the cookie, and then calls wamp.session.kill_by_authid or
// a relative. That procedure searches the list of sessions, which lacks a page whose authenticator has read the cookie just
// before. But every router also gets the kill as a broker.Eviction:
//
//   - If it arrives before the authenticator's answer, package login asks once more. It must not refuse the client, whose
//     cookie may be that of another device. Kills during the second call do not count, because an authenticator that allows
//     one session for each user kills at every call.
//   - If it arrives later, it ends the session, as if that had been in the list.

// logouts applies kills to the clients that log in by a session cookie.
type logouts struct {
	// last is never nil. It changes with mu held.
	last atomic.Pointer[KillMark]

	mu sync.Mutex
	// sessions has the open sessions that a cookie has admitted. Thousands of guests can share one authid.
	sessions map[principalKey]map[*handler]struct{}
}

// KillMark is a place in the sequence of kills that this router has got. The sequence is linked only forward, so a kill
// takes memory only while a log-in holds an earlier mark.
type KillMark struct {
	realm string
	kill  broker.Eviction
	next  atomic.Pointer[KillMark]
}

// MarkKills returns the place after the last kill.
func (r *Set) MarkKills() *KillMark { return r.logouts.last.Load() }

// LaterKill returns the first kill after the mark that selects a client of a realm, if there is one.
func (m *KillMark) LaterKill(realm string, who *auth.Identity) (broker.Eviction, bool) {
	for at := m.next.Load(); at != nil; at = at.next.Load() {
		if at.realm == realm && cmp.Or(at.kill.AuthID, who.AuthID) == who.AuthID && cmp.Or(at.kill.AuthRole, who.Role.Name) == who.Role.Name {
			return at.kill, true
		}
	}
	return broker.Eviction{}, false
}

// AddCookieSession applies all kills after a mark to a session that has just joined by a cookie.
func (r *Set) AddCookieSession(s *session.Session, since *KillMark) {
	r.mu.Lock()
	h := r.handlers[s.ID]
	r.mu.Unlock()
	r.logouts.add(h)
	if kill, found := since.LaterKill(s.Realm, &s.Identity); found {
		h.logOut(kill)
	}
}

func (l *logouts) init() {
	l.last.Store(&KillMark{})
	l.sessions = map[principalKey]map[*handler]struct{}{}
}

func (l *logouts) add(h *handler) {
	key := principalKey{h.realm.Name, h.session.Identity.AuthID}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.sessions[key] == nil {
		l.sessions[key] = map[*handler]struct{}{}
	}
	l.sessions[key][h] = struct{}{}
}

// remove undoes add, if that was called.
func (l *logouts) remove(h *handler) {
	key := principalKey{h.realm.Name, h.session.Identity.AuthID}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.sessions[key], h)
	if len(l.sessions[key]) == 0 {
		delete(l.sessions, key)
	}
}

// apply records a kill for the log-ins under way, and ends the sessions that it selects. It does not block.
func (l *logouts) apply(realm string, kill broker.Eviction) {
	if kill.Session != 0 { // the killer has found that session
		return
	}
	kill.AuthID = strings.Clone(kill.AuthID) // they are in the buffer of an event
	kill.AuthRole = strings.Clone(kill.AuthRole)
	mark := &KillMark{realm: realm, kill: kill}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last.Load().next.Store(mark)
	l.last.Store(mark)
	end := func(sessions map[*handler]struct{}) {
		for h := range sessions {
			if kill.Selects(h.session) && kill.Killer != h.session.ID {
				go h.logOut(kill)
			}
		}
	}
	if kill.AuthID != "" {
		end(l.sessions[principalKey{realm, kill.AuthID}])
		return
	}
	for key, sessions := range l.sessions {
		if key.realm == realm {
			end(sessions)
		}
	}
}

// logOut ends a session that a kill selects, unless it is the killer's partner in a move.
func (h *handler) logOut(kill broker.Eviction) {
	m := &h.realm.moves
	m.mu.Lock()
	moving := m.sessions[h]
	spared := moving != nil && !moving.isEndedBy(kill, h)
	m.mu.Unlock()
	if !spared {
		h.session.Evict(cmp.Or(kill.Reason, wamp.CloseKilled), kill.Message)
	}
}
