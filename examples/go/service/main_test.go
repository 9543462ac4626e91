package main

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// connect returns a client of a router that runs in the test.
func connect(t *testing.T) *client.Client {
	dev, err := router.StartDev(router.DevConfig{
		Replicas: 3, Listen: "127.0.0.1:0", Documents: []string{"../../wamp.yaml"},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	if err := dev.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	c, err := client.Dial(t.Context(), client.Config{
		Addresses: []string{"ws://" + dev.Routers[0].Address()}, Realm: "realm1",
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestGreet(t *testing.T) {
	t.Setenv("INSTANCE", "test")
	c := connect(t)
	if _, err := c.Register(t.Context(), "com.example.greet", greeter(c), client.Options{"invoke": "first"}); err != nil {
		t.Fatal(err)
	}
	result, err := c.Call(t.Context(), "com.example.greet", "Ann")
	if err != nil {
		t.Fatal(err)
	}
	if got := result.Args()[0]; got != "Hello Ann, from test" {
		t.Errorf("got %q", got)
	}
}
