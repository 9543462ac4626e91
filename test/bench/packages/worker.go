package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"strconv"
	"sync/atomic"

	"github.com/nats-io/nats.go"
	"golang.org/x/sync/errgroup"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// pair is a sender and a receiver of values of type T.
type pair[T any] struct {
	call    func() (T, error)
	publish func(count int) error
}

// work is the worker for Go. See task.
func work(ctx context.Context, argument string, in io.Reader, out io.Writer) error {
	var t task
	if err := json.Unmarshal([]byte(argument), &t); err != nil {
		return err
	}
	content, err := os.ReadFile(t.File)
	if err != nil {
		return err
	}
	if t.Bytes {
		return serve(ctx, t, content, in, out)
	}
	var records []record
	if err := json.Unmarshal(content, &records); err != nil {
		return err
	}
	return serve(ctx, t, records, in, out)
}

func serve[T any](ctx context.Context, t task, value T, in io.Reader, out io.Writer) error {
	var received atomic.Int64
	burstDone := make(chan error, t.InFlight)
	onEvent := func(err error) {
		if err != nil || received.Add(1)%int64(t.InFlight) == 0 {
			burstDone <- err
		}
	}
	connect := connectWAMP[T]
	if t.NATS {
		connect = connectNATS[T]
	}
	p, err := connect(ctx, t, value, onEvent)
	if err != nil {
		return err
	}
	echo, err := p.call()
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(echo, value) {
		return errors.New("the payload came back changed")
	}
	for counts := bufio.NewScanner(in); counts.Scan(); {
		count, err := strconv.Atoi(counts.Text())
		if err != nil {
			return err
		}
		if t.Kind == events {
			err = p.publishBursts(count/t.InFlight, t.InFlight, burstDone)
		} else {
			err = p.callInLoops(t.InFlight, count/t.InFlight)
		}
		if err != nil {
			return err
		}
		fmt.Fprintln(out, "done")
	}
	return nil
}

func (p pair[T]) publishBursts(bursts, size int, done <-chan error) error {
	for range bursts {
		if err := p.publish(size); err != nil {
			return err
		}
		if err := <-done; err != nil {
			return err
		}
	}
	return nil
}

func (p pair[T]) callInLoops(loops, count int) error {
	var group errgroup.Group
	for range loops {
		group.Go(func() error {
			for range count {
				if _, err := p.call(); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

func dialWAMP(ctx context.Context, t task) (*client.Client, error) {
	cfg := client.Config{Addresses: []string{t.Address}, Realm: realm}
	if t.CAFile != "" {
		certificate, err := os.ReadFile(t.CAFile)
		if err != nil {
			return nil, err
		}
		cfg.TLS = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
		cfg.TLS.RootCAs.AppendCertsFromPEM(certificate)
	}
	return client.Dial(ctx, cfg)
}

func connectWAMP[T any](ctx context.Context, t task, value T, onEvent func(error)) (pair[T], error) {
	var p pair[T]
	sender, err := dialWAMP(ctx, t)
	if err != nil {
		return p, err
	}
	receiver, err := dialWAMP(ctx, t)
	if err != nil {
		return p, err
	}
	echo := client.Func(func(_ context.Context, _ *client.Invocation, argument T) (T, error) { return argument, nil })
	if _, err := receiver.Register(ctx, t.Name, echo); err != nil {
		return p, err
	}
	if _, err := receiver.Subscribe(ctx, t.Name, func(e *client.Event) { onEvent(e.Decode(new(T))) }); err != nil {
		return p, err
	}
	p.call = func() (T, error) {
		var echoed T
		result, err := sender.Call(ctx, t.Name, value)
		if err == nil {
			err = result.Decode(&echoed)
		}
		return echoed, err
	}
	p.publish = func(count int) error {
		answers := make(chan error, count)
		for range count {
			sender.GoPublish(ctx, func(err error) { answers <- err }, t.Name, value)
		}
		for range count {
			if err := <-answers; err != nil {
				return err
			}
		}
		return nil
	}
	return p, nil
}

func dialNATS(address, caFile string) (*nats.Conn, error) {
	if caFile == "" {
		return nats.Connect(address)
	}
	return nats.Connect(address, nats.RootCAs(caFile))
}

func connectNATS[T any](_ context.Context, t task, value T, onEvent func(error)) (pair[T], error) {
	var p pair[T]
	sender, err := dialNATS(t.Address, t.CAFile)
	if err != nil {
		return p, err
	}
	receiver, err := dialNATS(t.Address, t.CAFile)
	if err != nil {
		return p, err
	}
	subject := t.Name + ".call"
	_, err = receiver.QueueSubscribe(subject, "workers", func(m *nats.Msg) {
		if err := respond[T](m); err != nil {
			fmt.Fprintln(os.Stderr, err) // The request then times out.
		}
	})
	if err != nil {
		return p, err
	}
	_, err = receiver.Subscribe(t.Name, func(m *nats.Msg) {
		_, err := unmarshal[T](m.Data)
		onEvent(err)
	})
	if err != nil {
		return p, err
	}
	p.call = func() (T, error) {
		data, err := marshal(value)
		if err != nil {
			return value, err
		}
		answer, err := sender.Request(subject, data, rowTimeout)
		if err != nil {
			return value, err
		}
		return unmarshal[T](answer.Data)
	}
	p.publish = func(count int) error {
		for range count {
			data, err := marshal(value)
			if err != nil {
				return err
			}
			if err := sender.Publish(t.Name, data); err != nil {
				return err
			}
		}
		return nil
	}
	return p, receiver.Flush()
}

func respond[T any](m *nats.Msg) error {
	argument, err := unmarshal[T](m.Data)
	if err != nil {
		return err
	}
	data, err := marshal(argument)
	if err != nil {
		return err
	}
	return m.Respond(data)
}

// marshal returns the body of a NATS message: bytes as they are, and other values as JSON.
func marshal(value any) ([]byte, error) {
	if data, ok := value.([]byte); ok {
		return data, nil
	}
	return json.Marshal(value)
}

func unmarshal[T any](data []byte) (T, error) {
	var value T
	if target, ok := any(&value).(*[]byte); ok {
		*target = data
		return value, nil
	}
	err := json.Unmarshal(data, &value)
	return value, err
}
