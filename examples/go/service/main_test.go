package main

import (
	"os"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// startRouters starts three routers that run in the test, and returns the address of one.
func startRouters(t *testing.T) string {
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
	return "ws://" + dev.Routers[0].Address()
}

func TestGreet(t *testing.T) {
	address := startRouters(t)
	t.Setenv("WAMP_ADDRESS", address)
	t.Setenv("INSTANCE", "test")
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		main()
	}()

	caller, err := client.Dial(t.Context(), client.Config{Addresses: []string{address}, Realm: "realm1"})
	if err != nil {
		t.Fatal(err)
	}
	defer caller.Close()
	result, err := caller.Call(t.Context(), "com.example.greet", "Ann", client.CallOptions{Retry: true})
	if err != nil {
		t.Fatal(err)
	}
	if got := result.Args()[0]; got != "Hello Ann, from test" {
		t.Errorf("result = %q, want \"Hello Ann, from test\"", got)
	}

	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if err := self.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	<-stopped
}
