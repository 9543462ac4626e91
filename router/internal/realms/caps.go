package realms

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// applyCaps applies realmLimits of the WampCluster, and divides the router's memory budget among the realms in docs.
func (st *Set) applyCaps(docs *config.Documents) {
	memory := make(map[string]int64, len(docs.Realms))
	sessions := map[string]int{}
	for _, realm := range docs.Realms {
		name := realm.Spec.Realm
		limit := docs.RealmLimit(name)
		memory[name] = 0
		if limit.Memory != nil {
			memory[name] = limit.Memory.Value()
		}
		if limit.Sessions != nil {
			sessions[name] = int(*limit.Sessions)
		}
	}
	st.Limits.Realms.SetServed(memory)
	st.mu.Lock()
	defer st.mu.Unlock()
	st.sessionCaps = sessions
}

// dealerLimits returns the limits of the dealer of a realm.
func (st *Set) dealerLimits(realm string) dealer.Limits {
	limits := st.Limits.Dealer
	memory := st.Limits.Realms.Get(realm)
	limits.Calls = memory.Calls
	limits.Lasting = memory.LongLived
	return limits
}

// brokerLimits returns the limits of the broker of a realm.
func (st *Set) brokerLimits(realm string) broker.Limits {
	limits := st.Limits.Broker
	memory := st.Limits.Realms.Get(realm)
	limits.Cap = memory.Cap
	limits.Lasting = memory.LongLived
	return limits
}

// ChargeRegistryMemory charges bytes, which may be negative, to a realm's memory budget. The bytes are for this router's copy of the
// cluster's registrations, subscriptions and sessions.
func (st *Set) ChargeRegistryMemory(realm string, bytes int) {
	st.Limits.Realms.ForceLongLived(realm, bytes)
}

// hasSessionLimit reports whether a cluster-wide limit on sessions, per principal or per realm, applies to s.
func (st *Set) hasSessionLimit(s *session.Session) bool {
	if st.Limits.SessionsPerPrincipal > 0 && s.Identity.Method != auth.Anonymous {
		return true
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.sessionCaps[s.Realm] > 0
}

// checkSessionCap returns a refusal if the realm has reached its limit of sessions. If replaces is true, the session is
// exempt, because it replaces the client's session at a stopping router. Called with mu held.
func (st *Set) checkSessionCap(in *Realm, replaces bool) *session.Refusal {
	most := st.sessionCaps[in.Name]
	if most == 0 || replaces || in.sessions.count+st.moveRecordRealm(in, unlistedSessionRecords).SessionsElsewhere()+in.Cluster.SessionsElsewhere() < most {
		return nil
	}
	st.refusedSessions++
	return &session.Refusal{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
		"the realm has %d sessions, the maximum (realmLimits of the WampCluster): try again later", most)}
}
