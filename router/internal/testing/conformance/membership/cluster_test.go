package membership_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// setup describes a cluster whose routers keep serving on every side of a split.
type setup struct {
	// routers run from the start. added is how many more the scenario starts.
	routers, added int
}

// cluster is a routertest.Cluster with clients at every router. Its faults inform the load, which then excuses some failures.
type cluster struct {
	*routertest.Cluster
	t     *testing.T
	seed  uint64
	rng   *rand.Rand
	load  *load
	began time.Time
	moved int // the number of restarts at a new address

	// Failures are collected, because the tests of planted flaws expect them.
	mu       sync.Mutex
	failures []string
}

// run runs a scenario once for each seed, and fails the test if a check fails.
func (s setup) run(t *testing.T, scenario func(c *cluster)) {
	t.Helper()
	for _, seed := range testrun.Seeds(t, 1, 1, 1) {
		failures := s.failures(t, seed, scenario)
		if len(failures) > 0 {
			t.Fatalf("checks failed with %d routers (the seed does not reproduce goroutine scheduling):\n%s\n%s",
				s.routers, strings.Join(failures, "\n"), testrun.Replay(t, seed))
		}
	}
}

// failures runs a scenario, and returns the checks that failed. Every third seed encrypts gossip and links.
func (s setup) failures(t *testing.T, seed uint64, scenario func(c *cluster)) (failures []string) {
	t.Helper()
	seed += uint64(s.routers) - 1 // Give each cluster size a different seed.
	config := routertest.Config{
		Replicas: s.routers + s.added, Unstarted: s.added, PeersFile: routertest.WritePeers(t, s.routers),
		Documents: routertest.OpenRealm + routertest.AllSides, Seed: seed,
	}
	if seed%3 == 0 {
		keyFile := filepath.Join(t.TempDir(), "key")
		must.Succeed(t, os.WriteFile(keyFile, base64.StdEncoding.AppendEncode(nil, []byte("0123456789abcdef")), 0o600))
		config.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.Cluster.KeyFile = keyFile }
	}
	routertest.Run(t, config, func(t *testing.T, routers *routertest.Cluster) {
		c := &cluster{Cluster: routers, t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 1)), began: time.Now()}
		c.load = newLoad(c)
		defer c.load.stop()
		for _, i := range c.Running() {
			c.load.connect(i)
		}
		c.load.awaitCallees()
		c.awaitSettled(5 * time.Second)
		scenario(c)
		c.load.stop()
		time.Sleep(100 * time.Millisecond) // Give duplicate answers, which wamptest reports, time to arrive.
		c.load.judgeRotation()
		failures = c.failures
	})
	return failures
}

// failf records a violated guarantee. Only the first ten are kept.
func (c *cluster) failf(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.failures) < 10 {
		c.failures = append(c.failures, fmt.Sprintf("%8.3fs ", time.Since(c.began).Seconds())+fmt.Sprintf(format, args...))
	}
}

func (c *cluster) hasFailed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.failures) > 0
}

func name(router int) string { return fmt.Sprint("r", router) }

// start starts routers at their addresses. Their clients connect once they are ready.
func (c *cluster) start(routers ...int) {
	for _, i := range routers {
		c.Launch(i, routertest.Pod{})
		c.load.connect(i)
	}
}

// crash ends a router abruptly. If poweredOff is true, its connections are not reset.
func (c *cluster) crash(i int, poweredOff bool) {
	c.load.beginFault(i)
	c.load.retire(i)
	c.load.clientsAt(i).crashed.Store(true)
	if poweredOff {
		c.PowerOff(i)
	} else {
		c.Kill(i)
	}
	c.load.disconnect(i)
}

// drain stops a router gracefully. Its clients keep calling while it hands over its procedures. They stop before it ends their
// sessions, which it does after a second, so that each of their requests must get an answer.
func (c *cluster) drain(i int) {
	c.load.beginFault(i)
	exited := c.Drain(i)
	time.Sleep(500 * time.Millisecond)
	c.load.retire(i)
	<-exited
	c.load.disconnect(i)
}

// restart crashes a router and starts it again after a random delay below most. If moves is true, it gets a new address.
func (c *cluster) restart(i int, poweredOff, moves bool, most time.Duration) {
	c.crash(i, poweredOff)
	time.Sleep(time.Duration(c.rng.Int64N(int64(most))))
	var pod routertest.Pod
	if moves {
		c.Net.Withdraw(c.IP(i))
		c.moved++
		pod.IP = fmt.Sprint("10.0.2.", c.moved)
	}
	c.Launch(i, pod)
	c.load.connect(i)
}

// splitAndHeal cuts size random routers off from the others for the time d. They must merge within three seconds.
func (c *cluster) splitAndHeal(size int, d time.Duration) {
	routers := c.Running()
	c.rng.Shuffle(len(routers), func(i, j int) { routers[i], routers[j] = routers[j], routers[i] })
	c.load.split(routers[size:]...)
	c.Split(routers[size:]...)
	time.Sleep(d)
	c.load.heal()
	c.Heal()
	took := c.awaitSettled(3 * time.Second)
	c.t.Logf("one cluster %v after the split healed", took)
}

// pause stops the network of a router for the time d.
func (c *cluster) pause(i int, d time.Duration) {
	c.load.split(i)
	c.Pause(i)
	time.Sleep(d)
	c.load.heal()
	c.Resume(i)
}

// awaitSettled waits until the running routers are one cluster, and returns how long that took. After most, it records a failure.
func (c *cluster) awaitSettled(most time.Duration) time.Duration {
	for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		took := time.Since(began)
		err := c.checkSettled()
		if err == nil {
			return took
		}
		if took >= most {
			c.failf("the routers are not one cluster after %v: %v", most, err)
			return most
		}
	}
}

// checkSettled returns an error unless the running routers are ready, have exactly each other as members, send calls to each
// other, and have the same registrations.
func (c *cluster) checkSettled() error {
	running := c.Running()
	var names []string
	for _, i := range running {
		names = append(names, name(i))
	}
	slices.Sort(names)
	first := c.Router(running[0]).State()
	for _, i := range running {
		state := c.Router(i).State()
		switch {
		case !state.Ready:
			return fmt.Errorf("%s is not ready: %v", state.Replica, c.Router(i).Missing())
		case !slices.Equal(state.Members, names):
			return fmt.Errorf("%s has the members %v, want %v", state.Replica, state.Members, names)
		case state.ListHash != first.ListHash:
			return fmt.Errorf("the registrations of %s and %s differ", first.Replica, state.Replica)
		}
	}
	// The requests take time, so they are sent together.
	up := make([]int, len(running))
	var all sync.WaitGroup
	for k, i := range running {
		all.Go(func() { up[k] = c.linksUp(i) })
	}
	all.Wait()
	for k, i := range running {
		if up[k] != len(running)-1 {
			return fmt.Errorf("%s sends calls to %d routers, want %d", name(i), up[k], len(running)-1)
		}
	}
	return nil
}

// linksUp returns the number of routers to which a router sends calls.
func (c *cluster) linksUp(i int) (up int) {
	var answer v1alpha1.RouterLinks
	must.Succeed(c.t, json.Unmarshal([]byte(c.Admin(i, "/v1/links")), &answer))
	for _, link := range answer.Links {
		if link.Up {
			up++
		}
	}
	return up
}
