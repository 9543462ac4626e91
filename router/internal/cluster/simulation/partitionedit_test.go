package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// The holder keeps its lease when an edit of partitionPolicy to Majority reaches its router long before the other routers.
func TestActiveInstanceKeepsItsLeaseWhileOnlyItsRouterHasPartitionPolicyMajority(t *testing.T) {
	t.Parallel()
	s := newLeaseFixtureOf(0)
	declare := func(exclusive bool, nodes ...*simNode) {
		declared := serviceDeclarations()
		for _, d := range declared {
			d.Failover.Exclusive = exclusive
		}
		for _, n := range nodes {
			n.step(func(m *control.Machine) { m.SetDeclared(declared) })
		}
	}
	declare(false, s.holder, s.voter, s.standby)
	s.advance(2 * control.LeaseExpiry)
	s.register(s.holder)
	s.advance(time.Second)
	renew := func() (answer election.LeaseResult) {
		request := election.LeaseRequest{Procedure: registry.ProcedureKey{Realm: "realm1", URI: simLeaseURI}, Session: s.services[0].session}
		s.holder.step(func(m *control.Machine) {
			m.Failover.Lease(request, func(l election.LeaseResult) { answer = l })
		})
		s.advance(500 * time.Millisecond)
		return answer
	}
	first := renew()

	s.holder.core.SetQuorum(3)
	declare(true, s.holder)
	for i := range 20 {
		answer := renew()
		if !answer.Held || answer.Recalled || answer.Term != first.Term {
			t.Fatalf("renewal %d is answered with %+v, want the lease in term %d", i, answer, first.Term)
		}
	}
}
