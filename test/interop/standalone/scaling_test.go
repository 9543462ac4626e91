package standalone

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// offerShop connects two instances of the service com.shop to a router, and waits until one is active. They answer with
// their term. They also share the procedure com.pool.work, whose owner changes with the routers.
func (c *sizedCluster) offerShop(number int) {
	term := func(_ context.Context, call *client.Invocation) (any, error) { return call.Term(), nil }
	var instance *client.Client
	for _, name := range []string{"a", "b"} {
		instance = c.joinAt(c.urlOf(number), name)
		_, err := instance.Register(c.ctx, "com.shop.term", term, client.Options{"invoke": "first"})
		must.Succeed(c.t, err)
		_, err = instance.Register(c.ctx, "com.pool.work", term, client.Options{"invoke": "roundrobin"})
		must.Succeed(c.t, err)
	}
	c.require("an instance is active", func() bool {
		_, err := instance.Call(c.ctx, "com.shop.term")
		return err == nil
	})
}

// manualScaler resizes a cluster by following the numbered steps in docs/standalone.md, while a caller at each router keeps calling.
type manualScaler struct {
	*sizedCluster
	page string
	// stopCalling holds, for each running router, the function that stops its caller.
	stopCalling []func()

	mu       sync.Mutex
	terms    map[uint64]bool
	failures []string
}

// steps returns the numbered list that follows a line of the page.
func (m *manualScaler) steps(line string) []string {
	_, rest, _ := strings.Cut(m.page, line+"\n\n")
	list, _, _ := strings.Cut(rest, "\n\n")
	steps := regexp.MustCompile(`(?m)^\d\. `).Split(list, -1)[1:]
	if len(steps) == 0 {
		m.t.Fatalf("standalone.md has no steps after %q", line)
	}
	return steps
}

// follow performs the manual's steps for changing the cluster to size routers.
func (m *manualScaler) follow(steps []string, size int) {
	for _, step := range steps {
		switch {
		case strings.HasPrefix(step, "Start the new router"):
			m.startNext(1)
			m.callAtLast()
		case strings.HasPrefix(step, "Stop the"):
			last := len(m.stopCalling) - 1
			m.stopCalling[last]()
			m.stopCalling = m.stopCalling[:last]
			m.stopLast()
		case strings.Contains(step, "`replicas` in `peers.yaml` by one"):
			m.setPeers(size)
		case strings.Contains(step, "`replicas` of the WampCluster by one"):
			m.setReplicas(size)
			m.awaitCheck()
		default:
			m.t.Fatalf("this test does not know the step %q", step)
		}
	}
}

// callAtLast starts a caller of com.shop.term and com.pool.work at the highest-numbered router, and adds its stop function
// to stopCalling.
func (m *manualScaler) callAtLast() {
	caller := m.joinAt(m.urlOf(len(m.running)-1), "caller")
	calling, cancel := context.WithCancel(m.ctx)
	var done sync.WaitGroup
	done.Go(func() {
		for calling.Err() == nil {
			m.call(caller, "com.shop.term")
			m.call(caller, "com.pool.work")
			time.Sleep(20 * time.Millisecond)
		}
	})
	stop := func() {
		cancel()
		done.Wait()
		caller.Close()
	}
	m.t.Cleanup(stop)
	m.stopCalling = append(m.stopCalling, stop)
}

func (m *manualScaler) call(caller *client.Client, procedure string) {
	var term uint64
	result, err := caller.Call(m.ctx, procedure)
	if err == nil {
		err = result.Decode(&term)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		m.failures = append(m.failures, err.Error())
	}
	if term != 0 {
		m.terms[term] = true
	}
}

// The test goes from one router to five, replaces one, and goes back to one.
func TestScalingByTheManual(t *testing.T) {
	testrun.Need(t, testrun.Long)
	f := newFixture(t)
	c := newSizedCluster(f, "router-", 1)
	m := &manualScaler{sizedCluster: c, page: f.read("../../../docs/standalone.md"), terms: map[uint64]bool{}}
	c.startNext(1)
	c.offerShop(0)
	m.callAtLast()
	for size := 2; size <= maxRouters; size++ {
		m.follow(m.steps("To add a router:"), size)
	}
	m.follow(m.steps("To replace a router:"), maxRouters)
	remove := m.steps("To remove a router:")
	for size := maxRouters - 1; size > 1; size-- {
		m.follow(remove, size)
	}
	// The manual swaps the first two steps when going from two routers to one.
	slices.Reverse(remove[:2])
	m.follow(remove, 1)
	c.awaitCheck()
	m.stopCalling[0]()
	if len(m.terms) != 1 || len(m.failures) > 0 {
		t.Errorf("the callers saw %d terms and the errors %q, want one term and no error", len(m.terms), m.failures)
	}
}

// If four unnumbered routers run with replicas: 3, status --check names the surplus as a risk and still passes.
func TestStatusNamesSurplusRoutersAndStillPasses(t *testing.T) {
	f := newFixture(t)
	const surplus = "4 routers run, but replicas of the WampCluster is 3"
	c := newSizedCluster(f, "", 3)
	c.startNext(4)
	c.offerShop(0)
	_, risks, _ := strings.Cut(c.awaitCheck(), "Risks:")
	if !strings.Contains(strings.Join(strings.Fields(risks), " "), surplus) {
		t.Errorf("status has the risks %q, want %q", risks, surplus)
	}
	if !strings.Contains(c.logOf(0), surplus) {
		t.Errorf("the router has not logged %q", surplus)
	}
}

// Routers whose numbers exceed replicas do not count toward a majority. Five routers run with replicas: 3, and router 0
// loses routers 1 and 2. It must stop serving, because those two could be a majority on the other side of a split.
func TestRoutersThatAreLeftOutMakeNoMajority(t *testing.T) {
	f := newFixture(t)
	c := newSizedCluster(f, "router-", 3)
	c.startNext(5)
	c.offerShop(0)
	caller := c.joinAt(c.urlOf(0), "caller")
	for _, process := range c.running[1:3] {
		must.Succeed(f.t, process.Kill())
	}
	c.require("both routers are gone", func() bool { return strings.Count(c.logOf(0), "link to router broke") >= 2 })
	// Wait for the killed routers' last votes for the active instance to expire.
	time.Sleep(time.Second)
	if _, err := caller.Call(f.ctx, "com.shop.term"); err == nil {
		t.Error("the call was answered without a majority")
	}
}
