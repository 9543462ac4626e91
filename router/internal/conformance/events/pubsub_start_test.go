package events_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/wamptest"
)

// A client that knows the address of a router connects before that router has the lists of the others.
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

// Log-ins wait for the other routers only during the first seconds after the start.
func TestRouterThatCannotJoinAdmitsClients(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		<-c.Drain(1)
		c.Split(1)
		var starting sync.WaitGroup
		defer starting.Wait()
		defer c.Heal()
		starting.Go(func() { c.Start(1) })
		synctest.Wait()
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
