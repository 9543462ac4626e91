package control

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A callee that brings a tenure into a service claims it out of turn, unless that claim could not become the next one.
func TestNoClaimOutOfTurnBeforeASuccessor(t *testing.T) {
	for _, released := range []bool{false, true} {
		m := aloneWith(nil)
		other := registry.NewMember("r1.1", "r1")
		other.Up.Store(true)
		add := func(key registry.ProcedureKey, e registry.Entry, s standing.Standing) *registry.Procedure {
			s.Declared = true
			e.Invoke = registry.First
			e.SetStanding(s.Encode(), nil)
			p := m.Table.FindOrAdd(key)
			m.Table.UpdateCallees(p, &e, nil)
			return p
		}
		own := registry.Entry{Stamp: 3, Session: 3, Member: m.Self, Handle: idleCallee{}}
		procedure := registry.ProcedureKey{Realm: "realm1", URI: "billing.a"}
		add(procedure, own, standing.Standing{Service: "billing", Tenure: standing.Tenure{Phase: standing.Active, Term: 5}})
		service := registry.ServiceKey("realm1", "billing")
		if released {
			former := standing.Standing{Tenure: standing.Tenure{Phase: standing.Released, Term: 4, Successor: 2}}
			add(service, registry.Entry{Stamp: 1, Session: 1, Member: other}, former)
		}
		add(service, registry.Entry{Stamp: 2, Session: 2, Member: other}, standing.Standing{})
		p := add(service, own, standing.Standing{})

		c := m.wake(p, p.Callees().FindLocal(own.Stamp))
		c.termFrom = procedure
		claims := m.claimsOutOfTurn(c)
		if claims == released {
			t.Errorf("with a released holder %t: claims out of turn is %t", released, claims)
		}
	}
}
