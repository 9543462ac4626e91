package realms

import (
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// countTraffic makes the dealers count calls by the entries of spec.traffic.
func (r *Set) countTraffic(procedures []effective) {
	byRealm := map[string]map[wamp.ID]*registry.Traffic{}
	for _, p := range procedures {
		if len(p.Spec.Traffic.Shares()) == 0 {
			continue
		}
		rules := &registry.Traffic{}
		for _, share := range p.Spec.Traffic.Shares() {
			rules.Rules = append(rules.Rules, registry.TrafficRule{Instances: share.Instances}) // the percent does not matter here
		}
		if byRealm[p.Spec.Realm] == nil {
			byRealm[p.Spec.Realm] = map[wamp.ID]*registry.Traffic{}
		}
		match, _ := cluster.ParseMatch(string(p.Spec.Match))
		byRealm[p.Spec.Realm][r.Node.ProcedureID(cluster.ProcedureKey{Realm: p.Spec.Realm, Match: match, URI: p.Spec.URI})] = rules
	}
	for realm := range r.All {
		if realm.Dealer.SetTraffic(byRealm[realm.Name]) {
			r.applyDeclared(realm)
		}
	}
}

// EachSession calls f for the WAMP sessions of this replica.
func (r *Set) EachSession(f func(realm string, s *session.Session, calls *dealer.Client)) {
	for _, h := range r.all() {
		f(h.realm.Name, h.session, h.dealer)
	}
}
