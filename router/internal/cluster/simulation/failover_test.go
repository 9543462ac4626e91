package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Calls skip an unreachable or ejected callee. With failover, the standby stays active after that callee has recovered.
func TestCallsSkipAnUnreachableOrEjectedCallee(t *testing.T) {
	t.Parallel()
	key := registry.RecordKey{Realm: "realm1", URI: "p", Session: 1}
	marks := map[string]func(*control.Machine, uint32){
		"Unreachable": func(m *control.Machine, on uint32) { m.Failover.SetUnreachable(1, on != 0) },
		"Ejected": func(m *control.Machine, until uint32) {
			e, _ := m.OwnRecord(key)
			control.Eject(m, &registry.Record{Key: key, Stamp: e.Stamp}, until)
		},
	}
	for cause, mark := range marks {
		for failover, afterwards := range map[*registry.Failover]wamp.ID{nil: 1, {FinishWithin: time.Minute}: 2} {
			s := newSimNet(1)
			s.declare = map[registry.ProcedureKey]registry.Declaration{key.Procedure(): {Invoke: registry.First, Outliers: &simOutliers, Failover: failover}}
			a, b := s.start("a"), s.start("b")
			s.run(s.now.Add(2 * time.Second))
			step := func(n *simNode, f func(*control.Machine)) wamp.ID {
				n.step(f)
				s.run(s.now.Add(100 * time.Millisecond))
				return b.calleeList(key.URI).Active().Session
			}
			for i, n := range []*simNode{a, b} {
				k := key
				k.Session += wamp.ID(i)
				step(n, func(m *control.Machine) {
					m.Register(k, registry.First, 0, &simService{node: n, busyUntil: s.now.Add(time.Hour)}, func(wamp.ID, error) {})
				})
			}
			during, after := step(a, func(m *control.Machine) { mark(m, 1) }), step(a, func(m *control.Machine) { mark(m, 0) })
			if _, counts := b.m.Failover.ActiveChanges(key.Procedure()); during != 2 || after != afterwards || counts[cause] != 1 {
				t.Errorf("%s, failover %v: session %d is active during the fault and %d after it, with the changes %v; want 2 and %d, and one change with that cause", cause, failover, during, after, counts, afterwards)
			}
		}
	}
}
