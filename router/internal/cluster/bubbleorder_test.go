package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// orderRecorder is one callee of many procedures. It records the order in which the calls of each caller arrive.
type orderRecorder struct {
	plainCallee
	mu    sync.Mutex
	last  map[uint64]uint64 // number of the last call that arrived from each caller
	early map[calls.Caller]*calls.Delivery
	wrong []string
	calls int
	kept  int
}

func (c *orderRecorder) Deliver(d *calls.Delivery) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := *d
	own.Payload = d.Payload.Clone()
	if d.Early {
		c.kept++
		c.early[d.Caller] = &own
		return nil
	}
	c.invoke(&own)
	return nil
}

func (c *orderRecorder) Release(_ wamp.ID, caller calls.Caller) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := c.early[caller]; d != nil {
		delete(c.early, caller)
		c.invoke(d)
	}
}

func (c *orderRecorder) invoke(d *calls.Delivery) {
	caller, number := binary.BigEndian.Uint64(d.Payload.Args), binary.BigEndian.Uint64(d.Payload.Args[8:])
	if last := c.last[caller]; number <= last {
		c.wrong = append(c.wrong, fmt.Sprintf("call %d of caller %d came after call %d", number, caller, last))
	}
	c.last[caller] = max(c.last[caller], number)
	c.calls++
	time.AfterFunc(time.Millisecond, func() { d.Caller.Answer(&calls.Answer{}) })
}

func (c *orderRecorder) WaitRoom(context.Context) error { return nil }

type discardingCaller struct {
	plainCaller
	number int // makes each call's Caller distinct
}

func (*discardingCaller) Answer(*calls.Answer) {}

// The calls of one caller reach one callee in the order in which they were sent, even over different routes.
func TestBubbleCallsInOrder(t *testing.T) {
	t.Parallel()
	for _, n := range []int{3, 5} {
		inBubble(t, n, func(b *bubble) {
			if wrong, kept := b.callInOrder(n); len(wrong) > 0 {
				b.failf("%d calls arrived out of order, want none; the first: %s", len(wrong), wrong[0])
			} else if kept == 0 {
				b.failf("no call was held back, so the test did not exercise the ordering")
			}
		})
	}
}

// callInOrder runs the calls. It returns those that arrived after a later call, and the number that were held back to keep the order.
func (b *bubble) callInOrder(n int) (wrong []string, kept int) {
	const procedures, perCaller = 12, 400
	var callees []*orderRecorder
	for i, node := range b.live() {
		c := &orderRecorder{last: map[uint64]uint64{}, early: map[calls.Caller]*calls.Delivery{}}
		callees = append(callees, c)
		for k := range procedures {
			uri := fmt.Sprintf("order.c%d.p%d", i, k)
			if err := register(b.t, node.Realm("order"), uri, []registry.Policy{registry.RoundRobin, registry.Single, registry.First}[k%3], wamp.ID(1000+i), c); err != nil {
				b.t.Fatal(err)
			}
		}
	}
	var all sync.WaitGroup
	for i, node := range b.live() {
		random := rand.New(rand.NewPCG(b.seed, uint64(i)))
		all.Go(func() {
			var order calls.Order
			for number := range perCaller {
				uri := fmt.Sprintf("order.c%d.p%d", random.IntN(n), random.IntN(procedures))
				payload := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(i)), uint64(number+1))
				c := &calls.Call{URI: uri, Caller: &discardingCaller{number: number}, Payload: wamp.Payload{Args: payload}, Order: &order}
				for w := node.Realm("order").Call(c); w != nil; w = node.Realm("order").Call(c) {
					_ = w.WaitRoom(context.Background())
				}
				if random.IntN(4) == 0 {
					time.Sleep(time.Duration(random.IntN(3000)) * time.Microsecond)
				}
			}
		})
	}
	all.Wait()
	time.Sleep(5 * time.Second)
	arrived := 0
	for _, c := range callees {
		c.mu.Lock()
		wrong, kept, arrived = append(wrong, c.wrong...), kept+c.kept, arrived+c.calls
		c.mu.Unlock()
	}
	if arrived != n*perCaller {
		b.failf("%d of %d calls arrived", arrived, n*perCaller)
	}
	return wrong, kept
}

func (*orderRecorder) Load(wamp.ID) (open, limit int) { return 0, 0 }
