// Command soak is the Go client of the soak test. ../soak.py documents its procedures.
package main

import (
	"context"
	"errors"
	"runtime"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

var service = client.NewService()

func main() {
	last := client.RegisterOptions{Invoke: "last"}
	service.Procedure("com.go.echo.", client.Func(echo), client.RegisterOptions{Invoke: "last", Match: "prefix"})
	service.Procedure("com.go.use", client.Func(use), last)
	service.Procedure("com.go.forget", client.Func(forget), last)
	service.Procedure("com.go.measure", measure, last)
	service.Follow("com.news", func(*client.Event) {}, func() {})
	service.Main()
}

func echo(_ context.Context, _ *client.Invocation, value string) (string, error) { return value, nil }

func use(ctx context.Context, _ *client.Invocation, name string) (any, error) {
	topic := "com.go.topic." + name
	waiting, received := context.WithCancel(ctx)
	defer received()
	subscription, err := service.Client().Subscribe(ctx, topic, func(*client.Event) { received() })
	if err != nil {
		return nil, err
	}
	if err := service.Publish(ctx, topic, client.Options{"exclude_me": false}); err != nil {
		return nil, err
	}
	<-waiting.Done()
	_, err = service.Call(ctx, "com.go.echo."+name, name)
	return nil, errors.Join(err, subscription.Unsubscribe(ctx))
}

func forget(ctx context.Context, _ *client.Invocation, name string) (string, error) {
	_, err := service.Call(ctx, "com.forgetful."+name, client.CallOptions{Timeout: 100 * time.Millisecond})
	if failure, ok := errors.AsType[*client.Error](err); ok {
		return failure.URI, nil
	}
	return "answered", err
}

func measure(context.Context, *client.Invocation) (any, error) {
	runtime.GC()
	// A sync.Pool is emptied only by the second collection.
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return map[string]any{"heap": stats.HeapAlloc, "tasks": runtime.NumGoroutine()}, nil
}
