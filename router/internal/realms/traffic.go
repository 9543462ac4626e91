package realms

import (
	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxSmallService is the most procedures and patterns that a service may declare without being treated as large. In a small
// service, each procedure reports statistics for each entry of spec.traffic from the start. In a large service only called
// procedures do, so that reports do not grow with the product of procedures and entries.
const maxSmallService = 10

// IsLargeService reports whether a service has spec.traffic and declares more than maxSmallService procedures. Its
// procedures then report traffic statistics only after their first call.
func (st *Set) IsLargeService(service string) bool {
	large := st.largeServices.Load()
	return large != nil && (*large)[service]
}

// countTraffic makes the dealers count calls by the entries of spec.traffic.
func (st *Set) countTraffic(procedures []effectiveProcedure) {
	sizes := map[*v1alpha1.WampService]int{}
	for _, p := range procedures {
		if p.service != nil {
			sizes[p.service]++
		}
	}
	byRealm := map[string]map[wamp.ID]*registry.Traffic{}
	shared := map[*v1alpha1.WampService]*registry.Traffic{}
	large := map[string]bool{}
	for _, p := range procedures {
		if len(p.Spec.Traffic.Shares()) == 0 {
			continue
		}
		rules := shared[p.service]
		if rules == nil {
			rules = countedRules(p.Spec.Traffic)
		}
		if sizes[p.service] > maxSmallService {
			shared[p.service] = rules
			large[p.service.ID()] = true
		}
		if byRealm[p.Spec.Realm] == nil {
			byRealm[p.Spec.Realm] = map[wamp.ID]*registry.Traffic{}
		}
		match, _ := wamp.ParseMatch(string(p.Spec.Match))
		byRealm[p.Spec.Realm][st.Node.ProcedureID(registry.ProcedureKey{Realm: p.Spec.Realm, Match: match, URI: p.Spec.URI})] = rules
	}
	for realm := range st.All {
		if realm.Dealer.SetTraffic(byRealm[realm.Name]) {
			st.applyDeclared(realm)
		}
	}
	st.largeServices.Store(&large)
}

// countedRules converts the entries of spec.traffic without their percentages, which do not matter for counting calls.
func countedRules(spec *v1alpha1.Traffic) *registry.Traffic {
	rules := &registry.Traffic{}
	for _, share := range spec.Shares() {
		rules.Rules = append(rules.Rules, registry.TrafficRule{Instances: share.Instances})
	}
	return rules
}
