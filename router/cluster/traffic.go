package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// TrafficRule returns the entry of spec.traffic that applies to a callee of a procedure or service. It reports
// false if there is none.
func (n *Node) TrafficRule(key registry.ProcedureKey, session wamp.ID) (registry.TrafficRule, bool) {
	d := n.table.Declaration(key)
	if d == nil {
		return registry.TrafficRule{}, false
	}
	i := n.table.TrafficRuleOf(d.Traffic, &registry.Entry{Session: session})
	if i < 0 {
		return registry.TrafficRule{}, false
	}
	return d.Traffic.Rules[i], true
}
