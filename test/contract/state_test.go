package contract

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const counterService = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: counter}
spec:
  clusterRef: {name: contract}
  realm: realm1
  invoke: first
  hold: 5m
  procedures: [{uri: com.counter., match: prefix}]
  failover: {prefer: [preferred-*], failbackAfter: 1s, returnWithin: 1m, unresponsiveAfter: 5m, unreachableAfter: 1m}
`

// counter is a service whose count lives in the memory of its active instance, under a constant load of increments.
type counter struct {
	*fixture
	load
	documents string // the routers' documents, which end with counterService
	file      string // where the count is saved
	release   int    // each release adds a procedure
	started   int
	active    *process
}

// A counter that only while_active saves loses and repeats no increment in planned changes: 5 at the gate, and 50 at LEVEL=long.
func keptState(t *testing.T, f *fixture) {
	f.start(setup{routers: 3, documents: counterService})
	documents, err := os.ReadFile(filepath.Join(f.dir, "documents.yaml"))
	must.Succeed(t, err)
	c := &counter{fixture: f, documents: string(documents), file: f.write("count", "0")}
	c.load = load{caller: f.caller(), next: func(id string, number int) command {
		return callOf(id, "com.counter.add", number%30*10)
	}}
	c.active = c.startInstance("first")
	rounds := 1
	if testrun.AtLeast(testrun.Long) {
		rounds = 10
	}
	for range rounds {
		c.replace("sigterm", func(*process) { c.active.signal(syscall.SIGTERM) })
		c.replace("switchover", c.switchTo)
		c.replace("drain", c.drainActive)
		c.replace("preferred", nil)
		c.release++
		c.replace("release", nil)
		c.restartRouters()
	}
	c.verifyCount()
}

// Handlers of events call their own service during a handover, at both instances. A stop fails if its save does.
func eventsInKeptState(t *testing.T, f *fixture) {
	f.start(setup{documents: strings.Replace(counterService, "failover: {", "failover: {finishWithin: 5m, ", 1)})
	file := f.write("count", "0")
	start := func(name string) *process { return f.service(name, "COUNTER_FILE="+file, "RELEASE=0") }
	publisher := f.peer(0)
	expectSaved := func(want string) {
		t.Helper()
		if saved := string(must.Value(os.ReadFile(file))); saved != want {
			t.Errorf("saved count = %s, want %s", saved, want)
		}
	}
	one := start("one")
	one.first("loaded", "")
	two := start("two")
	for range 3 {
		must.Succeed(t, publisher.Publish(t.Context(), "com.counted", 50, false))
	}
	must.Succeed(t, publisher.Publish(t.Context(), "com.counted", 300, true))
	two.first("counting", "")
	one.stop()
	two.first("counted", "")
	two.stop()
	expectSaved("5")

	three := start("three")
	three.first("loaded", "")
	must.Succeed(t, os.Remove(file))
	must.Succeed(t, os.Mkdir(file, 0o700)) // makes the save fail
	three.signal(syscall.SIGTERM)
	if code := three.exitCode(); code != 1 {
		t.Errorf("the instance exited with %d after a failed save, want status 1", code)
	}
}

func (c *counter) startInstance(kind string) *process {
	c.started++
	p := c.launch("service", fmt.Sprint(kind, "-", c.started), "COUNTER_FILE="+c.file, fmt.Sprint("RELEASE=", c.release))
	c.until(p.name+" to be ready", func() bool { return len(p.all("ready", "")) > 0 || !p.Running() })
	p.first("ready", "")
	return p
}

// replace starts a standby, and stops the active instance once the standby has taken over. order, if set, begins the handover.
func (c *counter) replace(kind string, order func(standby *process)) {
	c.awaitProgress()
	next := c.startInstance(kind)
	if order != nil {
		order(next)
	}
	c.until(next.name+" to load", func() bool { return len(next.all("loaded", "")) > 0 })
	if kind != "sigterm" {
		c.active.signal(syscall.SIGTERM)
	}
	if code := c.active.exitCode(); code != 0 {
		c.t.Errorf("%s exited with %d, want status 0", c.active.name, code)
	}
	c.active = next
}

func (c *counter) switchTo(standby *process) {
	admin := c.peer(0)
	defer admin.Close()
	c.during("the switchover", func() error {
		_, err := admin.Call(c.t.Context(), "wamp.registration.switchover", client.Kwargs{"service": "counter", "to": standby.name})
		return err
	})
}

func (c *counter) drainActive(*process) {
	c.write("documents.yaml", c.documents+"  traffic: [{instances: "+c.active.name+", percent: 0}]\n")
}

func (c *counter) restartRouters() {
	standby := c.startInstance("standby")
	for i := range c.routers {
		c.awaitProgress()
		c.during("the router to stop", func() error { return c.routers[i].Terminate(patience) })
		c.startRouter(i)
		c.during("the router to be ready", func() error { return c.awaitReady(i) })
	}
	c.awaitProgress()
	standby.stop()
}

// verifyCount checks that the answers are the numbers from 1 on, each once, and that the last instance saves the highest.
func (c *counter) verifyCount() {
	c.load.caller.nth(c.begun, "answer", "")
	var counts []int
	for _, answer := range c.load.caller.all("answer", "") {
		n, err := strconv.Atoi(string(answer.Result))
		if err != nil {
			c.t.Fatalf("call %s failed: %s", answer.ID, answer.Error)
		}
		counts = append(counts, n)
	}
	slices.Sort(counts)
	for i, n := range counts {
		if n != i+1 {
			c.t.Fatalf("the answer after %d is %d", i, n)
		}
	}
	c.active.stop()
	saved, err := os.ReadFile(c.file)
	must.Succeed(c.t, err)
	if string(saved) != strconv.Itoa(len(counts)) {
		c.t.Errorf("saved count = %s, want %d", saved, len(counts))
	}
	c.t.Logf("%d increments in %d instances", len(counts), c.started)
}
