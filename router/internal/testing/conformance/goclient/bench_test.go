package goclient_test

import (
	"context"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// BenchmarkCall measures a call through a router in the same process, so the allocations include caller, callee and router.
// `make bench BENCH='-only clients'` measures clients alone.
func BenchmarkCall(b *testing.B) {
	r := start(b, 1).Routers[0]
	callee, caller := connect(b, r), connect(b, r)
	register(b, callee, "com.example.echo", echo)
	b.Run("Call", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := caller.Call(context.Background(), "com.example.echo", "sixteen letters."); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("Go, 64 in flight", func(b *testing.B) {
		b.ReportAllocs()
		var all sync.WaitGroup
		room := make(chan struct{}, 64)
		for b.Loop() {
			room <- struct{}{}
			all.Add(1)
			caller.Go(context.Background(), func(_ *client.Result, err error) {
				if err != nil {
					b.Error(err)
				}
				<-room
				all.Done()
			}, "com.example.echo", "sixteen letters.")
		}
		all.Wait()
	})
}
