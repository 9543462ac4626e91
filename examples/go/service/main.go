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

// backgroundJob runs in the active instance alone. Pass lease.Term to your database as a fencing token.
func backgroundJob(ctx context.Context, lease *client.Lease) {
	fmt.Println(connection.Instance(), "is active")
	for ctx.Err() == nil {
		time.Sleep(100 * time.Millisecond) // one step of the work
	}
	fmt.Println(connection.Instance(), "is standby")
}

func run(ctx context.Context, c *client.Client) error {
	registration, err := c.Register(ctx, "com.example.greet", greeter(c), client.Options{"invoke": "first"})
	if err != nil {
		return err
	}
	fmt.Println(connection.Instance(), "is standby")
	if err := registration.WhileActive(ctx, backgroundJob); err != nil { // until SIGTERM
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()
	return c.Shutdown(ctx) // unregisters, and finishes the running calls
}
