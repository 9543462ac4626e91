package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// finishWithin is how long a stopping worker may take to finish its open calls. It is shorter than a pod's default
// terminationGracePeriodSeconds of 30.
const finishWithin = 25 * time.Second

// work answers each call with this machine's hostname, after the milliseconds in the first argument. When ctx ends, it unregisters and
// finishes its open calls.
func work(ctx context.Context, routers app.Routers, uri string) error {
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	var addresses []string
	for _, router := range routers.Names {
		addresses = append(addresses, routers.URL(router))
	}
	c, err := client.Dial(ctx, client.Config{
		Addresses: addresses,
		Realm:     routers.Realm,
		// Like most WAMP libraries, this callee keeps its session through a short outage. Tests rely on that
		// to see whether the router keeps the callee's place.
		SilenceTimeout: -1,
		OnError: func(err error) {
			fmt.Fprintln(os.Stderr, "wamp-demo:", err)
		},
	})
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Register(ctx, uri, func(ctx context.Context, call *client.Invocation) (any, error) {
		var ms int
		// Ignore the error, because the argument is optional.
		_ = call.Decode(&ms)
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(time.Duration(ms) * time.Millisecond):
			return name, nil
		}
	})
	if err != nil {
		return err
	}
	fmt.Println("registered", uri)
	<-ctx.Done()
	finish, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	return c.Shutdown(finish)
}
