// Command caller calls com.example.greet again and again.
package main

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/examples/go/internal/connection"
	"github.com/wamp-operator/wamp-operator/router/client"
)

func main() { connection.Run(run) }

func run(ctx context.Context, c *client.Client) error {
	for {
		var greeting string
		result, err := c.Call(ctx, "com.example.greet", "world", client.Options{"timeout": 10 * time.Second})
		if err == nil {
			err = result.Decode(&greeting)
		}
		if err == nil {
			fmt.Println(greeting)
		} else if ctx.Err() == nil {
			fmt.Println("call failed:", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(500 * time.Millisecond):
		}
	}
}
