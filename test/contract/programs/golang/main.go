// Command golang is the service and the caller of the contract suite in Go. It uses only the public API of the client.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// fields holds the JSON fields of an event that the program prints for the test.
type fields map[string]any

// emit prints an event as one line, in one write.
func emit(event string, f fields) {
	f["event"] = event
	if err := json.NewEncoder(os.Stdout).Encode(f); err != nil {
		log.Fatal(err)
	}
}

func main() {
	var services []*client.Service
	switch role := os.Args[len(os.Args)-1]; role {
	case "service":
		services = append(services, billing())
		if os.Getenv("MAIL") == "1" {
			services = append(services, mail())
		}
	case "caller":
		services = append(services, caller())
	default:
		log.Fatal("usage: golang service|caller")
	}
	if err := run(services); err != nil {
		log.Fatal(err)
	}
}

// run runs the services until SIGTERM, or until one of them fails.
func run(services []*client.Service) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	go func() {
		for _, service := range services {
			<-service.Ready()
		}
		emit("ready", fields{})
	}()
	failures := make([]error, len(services))
	var running sync.WaitGroup
	for i, service := range services {
		running.Go(func() {
			defer stop()
			failures[i] = service.Run(ctx)
		})
	}
	running.Wait()
	return errors.Join(failures...)
}
