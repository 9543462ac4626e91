package membership_test

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var stormDuration = flag.Duration("storm", 16*time.Second, "duration of the random faults with five routers; with nine routers, half of it")

// The cluster recovers from each fault of a random series.
func TestClusterRecoversFromRandomFaults(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for n, lasts := range map[int]time.Duration{5: *stormDuration, 9: *stormDuration / 2} {
		setup{routers: n}.run(t, func(c *cluster) {
			c.load.begin()
			for end := time.Now().Add(lasts); time.Now().Before(end); {
				time.Sleep(2 * time.Second)
				c.Net.Weather(c.rng.Float64()/4, c.rng.Float64()/10, c.rng.Float64()/10)
				what := c.injectRandomFault()
				took := c.awaitSettled(6 * time.Second)
				if c.hasFailed() {
					c.failf("the last fault was: %s; the cluster settled in %v", what, took)
					return
				}
				c.load.endFaults()
			}
		})
	}
}

// injectRandomFault injects one random fault, and returns its description.
func (c *cluster) injectRandomFault() string {
	n := c.rng.IntN(c.Size())
	pause := time.Duration(c.rng.IntN(4000)) * time.Millisecond
	switch c.rng.IntN(6) {
	case 0:
		c.restart(n, false, c.rng.IntN(2) == 0, 500*time.Millisecond)
		return "restart of " + name(n)
	case 1:
		c.restart(n, true, c.rng.IntN(2) == 0, 500*time.Millisecond)
		return "power failure of " + name(n)
	case 2:
		c.drain(n)
		time.Sleep(pause)
		c.start(n)
		return "planned restart of " + name(n)
	case 3:
		c.splitAndHeal(1+c.rng.IntN(c.Size()-1), pause)
		return fmt.Sprintf("split for %v", pause)
	case 4:
		c.pause(n, pause)
		return fmt.Sprintf("pause of %s for %v", name(n), pause)
	default:
		m := (n + 1) % c.Size()
		c.crash(n, true)
		c.crash(m, c.rng.IntN(2) == 0)
		time.Sleep(pause)
		c.start(m, n)
		return fmt.Sprintf("loss of %s and %s for %v", name(n), name(m), pause)
	}
}
