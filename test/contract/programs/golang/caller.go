package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// command is an instruction from the test, read from standard input as a line of JSON.
type command struct {
	Do         string
	ID         any
	URI        string
	Args       []json.RawMessage
	Kwargs     map[string]json.RawMessage
	Idempotent bool
	Timeout    float64 // in seconds
	Instance   client.Instance
	Custom     client.Options
}

func caller() *client.Service {
	service := client.NewService(func(cfg *client.Config) {
		if extra := os.Getenv("AUTHEXTRA"); extra != "" {
			if err := json.Unmarshal([]byte(extra), &cfg.AuthExtra); err != nil {
				log.Fatal(err)
			}
		}
	})
	if topic := os.Getenv("FOLLOW"); topic != "" {
		received := func(e *client.Event) {
			emit("received", fields{"args": e.Args(), "request_id": e.Details()["_request_id"]})
		}
		service.Follow(topic, received, func() { emit("gap", fields{}) })
	}
	go readCommands(service)
	return service
}

func readCommands(service *client.Service) {
	input := json.NewDecoder(os.Stdin)
	for {
		var c command
		err := input.Decode(&c)
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			log.Fatal(err)
		}
		go c.answer(service)
	}
}

func (c *command) answer(service *client.Service) {
	result, err := c.run(service)
	if err == nil {
		emit("answer", fields{"id": c.ID, "result": result})
		return
	}
	emit("answer", withError(fields{"id": c.ID}, err))
}

func withError(f fields, err error) fields {
	f["error"] = err.Error()
	if answer, ok := errors.AsType[*client.Error](err); ok {
		f["error"] = answer.URI
	}
	f["not_executed"] = errors.Is(err, client.ErrNotExecuted)
	return f
}

func callAll(service *client.Service, uri string, args []any) (described []fields, err error) {
	outcomes, err := service.CallAll(context.Background(), uri, args...)
	for _, o := range outcomes {
		if o.Err != nil {
			described = append(described, withError(fields{"instance": o.Instance}, o.Err))
		} else {
			described = append(described, fields{"instance": o.Instance, "result": first(o.Result)})
		}
	}
	return described, err
}

func (c *command) run(service *client.Service) (any, error) {
	if c.Do == "identity" {
		session := service.Client().Session()
		return fields{"authid": session.AuthID, "authrole": session.AuthRole, "authextra": session.AuthExtra()}, nil
	}
	var args []any
	for _, value := range c.Args {
		args = append(args, value)
	}
	if c.Do == "publish" {
		return nil, service.Publish(context.Background(), c.URI, append(args, c.Custom)...)
	}
	kwargs := client.Kwargs{}
	for name, value := range c.Kwargs {
		kwargs[name] = value
	}
	args = append(args, kwargs, client.CallOptions{Idempotent: c.Idempotent, Timeout: time.Duration(c.Timeout * float64(time.Second))})
	if c.Do == "all" {
		return callAll(service, c.URI, args)
	}
	if c.Instance != "" {
		args = append(args, c.Instance)
	}
	if c.Do == "stream" {
		args = append(args, client.Progress(func(part *client.Result) { emit("progress", fields{"id": c.ID, "result": first(part)}) }))
	}
	result, err := service.Call(context.Background(), c.URI, args...)
	if err != nil {
		return nil, err
	}
	return first(result), nil
}

func first(result *client.Result) any {
	if args := result.Args(); len(args) > 0 {
		return args[0]
	}
	return nil
}
