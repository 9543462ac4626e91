// Command caller calls com.example.greet again and again.
package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func main() {
	service := client.NewService()
	go greetForever(service)
	service.Main() // at SIGTERM it waits for the open call
}

func greetForever(service *client.Service) {
	options := client.CallOptions{Idempotent: true, Timeout: 10 * time.Second}
	for {
		result, err := service.Call(context.Background(), "com.example.greet", "world", options)
		switch {
		case errors.Is(err, client.ErrClosed):
			return
		case err != nil:
			fmt.Println("call failed:", err)
		default:
			fmt.Println(result.Args()...)
		}
		time.Sleep(500 * time.Millisecond)
	}
}
