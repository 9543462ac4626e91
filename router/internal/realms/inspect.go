package realms

import (
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

// EachSession calls f for each WAMP session of this router.
func (st *Set) EachSession(f func(realm string, s *session.Session, calls *dealer.Client)) {
	for _, h := range st.all() {
		f(h.realm.Name, h.session, h.dealer)
	}
}
