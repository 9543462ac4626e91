package calls_test

import (
	"slices"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// With rotation: Replica, each replica keeps its own rotation for its callers. No callee is skipped when callees join or leave, and
// the setting can be changed while callees are registered.
func TestRotationOfEachReplica(t *testing.T) {
	t.Parallel()
	suite.DeclaredVirtually(t, suite.Declaration("invoke: roundrobin", "rotation: Replica"), func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		var callees []*wamptest.Client
		for i := range 3 {
			c, _ := suite.Callee(t, dev, i, "roundrobin")
			callees = append(callees, c)
		}
		turns := func(caller *wamptest.Client, n int) []string {
			var got []string
			for range n {
				got = append(got, suite.Who(t, caller))
			}
			return got
		}
		for i := range dev.Routers {
			caller := suite.Join(t, dev, i)
			if got, want := turns(caller, 5), []string{suite.Name(0), suite.Name(1), suite.Name(2), suite.Name(0), suite.Name(1)}; !slices.Equal(got, want) {
				t.Fatalf("replica %d went to %v, want %v", i, got, want)
			}
		}
		callees[0].Kill()
		for _, r := range dev.Routers {
			suite.Eventually(t, "callee 0 off the list", func() bool { return len(suite.Listed(r)) == 2 })
		}
		suite.Callee(t, dev, 3, "roundrobin")
		for i := range dev.Routers {
			if got, want := turns(suite.Join(t, dev, i), 4), []string{suite.Name(2), suite.Name(3), suite.Name(1), suite.Name(2)}; !slices.Equal(got, want) {
				t.Errorf("after a change of the list replica %d went to %v, want %v", i, got, want)
			}
		}
		rewrite(suite.Declaration("invoke: roundrobin"))
		var got []string
		for i := range 9 {
			got = append(got, suite.Who(t, suite.Join(t, dev, i)))
		}
		if want := []string{suite.Name(1), suite.Name(2), suite.Name(3)}; !slices.Equal(got, slices.Repeat(want, 3)) {
			t.Errorf("with one rotation for the cluster, the calls went to %v, want %v three times", got, want)
		}
		rewrite(suite.Declaration("invoke: roundrobin", "rotation: Replica"))
		if got, want := turns(suite.Join(t, dev, 0), 3), []string{suite.Name(3), suite.Name(1), suite.Name(2)}; !slices.Equal(got, want) {
			t.Errorf("declared to be of each replica again, it went to %v, want %v", got, want)
		}
	})
}

// With rotation: Replica, concurrent calls at one replica are divided exactly evenly among the callees.
func TestRotationOfAReplicaUnderLoad(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: roundrobin", "rotation: Replica"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		var counts [5]int
		var mu sync.Mutex
		for i := range counts {
			c := suite.Join(t, dev, i)
			if _, err := c.Register(suite.URI, map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) {
				mu.Lock()
				counts[i]++
				mu.Unlock()
				c.Yield(m)
			}); err != nil {
				t.Fatal(err)
			}
		}
		var callers sync.WaitGroup
		for range 4 {
			caller := suite.Join(t, dev, 0)
			callers.Go(func() {
				var answers []<-chan *wamptest.Message
				for range 250 {
					answers = append(answers, caller.StartCall(suite.URI))
				}
				for _, answer := range answers {
					if _, err := caller.Await(answer); err != nil {
						t.Error(err)
					}
				}
			})
		}
		callers.Wait()
		for i, n := range counts {
			if n != 200 {
				t.Errorf("%d of 1000 calls went to callee %d, want 200; all counts: %v", n, i, counts)
			}
		}
	})
}

// With rotation: Replica, a callee at its concurrency limit is skipped. Calls wait if all callees are at their limits.
func TestRotationOfAReplicaMindsConcurrency(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: roundrobin", "rotation: Replica"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		boxes := []suite.Inbox{suite.NewInbox(), suite.NewInbox()}
		var clients []*wamptest.Client
		for i, box := range boxes {
			c := suite.Join(t, dev, i+1)
			clients = append(clients, c)
			if _, err := c.Register(suite.URI, map[string]any{"invoke": "roundrobin", "concurrency": 1}, box.Put); err != nil {
				t.Fatal(err)
			}
		}
		caller := suite.Join(t, dev, 0)
		first, second := caller.StartCall(suite.URI), caller.StartCall(suite.URI)
		held := boxes[0].Next(t)
		clients[1].Yield(boxes[1].Next(t), "1")
		if m, err := caller.Await(second); err != nil || m.Args[0] != "1" {
			t.Fatalf("the second call returned %v, %v, want a result from callee 1", m, err)
		}
		for range 3 { // Without the limit, every second call would go to the busy callee.
			answer := caller.StartCall(suite.URI)
			clients[1].Yield(boxes[1].Next(t), "1")
			if _, err := caller.Await(answer); err != nil {
				t.Fatal(err)
			}
		}
		fourth := caller.StartCall(suite.URI)
		waiting := boxes[1].Next(t)
		fifth := caller.StartCall(suite.URI)
		clients[0].Yield(held, "0")
		clients[1].Yield(waiting, "1")
		select {
		case m := <-boxes[0]:
			clients[0].Yield(m, "0")
		case m := <-boxes[1]:
			clients[1].Yield(m, "1")
		}
		for i, answer := range []<-chan *wamptest.Message{first, fourth, fifth} {
			if _, err := caller.Await(answer); err != nil {
				t.Errorf("call %d: unexpected error: %v", i, err)
			}
		}
	})
}
