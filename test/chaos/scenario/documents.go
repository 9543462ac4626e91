package scenario

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

const group = "wamp-operator.io/v1alpha1"

// resource returns a document for the routers, in the form of a manifest.
func resource(kind, name string, spec map[string]any) any {
	return map[string]any{"apiVersion": group, "kind": kind, "metadata": map[string]any{"name": name}, "spec": spec}
}

var ours = map[string]any{"name": "chaos"}

// documents returns the routers' resources: an open realm, and the declarations that the scenario needs.
func (r *Run) documents() []any {
	all := []any{resource("WampRealm", "chaos", map[string]any{
		"clusterRef": ours, "realm": load.Realm,
		"anonymous": map[string]any{"role": "anonymous"},
		"roles": []any{map[string]any{"name": "anonymous", "permissions": []any{map[string]any{
			"uri": "", "match": "prefix", "allow": []string{"call", "register", "publish", "subscribe"},
		}}}},
	})}
	if r.scenario.AllSides {
		all = append(all, resource("WampCluster", "chaos", map[string]any{"replicas": r.cfg.Replicas, "partitionPolicy": "AllSides"}))
	}
	if r.scenario.Exclusive {
		for uri, invoke := range exclusivePolicies {
			all = append(all, resource("WampProcedure", uri, map[string]any{
				"clusterRef": ours, "realm": load.Realm, "uri": uri, "invoke": invoke, "failover": map[string]any{},
			}))
		}
	}
	if r.scenario.Hold == 0 && !r.scenario.Idempotent {
		return all
	}
	for i := range r.cfg.Lanes {
		spec := map[string]any{"clusterRef": ours, "realm": load.Realm, "uri": load.LaneURI(i), "invoke": "roundrobin"}
		spec["hold"] = r.scenario.Hold.String()
		if r.scenario.Idempotent {
			spec["idempotent"] = true
		}
		all = append(all, resource("WampProcedure", fmt.Sprintf("lane-%d", i), spec))
	}
	return all
}
