package programs

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// This scenario switches a service over while its overlapping calls call back into it, through a callee at an older router.
func TestSwitchoverWithCallbacksThroughAnOlderRouter(t *testing.T) {
	const (
		work  = 4 * time.Second
		every = 400 * time.Millisecond
	)
	run := func(f *fixture) string {
		var answered atomic.Int32
		for _, name := range []string{"a", "b"} {
			instance := f.join(name)
			handler := func(ctx context.Context, call *client.Invocation) (any, error) {
				if len(call.Args()) == 0 {
					return nil, nil
				}
				time.Sleep(work)
				_, err := instance.Call(ctx, "com.relay.back")
				return nil, err
			}
			_, err := instance.Register(f.ctx, "com.shop.", handler, client.Options{"invoke": "first", "match": "prefix"})
			must.Succeed(f.t, err)
		}
		relay := f.joinSecond("relay")
		_, err := relay.Register(f.ctx, "com.relay.back", func(ctx context.Context, _ *client.Invocation) (any, error) {
			_, err := relay.Call(ctx, "com.shop.price")
			return nil, err
		})
		must.Succeed(f.t, err)

		caller := f.joinSecond("caller")
		f.await(func() bool {
			_, err := caller.Call(f.ctx, "com.shop.order", "first")
			return err == nil
		})
		switched := make(chan error, 1)
		var calls sync.WaitGroup
		var failed atomic.Int32
		for len(switched) == 0 {
			calls.Go(func() {
				_, err := caller.Call(f.ctx, "com.shop.order", "book", client.CallOptions{Timeout: 10 * time.Second})
				if err != nil {
					failed.Add(1)
				}
				if answered.Add(1) == 3 {
					_, err = caller.Call(f.ctx, "wamp.registration.switchover", "com.shop.", client.Kwargs{"match": "prefix"})
					switched <- err
				}
			})
			time.Sleep(every)
		}
		calls.Wait()
		must.Succeed(f.t, <-switched)
		return fmt.Sprint(failed.Load(), " calls failed")
	}
	compare(t, scenario{release: "0.6.0", mixed: true, documents: service("shop", "first"), outcome: "0 calls failed", run: run})
}
