package realms

import (
	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxCountedApart is how many procedures and patterns a service may declare for its spec.traffic to be counted for
// each of them. A larger service is counted as a whole, so that counts grow with procedures plus entries, and not
// with their product.
const maxCountedApart = 10

// CountsTrafficAsAWhole reports whether all procedures of a service share their counts of spec.traffic.
func (r *Set) CountsTrafficAsAWhole(service string) bool {
	whole := r.wholeServices.Load()
	return whole != nil && (*whole)[service]
}

// countTraffic makes the dealers count calls by the entries of spec.traffic.
func (r *Set) countTraffic(procedures []effective) {
	sizes := map[*v1alpha1.WampService]int{}
	for _, p := range procedures {
		if p.service != nil {
			sizes[p.service]++
		}
	}
	byRealm := map[string]map[wamp.ID]*registry.Traffic{}
	shared := map[*v1alpha1.WampService]*registry.Traffic{}
	whole := map[string]bool{}
	for _, p := range procedures {
		if len(p.Spec.Traffic.Shares()) == 0 {
			continue
		}
		rules := shared[p.service]
		if rules == nil {
			rules = countedRules(p.Spec.Traffic)
		}
		if sizes[p.service] > maxCountedApart {
			shared[p.service] = rules
			whole[p.service.ID()] = true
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
	r.wholeServices.Store(&whole)
}

// countedRules returns the entries without their percent, which does not matter for counting.
func countedRules(spec *v1alpha1.Traffic) *registry.Traffic {
	rules := &registry.Traffic{}
	for _, share := range spec.Shares() {
		rules.Rules = append(rules.Rules, registry.TrafficRule{Instances: share.Instances})
	}
	return rules
}
