package realms

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// While a client moves between routers, one of its two open sessions is missing from the session list: first the new session
// (the successor), and then the old one (the predecessor). wamp.session.kill and similar procedures search that list. They
// reach the missing session through a broker.Eviction, which every router receives.

// killGracePeriod is how long broadcast session kills still apply to a moved client's new session after it was added to the
// session list. The router that sent a kill may have searched the list before the session was in it.
const killGracePeriod = time.Second

// moveTracker tracks the sessions of one realm whose clients are moving to or from this router.
type moveTracker struct {
	// disabled is true if the WampRealm has sessionMoves: Disabled.
	disabled atomic.Bool
	// replacedSessions holds the IDs of sessions at stopping routers whose clients have opened a replacement session at this
	// router. Only the first replacement of each is exempt from the realm's limit on sessions. Set.mu guards the map.
	replacedSessions map[wamp.ID]bool

	mu sync.Mutex
	// sessions holds the open sessions that are not in the session list, or were added to it less than killGracePeriod ago.
	sessions map[*handler]*movingSession
}

type movingSession struct {
	// otherSessions are the IDs of the moving client's sessions at other routers.
	otherSessions []wamp.ID
	listed        bool
	// removeRecord removes the replicated record that shows other routers that this session is open.
	removeRecord func()
}

// applySessionMoves enables or disables moves between routers in each realm, as spec.sessionMoves of its WampRealm says.
func (st *Set) applySessionMoves(declared []*v1alpha1.WampRealm) {
	for _, realm := range declared {
		if found := st.Get(realm.Spec.Realm); found != nil {
			found.moves.disabled.Store(realm.Spec.SessionMoves == v1alpha1.SessionMovesDisabled)
		}
	}
}

// addMoving tracks the session as moving between routers, so that calls such as wamp.session.kill reach it while it is not
// in the session list. partners are the client's sessions at other routers.
func (h *handler) addMoving(partners []wamp.ID) {
	h.removeMoving(false)
	entry := &movingSession{otherSessions: partners, removeRecord: h.publishMoveRecord(movingSessionRecords, moveRecordKey(h.session.ID))}
	m := &h.realm.moves
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.sessions == nil {
		m.sessions = map[*handler]*movingSession{}
	}
	m.sessions[h] = entry
}

// removeMovingSoon stops tracking the session as moving between routers, after killGracePeriod. Call it when the session has
// been added to the session list, where session kills can find it.
func (h *handler) removeMovingSoon() {
	m := &h.realm.moves
	m.mu.Lock()
	defer m.mu.Unlock()
	if entry := m.sessions[h]; entry != nil {
		entry.listed = true
		time.AfterFunc(killGracePeriod, func() { h.removeMoving(true) })
	}
}

// removeMoving stops tracking the session as moving between routers. If onlyListed is true, it keeps a session that has left
// the session list again for another move.
func (h *handler) removeMoving(onlyListed bool) {
	m := &h.realm.moves
	m.mu.Lock()
	entry := m.sessions[h]
	if entry == nil || onlyListed && !entry.listed {
		m.mu.Unlock()
		return
	}
	delete(m.sessions, h)
	m.mu.Unlock()
	entry.removeRecord()
}

// IsMoving reports whether session is open at some router and part of a move between routers. Such a session may be missing
// from its realm's session list.
func (st *Set) IsMoving(realm string, session wamp.ID) bool {
	in := st.Get(realm)
	return in != nil && len(st.sessionsWithMoveRecord(in, movingSessionRecords, moveRecordKey(session))) > 0
}

// evict applies the session kill v to the clients that are missing from the session list: HTTP streams, and sessions that
// are moving between routers. It does not block.
func (r *Realm) evict(v broker.Eviction) {
	r.HTTP.Evict(v)
	r.moves.mu.Lock()
	defer r.moves.mu.Unlock()
	for h, entry := range r.moves.sessions {
		if entry.isEndedBy(v, h) {
			go h.session.Evict(cmp.Or(v.Reason, wamp.CloseKilled), v.Message)
		}
	}
}

// isEndedBy reports whether the session kill v ends the session of h. A moving client's two sessions are killed or spared
// together, because other clients see them as one.
func (m *movingSession) isEndedBy(v broker.Eviction, h *handler) bool {
	switch {
	case v.Killer == h.session.ID:
		return false
	case v.Session != 0:
		return v.Session == h.session.ID || !m.listed && slices.Contains(m.otherSessions, v.Session)
	}
	return v.Selects(h.session) && !slices.Contains(m.otherSessions, v.Killer)
}
