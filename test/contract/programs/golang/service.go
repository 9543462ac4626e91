package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func billing() *client.Service {
	service := client.NewService()
	for name := range strings.FieldsSeq(strings.ReplaceAll(os.Getenv("JOBS"), ",", " ")) {
		service.Job(job(service, name))
	}
	if file := os.Getenv("COUNTER_FILE"); file != "" {
		addCounter(service, file)
		return service
	}
	if os.Getenv("LEDGER") == "1" {
		service.Procedure("com.ledger.book", timed(service, wait))
		service.Procedure("com.search.find", timed(service, wait))
	}
	if os.Getenv("UNLISTED") == "1" {
		service.Procedure("com.unlisted.charge", timed(service, wait))
	}
	if os.Getenv("POOL") == "1" {
		service.Procedure("com.pool.work", timed(service, wait))
		return service
	}
	service.Procedure("com.billing.charge", timed(service, wait))
	service.Procedure("com.billing.relay", client.Func(func(ctx context.Context, _ *client.Invocation, uri string) (any, error) {
		result, err := service.Call(ctx, uri)
		if err != nil {
			return nil, err
		}
		return first(result), nil
	}))
	service.Procedure("com.billing.stall", client.Func(func(ctx context.Context, _ *client.Invocation, uri string) (*client.Result, error) {
		return service.Call(ctx, uri, client.Progress(func(*client.Result) { <-ctx.Done() }))
	}))
	service.Procedure("com.billing.nested", client.Func(func(ctx context.Context, call *client.Invocation, id any) (*client.Result, error) {
		executed(call, id)
		return service.Call(ctx, "com.nobody.home", client.CallOptions{Timeout: 300 * time.Millisecond})
	}))
	service.Procedure("com.billing.fail", client.Func(fail))
	service.Procedure("com.billing.block", timed(service, func(_ context.Context, d time.Duration) { time.Sleep(d) }))
	service.Procedure("com.billing.count", client.Func(count))
	service.Procedure("com.billing.announce", func(ctx context.Context, call *client.Invocation) (any, error) {
		var name, verb string
		var tenants any
		if err := call.Decode(&name, &verb, &tenants); err != nil {
			return nil, err
		}
		return nil, service.Publish(ctx, "com.orders", name, client.Options{verb + "_tenant": tenants})
	})
	service.Procedure("com.billing.echo", echo)
	service.Procedure("com.billing.whoami", func(_ context.Context, call *client.Invocation) (any, error) {
		return map[string]any{"authid": call.Caller().AuthID, "attributes": call.Caller().Attributes}, nil
	})
	if os.Getenv("LISTEN") == "1" {
		addSubscriptions(service)
	}
	if os.Getenv("ACTIVE") == "1" {
		go watchActive(service)
	}
	return service
}

func watchActive(service *client.Service) {
	for service.WaitActive(context.Background(), true) == nil {
		emit("active", fields{})
		if service.WaitActive(context.Background(), false) == nil {
			emit("standby", fields{})
		}
	}
}

func addSubscriptions(service *client.Service) {
	service.Subscribe("com.odd", func(e *client.Event) {
		if args := e.Args(); len(args) == 1 && args[0] == "last" {
			emit("heard", fields{})
		}
	})
	service.Subscribe("com.slow", func(*client.Event) {
		emit("handling", fields{})
		time.Sleep(time.Second)
		if _, err := service.Call(context.Background(), "com.store.save"); err == nil {
			emit("handled", fields{})
		}
	})
}

func mail() *client.Service {
	service := client.NewService()
	service.Procedure("com.mail.send", timed(service, wait))
	service.Job(job(service, "mail"))
	return service
}

func executed(call *client.Invocation, id any) {
	emit("executed", fields{"id": id, "term": call.Term(), "hash": call.TransactionHash()})
}

func wait(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// timed returns a handler that works for the milliseconds in its second argument.
func timed(service *client.Service, work func(context.Context, time.Duration)) client.Handler {
	return func(ctx context.Context, call *client.Invocation) (any, error) {
		var id any
		var milliseconds int
		if err := call.Decode(&id, &milliseconds); err != nil {
			return nil, err
		}
		executed(call, id)
		work(ctx, time.Duration(milliseconds)*time.Millisecond)
		if ctx.Err() != nil {
			emit("interrupted", fields{"id": id})
		}
		return map[string]any{"instance": service.Instance(), "term": call.Term()}, nil
	}
}

func fail(_ context.Context, call *client.Invocation, kind string) (any, error) {
	switch kind {
	case "own":
		return nil, &client.Error{URI: "com.billing.declined", Args: []any{"no funds"}}
	case "unavailable":
		executed(call, kind)
		return nil, client.ErrNoSuchProcedure
	case "crash":
		panic("handler broke")
	case "large":
		return strings.Repeat("x", 2<<20), nil
	case "result":
		return make(chan int), nil
	}
	return nil, fmt.Errorf("unknown kind of failure %q", kind)
}

func count(ctx context.Context, call *client.Invocation, n int) (any, error) {
	for i := 1; i <= n; i++ {
		if err := call.Progress(ctx, i); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func echo(_ context.Context, call *client.Invocation) (any, error) {
	kwargs := call.Kwargs()
	if kwargs == nil {
		kwargs = map[string]any{}
	}
	return map[string]any{"args": append([]any{}, call.Args()...), "kwargs": kwargs}, nil
}

func job(service *client.Service, name string) func(context.Context, *client.Lease) error {
	return func(ctx context.Context, lease *client.Lease) error {
		emit("job_started", fields{"job": name, "term": lease.Term})
		switch name {
		case "failing":
			return errors.New("database is down")
		case "returning":
		case "reading":
			if err := read(ctx, service, os.Getenv("POSITION_FILE")); err != nil {
				return err
			}
		case "slow":
			<-ctx.Done()
			emit("job_finishing", fields{"job": name})
			wait(lease.Context(), time.Second)
		default:
			<-ctx.Done()
		}
		emit("job_ended", fields{"job": name, "term": lease.Term, "lost": lease.Context().Err() != nil})
		return nil
	}
}

// read reads the events of com.news from the position in a file, and keeps that file up to date.
func read(ctx context.Context, service *client.Service, file string) error {
	// Ignore the error, because the file does not exist before the first run.
	saved, _ := os.ReadFile(file)
	for entry, err := range service.Events(ctx, "com.news", string(saved)) {
		if err != nil {
			return err
		}
		if entry.Gap {
			emit("gap", fields{})
			continue
		}
		if entry.Event != nil {
			if fmt.Sprint(entry.Event.Args()...) == os.Getenv("STUCK_AT") {
				<-ctx.Done()
				return nil
			}
			emit("received", fields{"args": entry.Event.Args()})
		}
		if err := os.WriteFile(file, []byte(entry.Position), 0o600); err != nil {
			return err
		}
		if entry.Event == nil {
			emit("position", fields{})
		}
	}
	return nil
}
