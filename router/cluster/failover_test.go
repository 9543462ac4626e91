package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/founding"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/memnet"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestFailoverIsOffBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net, key := memnet.New(1), registry.ProcedureKey{Realm: "realm1", URI: "p"}
		n, _ := startSpeaking(t, net, 1, member.Versions{Least: 4, Most: linkProtocol})
		n.SetDeclared(map[registry.ProcedureKey]registry.Declaration{key: {Invoke: First, Failover: &registry.Failover{FinishWithin: time.Second}}})
		time.Sleep(founding.JoinWait)
		for session := range wamp.ID(2) {
			n.Realm(key.Realm).Register(Registration{URI: key.URI, Invoke: First, Session: session + 1, Callee: &echo{}}, func(wamp.ID, error) {})
		}
		check := func(when string, works bool) {
			time.Sleep(founding.JoinWait)
			info, _ := n.Procedure(key)
			outcome := make(chan control.Switched, 1)
			n.Realm(key.Realm).Switchover(control.Switchover{Registration: info.Registration}, func(s control.Switched) { outcome <- s })
			if s := <-outcome; (s.Error == nil) != works || (info.Term != 0) != works || info.Active != info.Callees[0].Stamp {
				t.Errorf("%s: %+v, switchover: %v", when, info, s.Error)
			}
		}
		check("alone", true)
		old, _ := startSpeaking(t, net, 2, member.Versions{Least: 3, Most: 4})
		check("beside an old replica", false)
		if err := old.Close(); err != nil {
			t.Error(err)
		}
		check("after it has left", true)
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
	})
}

// With failover the standby stays active when the callee has recovered.
func TestCalleeWithAHandicapIsPassedOver(t *testing.T) {
	t.Parallel()
	key := registry.RecordKey{Realm: "realm1", URI: "p", Session: 1}
	marks := map[string]func(*control.Machine, uint32){
		"Unreachable": func(m *control.Machine, on uint32) { m.SetUnreachable(1, on != 0) },
		"Ejected": func(m *control.Machine, until uint32) {
			e, _ := m.OwnRecord(key)
			m.SetEjected(key, e.Stamp, until)
		},
	}
	for cause, mark := range marks {
		for failover, afterwards := range map[*registry.Failover]wamp.ID{nil: 1, {FinishWithin: time.Minute}: 2} {
			s := newSimNet(1)
			s.declare = map[registry.ProcedureKey]registry.Declaration{key.Procedure(): {Invoke: First, Outliers: &simOutliers, Failover: failover}}
			a, b := s.start("a"), s.start("b")
			s.run(s.now.Add(2 * time.Second))
			step := func(n *simNode, f func(*control.Machine)) wamp.ID {
				n.step(f)
				s.run(s.now.Add(100 * time.Millisecond))
				return b.view(key.URI).Active().Session
			}
			for i, n := range []*simNode{a, b} {
				k := key
				k.Session += wamp.ID(i)
				step(n, func(m *control.Machine) {
					m.Register(k, First, 0, &simService{node: n, busyUntil: s.now.Add(time.Hour)}, func(wamp.ID, error) {})
				})
			}
			during, after := step(a, func(m *control.Machine) { mark(m, 1) }), step(a, func(m *control.Machine) { mark(m, 0) })
			if _, counts := b.m.ActiveChanges(key.Procedure()); during != 2 || after != afterwards || counts[cause] != 1 {
				t.Errorf("%s, failover %v: sessions %d and %d are active, changes %v", cause, failover, during, after, counts)
			}
		}
	}
}
