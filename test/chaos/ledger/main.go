// Command ledger is the service of examples/go with many procedures, whose calls and job write to the ledger.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

type ledger struct{ instance string }

func (l ledger) write(kind string, term uint64) {
	database, err := net.Dial("unix", os.Getenv("LEDGER"))
	if err != nil {
		return
	}
	defer database.Close()
	fmt.Fprintf(database, "%s %s %d", l.instance, kind, term)
	_, _ = io.Copy(io.Discard, database)
}

func (l ledger) book(_ context.Context, call *client.Invocation) (any, error) {
	l.write("call", call.Term())
	return "booked by " + l.instance, nil
}

// job writes at the end of each step, so a process that is paused during a step writes when it resumes.
func (l ledger) job(ctx context.Context, lease *client.Lease) error {
	for ctx.Err() == nil {
		time.Sleep(50 * time.Millisecond)
		if lease.Context().Err() == nil {
			l.write("job", lease.Term)
		}
	}
	return nil
}

func main() {
	procedures, err := strconv.Atoi(os.Getenv("PROCEDURES"))
	if err != nil {
		log.Fatal(err)
	}
	service := client.NewService()
	l := ledger{service.Instance()}
	service.Procedure("com.example.greet", l.book)
	for i := 1; i < procedures; i++ {
		service.Procedure(fmt.Sprint("com.example.book", i), l.book)
	}
	if os.Getenv("NO_JOB") != "" {
		runUntilClosed(service)
		return
	}
	service.Job(l.job)
	service.Main()
}

// runUntilClosed closes the session at SIGTERM, without unregistering.
func runUntilClosed(service *client.Service) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, service.Client().Close)
	log.Print(service.Run(context.Background()))
}
