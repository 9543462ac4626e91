// This program registers a procedure for each device that is attached to the gateway.
package main

import (
	"context"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/client"
)

type gateway struct {
	service *client.Service

	mu      sync.Mutex
	devices map[string]*client.ServiceRegistration
}

func (g *gateway) attach(device string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.devices[device] != nil {
		return nil
	}
	read := func(context.Context, *client.Invocation) (any, error) {
		return device + " at " + g.service.Instance(), nil
	}
	registration, err := g.service.Register("device."+device+".read", read)
	if err != nil {
		return err
	}
	g.devices[device] = registration
	return nil
}

func (g *gateway) detach(device string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if registration := g.devices[device]; registration != nil {
		registration.Unregister()
		delete(g.devices, device)
	}
}

func main() {
	service := client.NewService()
	g := &gateway{service: service, devices: map[string]*client.ServiceRegistration{}}

	// A real gateway calls attach and detach when it discovers or loses a device.
	prefix := "gateway." + service.Instance()
	service.Procedure(prefix+".attach", client.Func(func(_ context.Context, _ *client.Invocation, device string) (any, error) {
		return nil, g.attach(device)
	}))
	service.Procedure(prefix+".detach", client.Func(func(_ context.Context, _ *client.Invocation, device string) (any, error) {
		g.detach(device)
		return nil, nil
	}))
	service.Main()
}
