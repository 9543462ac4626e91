// Command subscriber prints the events of com.example.greeting.
package main

import (
	"context"
	"fmt"

	"github.com/wamp-operator/wamp-operator/examples/go/internal/connection"
	"github.com/wamp-operator/wamp-operator/router/client"
)

func main() { connection.Run(run) }

func run(ctx context.Context, c *client.Client) error {
	subscription, err := c.Subscribe(ctx, "com.example.greeting", func(e *client.Event) {
		var name, instance string
		if err := e.Decode(&name, &instance); err != nil {
			fmt.Println("invalid event:", err)
			return
		}
		fmt.Println(instance, "greets", name)
	})
	if err != nil {
		return err
	}
	fmt.Println("subscribed")
	select {
	case <-subscription.Done():
		return subscription.Err()
	case <-ctx.Done():
		return nil
	}
}
