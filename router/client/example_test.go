package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const address = "ws://localhost:8080/ws"

func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()

	c, err := client.Dial(ctx, client.Config{Addresses: []string{address}, Realm: "realm1"})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	_, err = c.Register(ctx, "com.example.add", func(_ context.Context, call *client.Invocation) (any, error) {
		var a, b int
		if err := call.Decode(&a, &b); err != nil {
			return nil, err
		}
		return a + b, nil
	})
	if err != nil {
		log.Fatal(err)
	}

	result, err := c.Call(ctx, "com.example.add", 2, 3)
	if err != nil {
		log.Fatal(err)
	}
	var sum int
	if err := result.Decode(&sum); err != nil {
		log.Fatal(err)
	}
	fmt.Println(sum)
}

func ExampleClient_Subscribe() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	c, err := client.Dial(ctx, client.Config{Addresses: []string{address}, Realm: "realm1"})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	taken := make(chan struct{})
	_, err = c.Subscribe(ctx, "com.example.weather.", func(e *client.Event) {
		var degrees float64
		_ = e.Decode(&degrees)
		fmt.Println(e.Topic, degrees)
		close(taken)
	}, client.Options{"match": "prefix"})
	if err != nil {
		log.Fatal(err)
	}
	// A router sends an event to its own publisher only if exclude_me is false.
	err = c.Publish(ctx, "com.example.weather.oslo", -3.5, client.Options{"exclude_me": false})
	if err != nil {
		log.Fatal(err)
	}
	<-taken
}

func ExampleError() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	c, err := client.Dial(ctx, client.Config{Addresses: []string{address}, Realm: "realm1"})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	_, err = c.Register(ctx, "com.example.buy", func(context.Context, *client.Invocation) (any, error) {
		return nil, &client.Error{URI: "com.example.error.sold_out", Args: []any{"none left"}}
	})
	if err != nil {
		log.Fatal(err)
	}
	_, err = c.Call(ctx, "com.example.buy", "chair")
	if e, ok := errors.AsType[*client.Error](err); ok {
		fmt.Println(e.URI, e.Args)
	}
}

func ExampleService() {
	service := client.NewService()
	service.Procedure("com.example.greet", client.Func(func(_ context.Context, _ *client.Invocation, name string) (string, error) {
		return "Hello " + name, nil
	}))
	service.Subscribe("com.example.greeting", func(e *client.Event) { fmt.Println(e.Args()...) })
	service.Main()
}

func ExampleService_Call() {
	service := client.NewService()
	go service.Main()

	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	result, err := service.Call(ctx, "com.example.price", "chair", client.CallOptions{Idempotent: true})
	switch {
	case errors.Is(err, client.ErrNotExecuted):
		fmt.Println("no callee has received the call:", err)
	case err != nil:
		fmt.Println("the call may have run:", err)
	default:
		fmt.Println(result.Args()...)
	}
}

func ExampleService_CallAll() {
	service := client.NewService()
	go service.Main()

	outcomes, err := service.CallAll(context.Background(), "com.example.reload", client.CallOptions{Timeout: 10 * time.Second})
	if err != nil {
		log.Fatal(err)
	}
	for _, outcome := range outcomes {
		fmt.Println(outcome.Instance, outcome.Err)
	}
}

func ExampleService_Publish() {
	service := client.NewService()
	go service.Main()

	err := service.Publish(context.Background(), "com.example.weather.oslo", -3.5, client.PublishOptions{Retain: true})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleService_Job() {
	service := client.NewService()
	// The procedure names the WampService whose active instance runs the job.
	service.Procedure("com.example.status", func(context.Context, *client.Invocation) (any, error) { return "ok", nil })
	service.Job(func(ctx context.Context, lease *client.Lease) error {
		for {
			select {
			case <-time.After(time.Minute):
				fmt.Println("sending reminders in term", lease.Term)
			case <-ctx.Done():
				return nil
			}
		}
	})
	service.Main()
}

func ExampleProgress() {
	service := client.NewService()
	service.Procedure("com.example.count", func(ctx context.Context, call *client.Invocation) (any, error) {
		for n := range 3 {
			if err := call.Progress(ctx, n); err != nil {
				return nil, err
			}
		}
		return nil, nil
	})
	go service.Main()

	show := client.Progress(func(part *client.Result) { fmt.Println(part.Args()...) })
	if _, err := service.Call(context.Background(), "com.example.count", show); err != nil {
		log.Fatal(err)
	}
}

func ExampleSetup() {
	service := client.NewService(func(cfg *client.Config) {
		cfg.OnConnect = func(_ context.Context, setup *client.Setup) {
			// After a reconnect, this handler replaces the one of the previous session.
			_, err := setup.Subscribe("com.example.inbox."+setup.AuthID, func(e *client.Event) { fmt.Println(e.Args()...) })
			if err != nil {
				log.Print(err)
			}
		}
	})
	service.Main()
}
