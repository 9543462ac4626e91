package routertest

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func serve(t *testing.T, callee *wamptest.Client, answer string) {
	t.Helper()
	if _, err := callee.Register("a.p", map[string]any{"invoke": "first"}, func(m *wamptest.Message) { callee.Yield(m, answer) }); err != nil {
		t.Fatal(err)
	}
}

func TestFaultsReachTheRouters(t *testing.T) {
	t.Parallel()
	start := func(c *Cluster, i int) { c.Start(i) }
	for name, fault := range map[string]struct{ begin, end func(*Cluster, int) }{
		"drain":     {func(c *Cluster, i int) { <-c.Drain(i) }, start},
		"kill":      {(*Cluster).Kill, start},
		"power off": {(*Cluster).PowerOff, start},
		"pause":     {(*Cluster).Pause, (*Cluster).Resume},
		"split":     {func(c *Cluster, i int) { c.Split(i) }, func(c *Cluster, _ int) { c.Heal() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			Run(t, Config{Replicas: 3}, func(t *testing.T, c *Cluster) {
				serve(t, c.Join(0), "active")
				serve(t, c.Join(1), "standby")
				caller := c.Join(2)
				if got, err := caller.Call("a.p", make([]byte, 1<<20)); err != nil || got.Args[0] != "active" {
					t.Fatalf("call before the fault = %v, %v; want the result active", got, err)
				}
				fault.begin(c, 0)
				time.Sleep(3 * time.Second)
				if got, err := caller.Call("a.p"); err != nil || got.Args[0] != "standby" {
					t.Fatalf("call during the fault = %v, %v; want the result standby", got, err)
				}
				fault.end(c, 0)
				c.Settle()
				if ready := c.Metrics().Sum("ready"); ready != 3 {
					t.Errorf("%v replicas are ready, want 3", ready)
				}
			})
		})
	}
}

func TestDeclare(t *testing.T) {
	t.Parallel()
	Everywhere(t, Config{}, func(t *testing.T, c *Cluster) {
		c.Declare(OpenRealm + Procedure("a.p", "hold: 30s"))
		began := time.Now()
		_, err := c.Join(2).Call("a.p")
		if took := time.Since(began).Round(time.Second); wamptest.URI(err) != wamp.ErrNoSuchProcedure || took != 30*time.Second {
			t.Errorf("the held call ended with %v after %v, want no_such_procedure after 30s", err, took)
		}
	})
}
