// Command ledger is the example service with many procedures, whose calls and job write to a fenced database.
// The fault tests run it beside its counterparts in test/chaos/ledger. It is here to use package connection.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/examples/go/internal/connection"
	"github.com/wamp-operator/wamp-operator/router/client"
)

func main() { connection.Run(run) }

func write(kind string, term uint64) {
	database, err := net.Dial("unix", os.Getenv("LEDGER"))
	if err != nil {
		return
	}
	defer database.Close()
	fmt.Fprintf(database, "%s %s %d", connection.Instance(), kind, term)
	_, _ = io.Copy(io.Discard, database)
}

func book(_ context.Context, call *client.Invocation) (any, error) {
	write("call", call.Term())
	return "booked by " + connection.Instance(), nil
}

// job writes at the end of each step. So a process that is paused in a step writes when it goes on.
func job(ctx context.Context, lease *client.Lease) {
	for ctx.Err() == nil {
		time.Sleep(50 * time.Millisecond)
		if lease.Context().Err() == nil {
			write("job", lease.Term)
		}
	}
}

func registerAll(ctx context.Context, c *client.Client, procedures int) (first *client.Registration, err error) {
	failures := make([]error, procedures)
	var registering sync.WaitGroup
	registering.Go(func() { first, failures[0] = c.Register(ctx, "com.example.greet", book) })
	for i := 1; i < procedures; i++ {
		registering.Go(func() { _, failures[i] = c.Register(ctx, fmt.Sprint("com.example.book", i), book) })
	}
	registering.Wait()
	return first, errors.Join(failures...)
}

func run(ctx context.Context, c *client.Client) error {
	procedures, err := strconv.Atoi(os.Getenv("PROCEDURES"))
	if err != nil {
		return err
	}
	registration, err := registerAll(context.WithoutCancel(ctx), c, procedures)
	if err != nil {
		return err
	}
	if os.Getenv("NO_JOB") != "" {
		<-ctx.Done()
		return nil
	}
	if err := registration.WhileActive(ctx, job); err != nil { // until SIGTERM
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()
	return c.Shutdown(ctx)
}
