// Command service answers com.example.greet. Start it twice: the first is active, the second stands by.
package main

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/examples/go/internal/connection"
	"github.com/wamp-operator/wamp-operator/router/client"
)

func main() { connection.Run(run) }

func greeter(c *client.Client) client.Handler {
	instance := connection.Instance()
	return func(ctx context.Context, call *client.Invocation) (any, error) {
		var name string
		if err := call.Decode(&name); err != nil {
			return nil, err
		}
		if err := c.Publish(ctx, "com.example.greeting", name, instance); err != nil {
			return nil, err
		}
		time.Sleep(200 * time.Millisecond) // the work
		return fmt.Sprintf("Hello %s, from %s", name, instance), nil
	}
}

func run(ctx context.Context, c *client.Client) error {
	registration, err := c.Register(ctx, "com.example.greet", greeter(c), client.Options{"invoke": "first"})
	if err != nil {
		return err
	}
	// Start and stop here whatever only the active instance does.
	err = registration.OnActive(ctx, func(a client.Activation) {
		if a.Active {
			fmt.Println(connection.Instance(), "is active")
		} else {
			fmt.Println(connection.Instance(), "is standby")
		}
	})
	if err != nil {
		return err
	}

	select {
	case <-registration.Done():
		return registration.Err()
	case <-ctx.Done():
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()
	return c.Shutdown(ctx) // unregisters, and finishes the running calls
}
