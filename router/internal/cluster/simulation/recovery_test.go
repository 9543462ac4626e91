package simulation

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/servicetest"
)

// TestSimulationEndsWithAHealthyInstanceServingAfterRandomFailures checks the choice of the active instance: a healthy instance serves
// whatever has happened before (P9), and the service moves only for a reason that the manual names.
func TestSimulationEndsWithAHealthyInstanceServingAfterRandomFailures(t *testing.T) {
	t.Parallel()
	seeds := testrun.Seeds(t, 30, 200, 2000)
	total := countEvents(t, seeds, runRecovery)
	for name, count := range total {
		if !t.Failed() && len(seeds) >= 200 && 10*count < len(seeds) {
			t.Errorf("%d seeds had %d events of the kind %q, want at least one in ten seeds", len(seeds), count, name)
		}
	}
}

func runRecovery(t *testing.T, seed uint64, options ...simOption) *simCluster {
	recovery := servicetest.GenerateRecovery(seed)
	w := newSimEdits(seed, recovery.Scenario, options...)
	s := w.net
	w.appliesRules = true
	w.size = recovery.Replicas
	w.end = simEpoch.Add(24 * time.Hour) // the simulation ends all splits at this time
	if recovery.HasLongTimers {
		s.skew = 0 // over a lease of minutes, the drift of the clocks would exceed the margin that P8 allows
	}
	// Tick less often and skip the checks after each step, which would otherwise take most of the CPU time.
	s.tickEvery = 50 * time.Millisecond
	s.checksElection = false
	w.inBubble(t, func() {
		w.startRouters(recovery.Documents())
		workload := recovery.Start(w)
		w.events = workload.Stats
		for s.failed == nil && !workload.Done() {
			s.run(s.now.Add(250 * time.Millisecond))
			for _, n := range s.runningMembers() {
				n.checkElection()
			}
		}
	})
	return w.simCluster
}

// setRules passes the permissions of documents to the election and the sessions of a router.
func (w *simEdits) setRules(n *simNode, docs *config.Documents) {
	rules := auth.Compile(docs.Realms[0])
	set := realms.Set{Node: n.cluster}
	set.SetRules(docs, map[string]*auth.Realm{"realm1": rules})
	w.routers[n].access.Store(rules)
}

// enforceRules applies the declared timeouts at a router, and revokes the registrations that are no longer permitted.
func (w *simEdits) enforceRules(n *simNode) {
	r := w.routers[n]
	r.dealer.SetHasTimeouts(n.realm.HasTimeouts())
	for _, c := range r.clients {
		grants := c.dealer.Grants()
		slices.SortFunc(grants, func(a, b access.Grant) int { return cmp.Compare(a.URI, b.URI) })
		for _, grant := range grants {
			c.dealer.RecheckGrant(grant.Request)
			n.processRequests()
		}
	}
}

// Disrupt implements servicetest.RecoveryDriver.
func (w *simEdits) Disrupt(fault servicetest.RouterFault, d time.Duration) (isAtRouter func(servicetest.Conn) bool) {
	n := w.randomReadyRouter()
	switch fault {
	case servicetest.RouterPauses:
		n.pause()
		w.net.after(d, n.wake)
	case servicetest.RouterIsCutOff:
		w.isolate(n, d)
	case servicetest.RouterCrashes:
		w.kill(n, false)
		w.restart(n, d)
	case servicetest.RouterRestarts:
		n.step((*control.Machine).Drain)
		w.draining(n)
		n.gentle = true
		w.net.after(servicetest.GracePeriod, func() { w.kill(n, false) }) // until then, the router waits for its instances to reconnect
		w.restart(n, servicetest.GracePeriod+d)
	}
	return func(c servicetest.Conn) bool { return c.(*simClient).node == n }
}

// Marks implements servicetest.RecoveryDriver.
func (w *simEdits) Marks(uri string) (exclusive, barred bool) {
	procedure := registry.ProcedureKey{Realm: "realm1", URI: uri}
	for _, n := range w.net.runningMembers() {
		service := registry.ServiceKey(procedure.Realm, n.m.Table.Declaration(procedure).Service)
		barred = barred || len(n.cluster.BarredRoles(service)) > 0
		p, ok := n.m.Table.Find(procedure)
		exclusive = exclusive || (ok && p.Callees().Exclusive)
	}
	return exclusive, barred
}
