// Command caller calls com.example.greet again and again.
package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/examples/go/internal/connection"
	"github.com/wamp-operator/wamp-operator/router/client"
)

func main() { connection.Run(run) }

func run(ctx context.Context, c *client.Client) error {
	for ctx.Err() == nil {
		greeting, err := greet(context.WithoutCancel(ctx), c) // SIGTERM lets the open call finish
		if err != nil {
			fmt.Println("call failed:", err)
		} else {
			fmt.Println(greeting)
		}
		time.Sleep(500 * time.Millisecond)
	}
	return nil
}

func greet(ctx context.Context, c *client.Client) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	result, err := c.Call(ctx, "com.example.greet", "world")
	for notExecuted(err) || lost(err) { // a lost call is repeated only because greet is idempotent
		select {
		case <-ctx.Done():
			return "", err
		case <-time.After(100 * time.Millisecond):
		}
		result, err = c.Call(ctx, "com.example.greet", "world")
	}
	if err != nil {
		return "", err
	}
	var greeting string
	err = result.Decode(&greeting)
	return greeting, err
}

// notExecuted reports whether no callee has executed the call, so that any procedure can be called again.
func notExecuted(err error) bool {
	switch uri(err) {
	case "wamp.error.no_such_procedure", "wamp.error.no_available_callee", "wamp.error.unavailable":
		return true
	}
	return false
}

// lost reports whether the call was lost with a connection or a callee. It may have been executed.
func lost(err error) bool {
	return errors.Is(err, client.ErrLost) || uri(err) == "wamp.error.canceled"
}

func uri(err error) string {
	if answer, ok := errors.AsType[*client.Error](err); ok {
		return answer.URI
	}
	return ""
}
