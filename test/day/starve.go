package day

import (
	"slices"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const (
	// starvation is how long routers are short of CPU. It is longer than a lease and than the default hold.
	starvation = 20 * time.Second
	// starvedTurn is how long a starved router runs at a time. It then pauses for two turns, which exceeds the 0.8 s for
	// which its peers' votes stay valid.
	starvedTurn = 425 * time.Millisecond
	// The first rounds use shorter turns, so that a router can announce its CPU shortage. Otherwise its peers would drop
	// their links to it.
	announcingTurn   = 150 * time.Millisecond
	announcingRounds = 4
)

// starveRouters stops and continues routers, as a CPU limit or a crowded node does. No link breaks, so no term may change.
func starveRouters(d *driver) {
	d.step("starve the router of the active instance", func() {
		active := d.active(orders)
		d.awaitRegistered(active)
		names := []string{routerName(0), routerName(1), routerName(2)}
		d.starve(hitsNothing, max(0, slices.Index(names, d.routers.lookUp(active.name).Replica)))
	})
	d.step("starve all routers", func() {
		hits := hitsNothing
		// With Majority, the default, calls may time out, because no vote returns within the 0.8 s for which it is valid.
		if d.manifest.Cluster.PartitionPolicy != v1alpha1.PartitionAllSides {
			hits = ranOutOfTime
			for _, service := range services {
				d.allowMissingJob(service)
			}
		}
		d.starve(hits, 0, 1, 2)
	})
}

// ranOutOfTime reports whether a request has waited too long for the routers.
func ranOutOfTime(o *operation) bool {
	return slices.Contains([]string{errTimeout, "wamp.error.unavailable", "wamp.error.no_available_callee"}, o.Error)
}

// starve suspends the given routers, and resumes them one at a time in turn. hits reports which requests may fail meanwhile.
func (d *driver) starve(hits func(*operation) bool, starved ...int) {
	d.startLongCalls()
	f := d.exceptions.addFault(d.journal.now(), hits)
	d.journal.notef("starve the routers %v", starved)
	signal := func(s syscall.Signal, routers ...int) {
		for _, i := range routers {
			if slices.Contains(starved, i) {
				must(d.routers.processes[i].Signal(s))
			}
		}
	}
	defer d.watchStatus(starved...)()
	defer signal(syscall.SIGCONT, starved...)
	signal(syscall.SIGSTOP, starved...)
	for round := 0; d.journal.now() < f.during.From+starvation; round++ {
		turn := starvedTurn
		if round < announcingRounds {
			turn = announcingTurn
		}
		for i := range routerCount {
			signal(syscall.SIGCONT, i)
			d.sleep(turn)
			signal(syscall.SIGSTOP, i)
		}
	}
	f.during.To = d.journal.now() + slack
}
