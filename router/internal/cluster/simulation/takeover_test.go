package simulation

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A router whose own links fail reports no takeover. The callee at b is active and healthy throughout, and only the links of a fail.
func TestIsolatedRouterDoesNotReportATakeOverThatNeverHappened(t *testing.T) {
	t.Parallel()
	key := registry.ProcedureKey{Realm: "realm1", URI: "p"}
	for _, fault := range []string{"the router is stopping", "a connection to another router is silent", "the router was paused"} {
		for _, failover := range []*registry.Failover{nil, {FinishWithin: time.Minute}} {
			t.Run(fmt.Sprint(fault, ", failover ", failover != nil), func(t *testing.T) {
				s := newSimNet(1)
				s.declare = map[registry.ProcedureKey]registry.Declaration{key: {Invoke: registry.First, Failover: failover}}
				a, b, c := s.start("a"), s.start("b"), s.start("c")
				s.run(s.now.Add(2 * time.Second))
				hosts := []*simNode{b, c, a}
				if fault == "the router is stopping" { // a stopping router has no sessions left
					hosts = hosts[:2]
				}
				for i, n := range hosts {
					n.step(func(m *control.Machine) {
						m.Register(registry.RecordKey{Realm: key.Realm, URI: key.URI, Session: wamp.ID(i + 1)}, registry.First, 0, &simService{node: n}, func(wamp.ID, error) {})
					})
					s.run(s.now.Add(100 * time.Millisecond))
				}
				m := a.m
				p, _ := m.Table.Find(key)
				want := m.Failover.Activation(p)
				check := func() {
					t.Helper()
					changes, _ := m.Failover.ActiveChanges(key)
					if got := m.Failover.Activation(p); got != want || got.Session != 1 || m.Failover.Describe(p).Active != want.Stamp || len(changes) != 1 {
						t.Errorf("active: %+v, in the state: %d, changes: %+v; want %+v", got, m.Failover.Describe(p).Active, changes, want)
					}
					for _, e := range m.TakeOutput().MetaEvents {
						if e.Kind == control.RegistrationActive {
							t.Errorf("the router published on_active with %+v, want no event", e.Active)
						}
					}
				}
				switch fault {
				case "a connection to another router is silent":
					m.SetLinkSilent(b.id, true)
					check()
					m.SetLinkSilent(b.id, false)
				case "the router was paused":
					m.SetTime(m.Now.Add(time.Minute))
					fallthrough
				default:
					m.LinkDown(b.id)
					check()
					m.LinkDown(c.id)
				}
				check()
			})
		}
	}
}
