package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// addCounter adds a counter that only WhileActive saves, and one procedure for each release.
func addCounter(service *client.Service, file string) {
	var count atomic.Int64
	service.WhileActive(func(ctx context.Context, tenure *client.Tenure) error {
		saved, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		wait(ctx, 50*time.Millisecond)
		loaded, err := strconv.ParseInt(string(saved), 10, 64)
		if err != nil {
			return err
		}
		count.Store(loaded)
		emit("loaded", fields{"term": tenure.Term()})
		if err := tenure.Serve(); err != nil {
			return err
		}
		last := count.Load()
		wait(ctx, 50*time.Millisecond)
		return os.WriteFile(file, fmt.Append(nil, last), 0o600)
	})
	add := client.Func(func(ctx context.Context, _ *client.Invocation, milliseconds int) (int64, error) {
		wait(ctx, time.Duration(milliseconds)*time.Millisecond)
		return count.Add(1), nil
	})
	service.Procedure("com.counter.add", add)
	release, _ := strconv.Atoi(os.Getenv("RELEASE"))
	for i := range release {
		service.Procedure(fmt.Sprint("com.counter.add", i), add)
	}
	service.Subscribe("com.counted", func(e *client.Event) {
		var milliseconds int
		var evenAsStandby bool
		err := e.Decode(&milliseconds, &evenAsStandby)
		if active, _ := service.Active(); err != nil || (!active && !evenAsStandby) {
			return
		}
		emit("counting", fields{})
		time.Sleep(time.Duration(milliseconds) * time.Millisecond)
		if _, err := service.Call(e.Context(), "com.counter.add", 0); err == nil {
			emit("counted", fields{})
		}
	})
}
