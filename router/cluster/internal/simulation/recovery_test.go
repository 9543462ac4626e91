package simulation

import (
	"cmp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/server/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/access"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/servicetest"
)

// TestSimulationOfRecoveries checks P9: a healthy instance serves, whatever has happened before.
func TestSimulationOfRecoveries(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	total := map[string]int{}
	var played simStats
	seeds := testrun.Seeds(t, 40, 200, 2000)
	failed := eachSeed(t, seeds, &played, func(seed uint64, options ...simOption) *simWorld {
		w, stats := playRecovery(t, seed, options...)
		mu.Lock()
		defer mu.Unlock()
		for name, count := range stats {
			total[name] += count
		}
		return w
	})
	t.Logf("%v in %.1f virtual hours", total, played.Virtual.Hours())
	for _, name := range servicetest.Disturbances() {
		if !failed && len(seeds) >= 200 && 8*total[name] < len(seeds) {
			t.Errorf("too few disturbances of the kind %q", name)
		}
	}
}

func playRecovery(t *testing.T, seed uint64, options ...simOption) (*simWorld, map[string]int) {
	recovery := servicetest.GenerateRecovery(seed)
	w := newSimEdits(seed, recovery.Scenario, options...)
	s := w.net
	w.trouble = simTrouble{}
	w.appliesRules = true
	w.size = 1 + s.random.IntN(3)
	// Idle ticks and the checks after each step would be most of the cost.
	s.tickEvery = 50 * time.Millisecond
	s.checksElection = false
	var world *servicetest.RecoveryWorld
	w.inBubble(t, func() {
		w.startRouters(recovery.Documents(w.size))
		world = recovery.Start(w, w.size)
		for s.failed == nil && !world.Done() {
			s.run(s.now.Add(250 * time.Millisecond))
			for _, n := range s.live() {
				n.checkElection()
			}
		}
	})
	w.stats.Virtual = w.elapsed()
	return w.simWorld, world.Stats
}

// setRules passes the permissions of documents to the election and the sessions of a router.
func (w *simEdits) setRules(n *simNode, docs *config.Documents) {
	rules := auth.Compile(docs.Realms[0])
	set := realms.Set{Config: realms.Config{Node: n.cluster}}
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
			n.admit()
		}
	}
}

// Pause implements servicetest.RecoveryDriver.
func (w *simEdits) Pause(d time.Duration) {
	n := w.idle()
	if n != nil {
		n.pause()
		w.net.after(d, n.wake)
	}
}

// Marks implements servicetest.RecoveryDriver.
func (w *simEdits) Marks(uri string) (exclusive, barred bool) {
	procedure := registry.ProcedureKey{Realm: "realm1", URI: uri}
	for _, n := range w.net.live() {
		service := registry.ServiceKey(procedure.Realm, n.m.Table.Declaration(procedure).Service)
		barred = barred || len(n.cluster.BarredRoles(service)) > 0
		p, ok := n.m.Table.Find(procedure)
		exclusive = exclusive || (ok && p.Callees().Exclusive)
	}
	return exclusive, barred
}
