package realms

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// applyCaps applies realmLimits of the WampCluster, and divides the router's memory budget among the realms in docs.
func (r *Set) applyCaps(docs *config.Documents) {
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
	r.Limits.Realms.SetServed(memory)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sessionCaps = sessions
}

// dealerLimits returns the limits of the dealer of a realm.
func (r *Set) dealerLimits(realm string) dealer.Limits {
	limits := r.Limits.Dealer
	memory := r.Limits.Realms.Get(realm)
	limits.Calls = memory.Calls
	limits.Lasting = memory.LongLived
	return limits
}

// brokerLimits returns the limits of the broker of a realm.
func (r *Set) brokerLimits(realm string) broker.Limits {
	limits := r.Limits.Broker
	memory := r.Limits.Realms.Get(realm)
	limits.Cap = memory.Cap
	limits.Lasting = memory.LongLived
	return limits
}

// ChargeRegistryMemory charges bytes, which may be negative, to a realm's memory budget. The bytes are for this router's copy of the
// cluster's registrations, subscriptions and sessions.
func (r *Set) ChargeRegistryMemory(realm string, bytes int) {
	r.Limits.Realms.ForceLongLived(realm, bytes)
}

// hasSessionLimit reports whether a cluster-wide limit on sessions, per principal or per realm, applies to s.
func (r *Set) hasSessionLimit(s *session.Session) bool {
	if r.Limits.SessionsPerPrincipal > 0 && s.Identity.Method != auth.Anonymous {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sessionCaps[s.Realm] > 0
}

// checkSessionCap returns a refusal if the realm has reached its limit of sessions. If replaces is true, the session is
// exempt, because it replaces the client's session at a stopping router. Called with mu held.
func (r *Set) checkSessionCap(in *Realm, replaces bool) *session.Refusal {
	most := r.sessionCaps[in.Name]
	if most == 0 || replaces || in.sessions.count+r.moveRecordRealm(in, unlistedSessionRecords).SessionsElsewhere()+in.Cluster.SessionsElsewhere() < most {
		return nil
	}
	r.refusedSessions++
	return &session.Refusal{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
		"the realm has %d sessions, the maximum (realmLimits of the WampCluster): try again later", most)}
}
