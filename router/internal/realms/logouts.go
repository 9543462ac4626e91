package realms

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A web application logs a user out in two steps: it invalidates the cookie, and then calls wamp.session.kill_by_authid or a
// similar procedure. That procedure searches the session list. It misses a client that is still logging in, and whose cookie
// the authenticator read just before the invalidation. But every router also receives the kill as a broker.Eviction:
//
//   - If the kill arrives before the authenticator's answer, package login calls the authenticator again. It must not simply
//     refuse the client, whose cookie may belong to another device. Kills during the second call are ignored, because an
//     authenticator that allows one session for each user kills at every call.
//   - If the kill arrives later, it ends the session as if that had been in the list.

// cookieCheckMargin is how long before a session has joined its authenticator may have read the cookie. It exceeds the time that an
// authenticator has for its answer.
const cookieCheckMargin = 6 * time.Second

// logouts applies wamp.session.kill_by_authid and similar calls to clients that log in with a session cookie, even during
// the log-in.
type logouts struct {
	// last is the newest entry in the linked list of session kills that this router has received. It is never nil, and is
	// written with mu held.
	last atomic.Pointer[KillCheckpoint]

	mu sync.Mutex
	// sessions maps a realm and authid to its open sessions that logged in with a cookie. The value is a set, because
	// thousands of guests can share one authid.
	sessions map[principalKey]map[*handler]struct{}
}

// KillCheckpoint is a position in the sequence of session kills, such as wamp.session.kill_by_authid, that this router has
// received. The sequence is linked only forward, so a kill uses memory only while a log-in holds an earlier checkpoint.
type KillCheckpoint struct {
	realm string
	kill  broker.Eviction
	next  atomic.Pointer[KillCheckpoint]
}

// CurrentKillCheckpoint returns the current end of the sequence of session kills. KillCheckpoint.LaterKill finds the kills that arrive
// afterwards.
func (st *Set) CurrentKillCheckpoint() *KillCheckpoint { return st.logouts.last.Load() }

// LaterKill returns the first session kill after the checkpoint c that targets the given realm and identity, and reports
// whether there is one.
func (c *KillCheckpoint) LaterKill(realm string, who *auth.Identity) (broker.Eviction, bool) {
	for at := c.next.Load(); at != nil; at = at.next.Load() {
		if at.realm == realm && cmp.Or(at.kill.AuthID, who.AuthID) == who.AuthID && cmp.Or(at.kill.AuthRole, who.Role.Name) == who.Role.Name {
			return at.kill, true
		}
	}
	return broker.Eviction{}, false
}

// AddCookieSession tracks s, which has just logged in with a cookie, so that calls such as wamp.session.kill_by_authid reach
// it. since is the last such kill that the log-in has taken into account. If a later kill selects s, s is ended.
func (st *Set) AddCookieSession(s *session.Session, since *KillCheckpoint) {
	st.mu.Lock()
	h := st.handlers[s.ID]
	st.mu.Unlock()
	st.logouts.add(h)
	if kill, found := since.LaterKill(s.Realm, &s.Identity); found {
		h.logOut(kill)
	}
}

func (l *logouts) init() {
	l.last.Store(&KillCheckpoint{})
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

// remove stops tracking the session of h. It does nothing for a session that was never added.
func (l *logouts) remove(h *handler) {
	key := principalKey{h.realm.Name, h.session.Identity.AuthID}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.sessions[key], h)
	if len(l.sessions[key]) == 0 {
		delete(l.sessions, key)
	}
}

// apply records a session kill for the log-ins in progress, and ends the cookie sessions that it selects. It does not block.
func (l *logouts) apply(realm string, kill broker.Eviction) {
	if kill.Session != 0 { // a kill by session ID cannot concern a log-in in progress
		return
	}
	mark := &KillCheckpoint{realm: realm, kill: kill}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last.Load().next.Store(mark)
	l.last.Store(mark)
	end := func(sessions map[*handler]struct{}) {
		for h := range sessions {
			if kill.Selects(h.session) && kill.Killer != h.session.ID && !kill.Precedes(h.broker.JoinedAt().Add(-cookieCheckMargin)) {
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

// evictListed ends the sessions of a realm that kill selects. The killer's router also sends a command for each session in its list,
// but that list lacks the sessions of a router that is out of reach. evictListed does not block.
func (st *Set) evictListed(in *Realm, kill broker.Eviction) {
	var selected []*handler
	for _, h := range st.killCandidates(in, kill) {
		if h.realm == in && kill.Selects(h.session) && kill.Killer != h.session.ID && !kill.Precedes(h.broker.JoinedAt()) {
			selected = append(selected, h)
		}
	}
	if len(selected) == 0 {
		return
	}
	go func() {
		for _, h := range selected {
			h.logOut(kill)
		}
	}()
}

// killCandidates returns local sessions, among which are all that kill selects.
func (st *Set) killCandidates(in *Realm, kill broker.Eviction) []*handler {
	var ids []wamp.ID
	switch {
	case kill.Session != 0:
		ids = append(ids, kill.Session)
	case kill.AuthID != "":
		in.Cluster.SessionsOf(kill.AuthID, func(info *registry.SessionInfo) bool {
			ids = append(ids, info.Session)
			return true
		})
	default:
		return st.allIn(in)
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	var local []*handler
	for _, id := range ids {
		if h := st.handlers[id]; h != nil {
			local = append(local, h)
		}
	}
	return local
}

// logOut ends the session because of kill. It spares the session if the same client sent the kill from its other session
// during a move between routers.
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
