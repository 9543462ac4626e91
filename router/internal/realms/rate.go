package realms

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

// RateExempt reports whether limits.rateExempt lists the role of an admitted session.
func (st *Set) RateExempt(s *session.Session) bool {
	exempt := st.Limits.rateExempt
	return exempt != nil && slices.Contains(exempt.Roles, v1alpha1.RealmRole{Realm: s.Realm, Role: s.Identity.Role.Name})
}

// RateExempt implements transport.RatePolicy.
func (h *handler) RateExempt() bool { return h.set.RateExempt(h.session) }

// WarnOfRate implements transport.RatePolicy. It warns only if the throttled session is a callee, because delaying a callee
// fails other clients' calls. It reports whether it has warned.
func (h *handler) WarnOfRate() bool {
	if !h.dealer.Registered() {
		return false
	}
	h.set.Log.CalleeThrottled(h.session)
	return true
}
