// Command gateway adds and removes a procedure for each device. See ../../devices_test.go.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// command is an instruction from the test, read from standard input as a line of JSON.
type command struct {
	Do      string
	ID      string
	URI     string
	Options client.RegisterOptions `json:"kwargs"`
	Plans   [][]step               `json:"args"`
}

// step adds a device, or removes it if the gateway has it.
type step struct {
	URI   string
	Pause int // in milliseconds
}

type gateway struct {
	service *client.Service
	// devices maps each device's URI to its *client.ServiceRegistration.
	devices sync.Map
}

func main() {
	g := &gateway{service: client.NewService()}
	g.service.Use(checkCaller)
	go func() {
		<-g.service.Ready()
		emit(map[string]string{"event": "ready"})
		input := json.NewDecoder(os.Stdin)
		for input.More() {
			var c command
			if err := input.Decode(&c); err != nil {
				log.Fatal(err)
			}
			go g.answer(c)
		}
	}()
	g.service.Main()
}

// emit prints an event as one line, in one write.
func emit(fields map[string]string) {
	if err := json.NewEncoder(os.Stdout).Encode(fields); err != nil {
		log.Fatal(err)
	}
}

func checkCaller(ctx context.Context, call *client.Incoming, next func(context.Context) error) error {
	if owner := os.Getenv("OWNER"); owner != "" && call.Sender.AuthID != owner {
		return &client.Error{URI: "com.device.error.stranger"}
	}
	return next(ctx)
}

func (g *gateway) answer(c command) {
	fields := map[string]string{"event": "answer", "id": c.ID}
	err := g.obey(c)
	if refusal, ok := errors.AsType[*client.Error](err); ok && c.Do == "ready" {
		fields["error"] = refusal.URI
	} else if err != nil {
		fields["error"] = err.Error()
	}
	emit(fields)
}

func (g *gateway) obey(c command) error {
	switch c.Do {
	case "add":
		return g.add(c.URI, c.Options)
	case "ready":
		registration, _ := g.devices.Load(c.URI)
		return registration.(*client.ServiceRegistration).Ready(context.Background())
	case "remove":
		g.remove(c.URI)
		return nil
	}
	failures := make([]error, len(c.Plans))
	var running sync.WaitGroup
	for i, plan := range c.Plans {
		running.Go(func() { failures[i] = g.followPlan(plan) })
	}
	running.Wait()
	return errors.Join(failures...)
}

func (g *gateway) add(uri string, options client.RegisterOptions) error {
	registration, err := g.service.Register(uri, func(_ context.Context, call *client.Invocation) (any, error) {
		var id string
		var milliseconds int
		if err := call.Decode(&id, &milliseconds); err != nil {
			return nil, err
		}
		emit(map[string]string{"event": "executed", "id": id})
		time.Sleep(time.Duration(milliseconds) * time.Millisecond)
		return map[string]string{"instance": g.service.Instance(), "uri": uri}, nil
	}, options)
	if err == nil {
		g.devices.Store(uri, registration)
	}
	return err
}

// remove removes a device, and reports whether the gateway had it.
func (g *gateway) remove(uri string) bool {
	registration, found := g.devices.LoadAndDelete(uri)
	if found {
		registration.(*client.ServiceRegistration).Unregister()
	}
	return found
}

func (g *gateway) followPlan(plan []step) error {
	for _, s := range plan {
		if !g.remove(s.URI) {
			if err := g.add(s.URI, client.RegisterOptions{}); err != nil {
				return err
			}
		}
		time.Sleep(time.Duration(s.Pause) * time.Millisecond)
	}
	return nil
}
