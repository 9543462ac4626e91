package router

import (
	"math"
	"runtime/debug"
	"sync"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

// memoryLimit returns how many bytes the router may use for all its clients together: the configured limit, or half of the
// available memory. The other half is for the state of connections, for realms that use their guaranteed share after the
// limit is reached, and for garbage.
func memoryLimit(c *v1alpha1.RouterConfiguration) int64 {
	if c.Limits.Memory != nil {
		return c.Limits.Memory.Value()
	}
	if limit := debug.SetMemoryLimit(-1); limit < math.MaxInt64 { // wamp-router serve derives Go's memory limit from the container's
		return limit / 2
	}
	return machineMemory() / 2
}

// machineMemory returns the memory of the machine in bytes. If that is unknown it returns 0, which callers treat as
// unlimited.
var machineMemory = sync.OnceValue(func() int64 {
	total, err := memlimit.FromSystem()
	if err != nil {
		return 0
	}
	return int64(min(total, math.MaxInt64))
})

const (
	// memoryReleaseInterval is how often releaseMemory checks whether a burst of clients or registrations has ended.
	memoryReleaseInterval = 2 * time.Second
	// clientBurst is the number of additional clients, and changeBurst the number of changes to callee lists, after which
	// releaseMemory returns memory to the system.
	clientBurst = 1000
	changeBurst = 5000
)

// releaseMemory returns memory to the system after many clients have joined, or many callees have
// registered or left. That leaves garbage which an idle router would not collect. It collects once
// after each burst.
func (r *Router) releaseMemory() {
	clients, changes := burstDetector{minGrowth: clientBurst}, burstDetector{minGrowth: changeBurst}
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-r.node.Grid().Next(memoryReleaseInterval):
		}
		r.memory.SetLimit(memoryLimit(r.cfg.Configuration)) // a pod's memory limit may change while it runs
		r.realms.Limits.Dealer.Calls.SetLimit(realms.CallsLimit(r.memory))
		r.realms.Limits.Realms.Resize()
		r.sessions.LoginMemory.SetLimit(session.LoginMemoryLimit(r.memory))
		joined, changed := clients.observe(r.clients.Stats.Open.Load()), changes.observe(r.node.ListChanges())
		if joined || changed {
			debug.FreeOSMemory()
		}
	}
}

// burstDetector detects when a counter has stopped growing after a large increase.
type burstDetector struct{ minGrowth, last, baseline int64 }

// observe records the counter's current value, and reports whether a burst has ended: the counter has grown by at least
// b.minGrowth since the last burst, but by at most a tenth of that since the last call.
func (b *burstDetector) observe(now int64) bool {
	growth := now - b.last
	b.last = now
	b.baseline = min(b.baseline, now)
	if now-b.baseline < b.minGrowth || growth > b.minGrowth/10 {
		return false
	}
	b.baseline = now
	return true
}
