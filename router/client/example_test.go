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
