// Command stock runs the shop's stock service as one of the simulated releases, and prints the records of journal.go.
// stock.go is a symlink to the shop's file. The program must also compile with the client of the previous release.
//
// ADD names further procedures. The line fail-job on standard input makes the job fail from then on.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// reserveTime delays each reservation, so that most handovers happen while an order still waits for its callback.
const reserveTime = 200 * time.Millisecond

func main() {
	jobFault, failJob := context.WithCancel(context.Background())
	defer failJob()
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			if lines.Text() == "fail-job" {
				failJob()
			}
		}
	}()
	service := recordingService{Service: client.NewService(), jobFault: jobFault}
	for uri := range strings.FieldsSeq(os.Getenv("ADD")) {
		service.Procedure(uri, func(context.Context, *client.Invocation) (any, error) { return service.Instance(), nil })
	}
	declare(service)
	service.Main()
}

type recordingService struct {
	*client.Service
	// jobFault is canceled when the test wants the job to fail.
	jobFault context.Context
}

func (s recordingService) Procedure(uri string, handler client.Handler, options ...client.RegisterOptions) {
	s.Service.Procedure(uri, func(ctx context.Context, call *client.Invocation) (any, error) {
		end := begin(ctx, "handler", fields{"uri": uri, "call": call.TransactionHash()})
		if uri == "com.shop.stock.reserve" {
			time.Sleep(reserveTime)
		}
		result, err := handler(ctx, call)
		return result, end(err)
	}, options...)
}

func (s recordingService) Job(work func(context.Context, *client.Lease) error) {
	s.Service.Job(func(ctx context.Context, lease *client.Lease) error {
		end := begin(lease.Context(), "job", fields{"term": lease.Term})
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		stop := context.AfterFunc(s.jobFault, cancel)
		defer stop()
		err := work(ctx, lease)
		if s.jobFault.Err() != nil {
			err = errors.New("no space left on device")
		}
		return end(err)
	})
}

func (s recordingService) Call(ctx context.Context, uri string, args ...any) (*client.Result, error) {
	idempotent := slices.ContainsFunc(args, func(arg any) bool {
		options, ok := arg.(client.CallOptions)
		return ok && options.Idempotent
	})
	end := begin(ctx, "call", fields{"uri": uri, "subject": args[0], "idempotent": idempotent})
	result, err := s.Service.Call(ctx, uri, args...)
	return result, end(err)
}

func (s recordingService) Publish(ctx context.Context, topic string, args ...any) error {
	end := begin(ctx, "publication", fields{"uri": topic, "subject": args[0]})
	return end(s.Service.Publish(ctx, topic, args...))
}

type fields map[string]any

// begin records the beginning of an operation. The function that it returns records the end, and returns its argument.
func begin(ctx context.Context, kind string, beginning fields) func(error) error {
	id := rand.Text()
	record(kind, id, beginning)
	return func(err error) error {
		record("end", id, outcome(ctx, err))
		return err
	}
}

func outcome(ctx context.Context, err error) fields {
	if err == nil {
		return fields{}
	}
	if ctx.Err() != nil {
		return fields{"abandoned": true}
	}
	uri := "error"
	if answer, ok := errors.AsType[*client.Error](err); ok {
		uri = answer.URI
	}
	return fields{"error": uri, "text": err.Error(), "notExecuted": errors.Is(err, client.ErrNotExecuted)}
}

func record(kind, id string, f fields) {
	f["kind"] = kind
	f["id"] = id
	f["at"] = time.Now().UnixMicro()
	line, err := json.Marshal(f)
	if err != nil {
		panic(err)
	}
	fmt.Println(string(line))
}
