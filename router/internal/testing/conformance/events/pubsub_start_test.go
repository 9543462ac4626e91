package events_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A client can connect to a starting router before that router knows the other routers' subscriptions. Its event still reaches
// their subscribers.
func TestEventAtARouterThatStartsReachesItsSubscribers(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		var received atomic.Bool
		subscribeTo(t, c.Join(0), "com.example.started", func(*wamptest.Message) { received.Store(true) })
		<-c.Drain(1)
		var starting sync.WaitGroup
		defer starting.Wait()
		starting.Go(func() { c.Start(1) })
		synctest.Wait()
		if err := c.Join(1).Tell("com.example.started"); err != nil {
			t.Fatal(err)
		}
		c.Eventually("the event has arrived", received.Load)
	})
}

// restartAlone restarts a replica that is cut off from the others. heal ends the partition and waits until the replica has joined.
func restartAlone(c *routertest.Cluster, replica int) (heal func()) {
	<-c.Drain(replica)
	c.Split(replica)
	var starting sync.WaitGroup
	starting.Go(func() { c.Start(replica) })
	synctest.Wait()
	return func() {
		c.Heal()
		starting.Wait()
	}
}

// Logins wait for the other routers only during the first seconds after the start.
func TestRouterThatCannotJoinAdmitsClients(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		defer restartAlone(c, 1)()
		for _, most := range []time.Duration{2100 * time.Millisecond, 50 * time.Millisecond} {
			began := time.Now()
			c.Join(1)
			if took := time.Since(began); took > most {
				t.Errorf("a log-in took %v, want at most %v", took, most)
			}
		}
		if len(c.Router(1).Missing()) == 0 {
			t.Error("the router has joined across the split")
		}
	})
}

func TestWaitForTheJoinEndsWithinTheHandshakeTimeout(t *testing.T) {
	t.Parallel()
	const timeout = 500 * time.Millisecond
	configure := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.HandshakeTimeout = &metav1.Duration{Duration: timeout}
	}
	routertest.Run(t, routertest.Config{Replicas: 3, Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		defer restartAlone(c, 1)()
		began := time.Now()
		c.Join(1)
		took := time.Since(began)
		if took >= timeout {
			t.Errorf("the log-in took %v, and its timeout is %v", took, timeout)
		}
	})
}

// Logins that wait for a router to join the cluster do not delay that router's shutdown.
func TestStopEndsTheWaitForTheJoin(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		defer restartAlone(c, 1)()
		conn := c.Dial(1, wamp.JSON)
		if err := conn.Send(wamptest.Hello(routertest.Realm, wamp.JSON)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond) // Wait for the HELLO to arrive.
		began := time.Now()
		<-c.Drain(1)
		took := time.Since(began)
		if took > 1500*time.Millisecond {
			t.Errorf("the router stopped after %v, want at most 1.5 s", took)
		}
		c.Heal()
		c.Start(1)
	})
}
