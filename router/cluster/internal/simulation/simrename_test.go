package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// renameService renames the service that has the lease. Each router learns that at a time of its own.
func (w *simWorld) renameService(from, to string) {
	declared := map[registry.ProcedureKey]registry.Declaration{}
	for key, d := range w.net.declare {
		if d.Service == from {
			d.Service = to
			if key.IsService() {
				key = registry.ServiceKey(key.Realm, to)
			} else {
				d.Covers = new(*d.Covers)
				d.Covers.Service = to
			}
		}
		declared[key] = d
	}
	w.net.declare = declared
	w.net.note("the service %s is renamed to %s", from, to)
	for _, n := range w.net.nodes {
		n.later(w.net.between(0, 400*time.Millisecond), func() {
			w.net.note("%s loads the declarations", n.id)
			n.step(func(m *control.Machine) { m.SetDeclared(w.net.declare) })
		})
	}
}

// withRenamings renames the service billing several times during the faults. The last name is the first one again.
func withRenamings(w *simWorld) {
	const renamings = 4
	name := func(number int) string { return strings.TrimSuffix(fmt.Sprint("billing", number%renamings), "0") }
	at := 1500 * time.Millisecond
	for i := range renamings {
		at += w.net.between(200*time.Millisecond, 1900*time.Millisecond)
		w.net.after(at, func() { w.renameService(name(i), name(i+1)) })
	}
}

// TestSimulationOfRenamedServices checks P8 while a service with a lease is renamed.
func TestSimulationOfRenamedServices(t *testing.T) {
	t.Parallel()
	seeds := *simSeeds
	if seeds == simDefaultSeeds {
		seeds = min(seeds, 6)
	}
	eachSeed(t, seeds, &simStats{}, func(seed uint64, options ...simOption) *simWorld {
		return playFailover(seed, append(options, withRenamings)...).simWorld
	})
}
