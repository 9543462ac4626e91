package membership_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// The calls of one caller reach one callee in the order in which they were sent, even over different routes.
// TestCheckOfOrderNoticesFlaw shows that these calls would otherwise overtake each other.
func TestCallsOnDifferentRoutesArriveInOrder(t *testing.T) {
	t.Parallel()
	for _, n := range []int{3, 5} {
		setup{routers: n}.run(t, callInOrder)
	}
}

// callInOrder has a caller at each router call the procedures of a callee at each router. Their policies differ, and so do the
// routes of their calls.
func callInOrder(c *cluster) {
	const procedures, calls = 12, 400
	uri := func(callee, procedure int) string { return fmt.Sprintf("order.c%d.p%d", callee, procedure) }
	for router := range c.Size() {
		callee := c.Join(router)
		last := map[any]int{} // the number of the last call that arrived from each caller
		handle := func(m *wamptest.Message) {
			caller := m.Args[0]
			number, err := strconv.Atoi(m.Args[1].(string))
			if err != nil || number <= last[caller] {
				c.failf("call %v of the caller at %v came after call %d", m.Args[1], caller, last[caller])
			}
			last[caller] = max(last[caller], number)
			time.AfterFunc(time.Millisecond, func() { callee.Yield(m) })
		}
		for k := range procedures {
			_, err := callee.Register(uri(router, k), map[string]any{"invoke": []string{"roundrobin", "single", "first"}[k%3]}, handle)
			must.Succeed(c.t, err)
		}
	}
	var all sync.WaitGroup
	for router := range c.Size() {
		caller := c.Join(router)
		random := rand.New(rand.NewPCG(c.seed, uint64(router)))
		all.Go(func() {
			var replies []<-chan *wamptest.Message
			for number := range calls {
				replies = append(replies, caller.StartCall(uri(random.IntN(c.Size()), random.IntN(procedures)), name(router), fmt.Sprint(number+1)))
				if random.IntN(4) == 0 {
					time.Sleep(time.Duration(random.IntN(3000)) * time.Microsecond)
				}
			}
			for _, reply := range replies {
				_, err := caller.Await(reply)
				if err != nil {
					c.failf("a call from %s failed: %v", name(router), err)
				}
			}
		})
	}
	all.Wait()
}
