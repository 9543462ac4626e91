package router

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/admin"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// handler implements session.Handler: it passes the messages of a session that joined a realm to
// dealer and broker.
type handler struct {
	router   *Router
	session  *session.Session
	realm    *realm
	dealer   *dealer.Client
	broker   *broker.Client
	expiry   *time.Timer   // of the client's token; nil without one
	newCalls atomic.Uint32 // callsPass until the session retires
}

var _ interface {
	session.Handler
	session.SubscribePreparer
	session.PublishObserver
	session.GoodbyeObserver
} = (*handler)(nil)

// join adds a session to a realm, with the given id if it is free.
func (r *realms) join(router *Router, s *session.Session, in *realm, identity auth.Identity, id wamp.ID) (session.Handler, *session.Refusal) {
	counted := identity.Method != auth.Anonymous
	most, elsewhere := r.limits.sessionsPerPrincipal, 0
	if most > 0 && counted {
		elsewhere = in.elsewhere(router.replica(), identity.AuthID, most)
	}
	h, refused := r.enter(router, s, in, identity, id, elsewhere)
	if refused != nil {
		return nil, refused
	}
	h.list()
	h.allowPings()
	h.endAt(identity.Expires)
	router.admin.Changed(admin.ProcedureKey{})
	return h, nil
}

// enter admits or refuses a session; elsewhere is how many sessions its principal has on other
// replicas.
func (r *realms) enter(router *Router, s *session.Session, in *realm, identity auth.Identity, id wamp.ID, elsewhere int) (*handler, *session.Refusal) {
	most, counted := r.limits.sessionsPerPrincipal, identity.Method != auth.Anonymous
	r.mu.Lock()
	defer r.mu.Unlock()
	switch rules := in.access.Load(); {
	case router.refusing.Load(): // the drain has already listed the sessions, and would end the calls of later ones
		return nil, session.Stopping()
	case rules == nil:
		return nil, noSuchRealm(in.name)
	case !rules.StillAdmits(identity): // the credentials were replaced in the meantime
		return nil, &session.Refusal{URI: wamp.ErrAuthenticationDenied, Message: "these credentials are no longer accepted"}
	}
	who := principalKey{in.name, identity.AuthID}
	if most > 0 && counted && r.perPrincipal[who]+elsewhere >= most {
		r.refusedSessions++
		return nil, &session.Refusal{URI: wamp.ErrNotAuthorized, Message: fmt.Sprintf(
			"%s has %d sessions in this realm, the maximum (limits.sessionsPerPrincipal): close one first", who.authID, most)}
	}
	s.ID = newSessionID(id, func(id wamp.ID) bool { return r.handlers[id] != nil })
	s.Realm, s.Identity, s.Access = in.name, identity, &in.access
	h := &handler{router: router, session: s, realm: in, dealer: in.dealer.Join(s), broker: in.broker.Join(s)}
	r.handlers[s.ID] = h
	if counted {
		r.perPrincipal[who]++
	}
	return h, nil
}

// elsewhere returns how many sessions a principal has on other replicas, up to the maximum.
// Anonymous sessions do not count, whatever name an authenticator gave them.
func (r *realm) elsewhere(here, authID string, most int) (n int) {
	r.handle.SessionsOf(authID, func(info *cluster.SessionInfo) bool {
		if info.Replica != here && methodOf(info) != auth.Anonymous {
			n++
		}
		return n < most
	})
	return n
}

func methodOf(info *cluster.SessionInfo) string {
	details, _ := wamp.Dict{Format: wamp.CBOR, Raw: []byte(info.Details)}.Decode()
	method, _ := details["authmethod"].(string)
	return method
}

func noSuchRealm(name string) *session.Refusal {
	return &session.Refusal{URI: wamp.ErrNoSuchRealm, Message: fmt.Sprintf("the realm %q is not served here", name)}
}

// Handle implements session.Handler.
func (h *handler) Handle(m *wamp.Message) {
	switch m.Type {
	case wamp.Call:
		if h.newCalls.Load() != callsDropped {
			h.dealer.Call(m)
		}
	case wamp.Cancel:
		h.dealer.Cancel(m)
	case wamp.Yield:
		h.dealer.Yield(m)
	case wamp.Error:
		h.dealer.Error(m)
	case wamp.Publish:
		h.broker.Publish(m)
	case wamp.Register:
		h.watchSilence()
		h.dealer.Register(m)
	case wamp.Unregister:
		h.dealer.Unregister(m)
	case wamp.Subscribe:
		h.broker.Subscribe(m)
	case wamp.Unsubscribe:
		h.broker.Unsubscribe(m)
	}
}

// PrepareSubscribe implements session.SubscribePreparer.
func (h *handler) PrepareSubscribe(m *wamp.Message) { h.broker.PrepareSubscribe(m) }

// PublishRefused implements session.PublishObserver.
func (h *handler) PublishRefused(topic, why string) { h.broker.PublishRefused(topic, why) }

// GoodbyeSent implements session.GoodbyeObserver.
func (h *handler) GoodbyeSent() {
	h.unlist(h.dealer.GoodbyeSent)
}

// OpenCalls implements session.OpenCalls.
func (h *handler) OpenCalls() int {
	calls, _ := h.dealer.OpenCalls()
	return calls
}

// ConnectionEnded implements session.GoodbyeObserver.
func (h *handler) ConnectionEnded() { h.router.realms.closing.Add(-1) }

// Forget implements session.Handler.
func (h *handler) Forget() {
	h.dealer.Forget()
	h.broker.Forget()
}

// Leave implements session.Handler. The session is removed from the lists first, so that no call is
// routed to it while its open calls are answered.
func (h *handler) Leave() {
	h.unwatchSilence()
	if h.expiry != nil {
		h.expiry.Stop()
	}
	h.router.realms.closing.Add(1)
	h.unlist(h.dealer.Leave)
	h.broker.Leave()
	h.router.realms.leave(h)
	h.router.admin.Changed(admin.ProcedureKey{})
}

func (r *realms) leave(h *handler) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.handlers, h.session.ID)
	if who := h.session.Identity; who.Method != auth.Anonymous {
		key := principalKey{h.realm.name, who.AuthID}
		if r.perPrincipal[key]--; r.perPrincipal[key] == 0 {
			delete(r.perPrincipal, key)
		}
	}
	r.past.add(h)
}
