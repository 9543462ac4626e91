package router

import (
	"math"
	"runtime/debug"
	"sync"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/server/realms"
)

// memoryLimit returns how many bytes the router may use for all its clients together: the
// configured limit, or half of the available memory. The other half is for the state of
// connections, for the shares of realms beyond that limit, and for garbage.
func memoryLimit(c *v1alpha1.RouterConfiguration) int64 {
	if c.Limits.Memory != nil {
		return c.Limits.Memory.Value()
	}
	if limit := debug.SetMemoryLimit(-1); limit < math.MaxInt64 { // that of the container, see wamp-router serve
		return limit / 2
	}
	return machineMemory() / 2
}

// machineMemory returns the memory of the machine in bytes, or 0 when it is unknown, which is no
// limit.
var machineMemory = sync.OnceValue(func() int64 {
	total, err := memlimit.FromSystem()
	if err != nil {
		return 0
	}
	return int64(min(total, math.MaxInt64))
})

const (
	// releaseEvery is how often the end of a burst is checked.
	releaseEvery = 2 * time.Second
	// clientBurst is the increase in clients that counts as a burst, and changeBurst the increase
	// in changes of callee lists.
	clientBurst = 1000
	changeBurst = 5000
)

// releaseMemory returns memory to the system after many clients have joined, or many callees have
// registered or left. That leaves garbage which an idle router would not collect. It collects once
// after each burst.
func (r *Router) releaseMemory() {
	look := time.NewTicker(releaseEvery)
	defer look.Stop()
	clients, changes := burst{least: clientBurst}, burst{least: changeBurst}
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-look.C:
		}
		r.memory.SetLimit(memoryLimit(r.cfg.Configuration)) // that of a pod may change while it runs
		r.realms.Limits.Dealer.Calls.SetLimit(realms.CallsLimit(r.memory))
		r.realms.Limits.Realms.Resize()
		joined, changed := clients.over(r.clients.Stats.Open.Load()), changes.over(r.node.ListChanges())
		if joined || changed {
			debug.FreeOSMemory()
		}
	}
}

// burst tracks the changes of a number.
type burst struct{ least, last, released int64 }

// over reports whether a burst has ended: the number has grown by least since the last burst, and
// hardly since the last check.
func (b *burst) over(now int64) bool {
	came := now - b.last
	b.last = now
	b.released = min(b.released, now)
	if now-b.released < b.least || came > b.least/10 {
		return false
	}
	b.released = now
	return true
}
