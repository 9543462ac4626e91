package realms

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Join adds a session to a realm, with the given id if it is free.
func (st *Set) Join(s *session.Session, in *Realm, identity auth.Identity, id wamp.ID, hello *session.Hello) (session.Handler, *session.Refusal) {
	counted := identity.Method != auth.Anonymous
	most, elsewhere := st.Limits.SessionsPerPrincipal, 0
	succeeds := st.replacementOf(in, &identity, hello)
	if most > 0 && counted {
		elsewhere = st.sessionsElsewhere(in, identity.AuthID, most, succeeds)
	}
	h, refused := st.admitSession(s, in, identity, id, elsewhere, hello, succeeds)
	if refused != nil {
		return nil, refused
	}
	h.goClient = hello.Agent == session.GoClient
	if succeeds != nil {
		h.beginReplacement()
	} else {
		h.addToSessionList()
	}
	h.allowPings()
	h.watchExpiry()
	st.Changed(view.ProcedureKey{})
	return h, nil
}

// admitSession checks the limits, and creates the handler of a new session or returns a refusal. elsewhere is the number of the
// principal's sessions at other routers. succeeds is nil unless the session replaces one at a stopping router.
func (st *Set) admitSession(s *session.Session, in *Realm, identity auth.Identity, id wamp.ID, elsewhere int, hello *session.Hello, succeeds *sessionReplacement) (*handler, *session.Refusal) {
	most, counted := st.Limits.SessionsPerPrincipal, identity.Method != auth.Anonymous
	st.mu.Lock()
	defer st.mu.Unlock()
	switch rules := in.Access.Load(); {
	// A draining router refuses new sessions. It has already chosen the sessions that it closes gracefully, and would cut
	// off the calls of any later one.
	case st.RefusesNewSessions.Load():
		return nil, session.Stopping()
	case rules == nil:
		return nil, NoSuchRealm(in.Name)
	case !rules.StillAdmits(identity) || rules.HasReplacedSecret(&identity): // the realm's credentials have changed during the log-in
		return nil, &session.Refusal{URI: wamp.ErrAuthenticationDenied, Message: "these credentials are no longer accepted"}
	}
	replaces := succeeds != nil && succeeds.isFirstReplacement && !in.moves.replacedSessions[succeeds.predecessor]
	if refused := st.checkSessionCap(in, replaces); refused != nil {
		return nil, refused
	}
	who := principalKey{in.Name, identity.AuthID}
	if most > 0 && counted && st.perPrincipal[who]+elsewhere >= most {
		st.refusedSessions++
		return nil, &session.Refusal{URI: wamp.ErrNotAuthorized, Message: fmt.Sprintf(
			"%s has %d sessions in this realm, the maximum (limits.sessionsPerPrincipal): close one first", who.authID, most)}
	}
	s.ID = newSessionID(id, func(id wamp.ID) bool { return st.handlers[id] != nil })
	s.Realm, s.Identity, s.Access = in.Name, identity, &in.Access
	s.OwnIDs = in.Access.Load().OwnIDs()
	h := &handler{set: st, session: s, realm: in, dealer: in.Dealer.Join(s), broker: in.Broker.Join(s), joinedAt: uint32(time.Now().Unix())}
	h.supportsMoves, _ = hello.AuthExtra.Bool(wampext.SupportsMovesKey)
	if succeeds != nil {
		succeeds.isFirstReplacement = replaces
		h.replacement = succeeds
	}
	if replaces {
		if in.moves.replacedSessions == nil {
			in.moves.replacedSessions = map[wamp.ID]bool{}
		}
		in.moves.replacedSessions[succeeds.predecessor] = true
	}
	h.expiry = newExpiry(&s.Identity)
	st.handlers[s.ID] = h
	in.sessions.add(h)
	if counted {
		st.perPrincipal[who]++
	}
	return h, nil
}

// sessionsElsewhere returns how many sessions a principal has at other routers. It stops counting when it reaches limit. It
// skips anonymous sessions, whatever authid an authenticator gave them. It also skips the session at a stopping router that
// the new session replaces, but counts any earlier replacement of that session.
func (st *Set) sessionsElsewhere(in *Realm, authID string, limit int, succeeds *sessionReplacement) (n int) {
	count := func(info *registry.SessionInfo) bool {
		succeeded := succeeds != nil && info.Session == succeeds.predecessor
		if info.Replica != st.Replica && !succeeded && methodOf(info) != auth.Anonymous {
			n++
		}
		return n < limit
	}
	// Count the sessions of clients that are moving between routers first, and then the realm's session list. A moving
	// session has a temporary record, which is removed only after the session has entered that list, so this order cannot
	// miss it.
	st.moveRecordRealm(in, unlistedSessionRecords).SessionsOf(authID, count)
	in.Cluster.SessionsOf(authID, count)
	return n
}

func methodOf(info *registry.SessionInfo) string {
	details, _ := wamp.Dict{Format: wamp.CBOR, Raw: []byte(info.Details)}.Decode()
	method, _ := details["authmethod"].(string)
	return method
}

// NoSuchRealm returns the refusal for a realm that is not served.
func NoSuchRealm(name string) *session.Refusal {
	return &session.Refusal{URI: wamp.ErrNoSuchRealm, Message: fmt.Sprintf("the realm %q is not served here", name)}
}

func (st *Set) leave(h *handler) {
	st.logouts.remove(h)
	h.realm.secrets.Forget(&h.session.Identity)
	st.mu.Lock()
	defer st.mu.Unlock()
	delete(st.handlers, h.session.ID)
	h.realm.sessions.remove(h)
	if who := h.session.Identity; who.Method != auth.Anonymous {
		key := principalKey{h.realm.Name, who.AuthID}
		if st.perPrincipal[key]--; st.perPrincipal[key] == 0 {
			delete(st.perPrincipal, key)
		}
	}
	st.closedSessionCalls.add(h)
}

// newSessionID returns id or, if id is taken at this router, a free random ID. Other routers are not asked: IDs have 53
// random bits, so the chance that a new ID collides is about sessions / 2^53.
func newSessionID(id wamp.ID, taken func(wamp.ID) bool) wamp.ID {
	for taken(id) {
		id = wamp.RandomID()
	}
	return id
}
