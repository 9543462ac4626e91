// Command ledger is an instance in Go of the service that the figure "service" breaks. See chaos/ledger.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func write(kind string, term uint64) {
	database, err := net.Dial("unix", os.Getenv("LEDGER"))
	if err != nil {
		return
	}
	_, _ = fmt.Fprintf(database, "%s %s %d", os.Getenv("INSTANCE"), kind, term)
	_, _ = io.Copy(io.Discard, database)
	_ = database.Close()
}

func book(_ context.Context, call *client.Invocation) (any, error) {
	write("call", call.Term())
	return os.Getenv("INSTANCE"), nil
}

func job(ctx context.Context, lease *client.Lease) {
	for ctx.Err() == nil {
		write("job", lease.Term)
		time.Sleep(50 * time.Millisecond)
	}
}

func run(ctx context.Context) error {
	procedures, err := strconv.Atoi(os.Getenv("PROCEDURES"))
	if err != nil {
		return err
	}
	c, err := client.Dial(ctx, client.Config{
		Addresses: []string{os.Getenv("WAMP_ADDRESS")}, Realm: os.Getenv("WAMP_REALM"), Instance: os.Getenv("INSTANCE"),
		MaxBackoff: time.Second, OnError: func(err error) { log.Print(err) },
	})
	if err != nil {
		return err
	}
	defer c.Close()
	registrations := make([]*client.Registration, procedures)
	failures := make([]error, procedures)
	var registering sync.WaitGroup
	for i := range procedures {
		registering.Go(func() { registrations[i], failures[i] = c.Register(ctx, fmt.Sprint("com.ledger.p", i), book) })
	}
	registering.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	return registrations[0].WhileActive(ctx, job)
}

func main() {
	for {
		log.Print(run(context.Background()))
		time.Sleep(200 * time.Millisecond)
	}
}
