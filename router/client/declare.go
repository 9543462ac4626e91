package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// declaration is a procedure or subscription of a Service.
type declaration struct {
	// name is for errors: "procedure com.example.add".
	name string
	// bind puts it in place. The registration is nil for a subscription.
	bind func(ctx context.Context) (*binding, *Registration, error)
}

// declare calls add unless the service is running. That is a mistake in the program, like a late route of an HTTP server.
func (s *Service) declare(add func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.started {
		panic("client: procedures, jobs and subscriptions must be declared before Service.Run")
	}
	add()
}

// Procedure declares a procedure. An error of the handler fails that call alone, and is logged unless it is an [*Error].
// The first procedure names the WampService whose lease the jobs take.
func (s *Service) Procedure(uri string, handler Handler, options ...RegisterOptions) {
	var all Options
	for _, o := range options {
		all = merged(all, o.Options())
	}
	bind := func(ctx context.Context) (*binding, *Registration, error) {
		r, err := s.client.Register(ctx, uri, logErrors(handler), all)
		if err != nil {
			return nil, nil, err
		}
		return &r.binding, r, nil
	}
	s.declare(func() { s.procedures = append(s.procedures, declaration{"procedure " + uri, bind}) })
}

// logErrors returns a handler that logs the errors which are no answer that the handler has chosen.
func logErrors(handler Handler) Handler {
	return func(ctx context.Context, call *Invocation) (any, error) {
		result, err := handler(ctx, call)
		if err == nil || ctx.Err() != nil {
			return result, err
		}
		answer, chosen := errors.AsType[*Error](err)
		_, invalid := errors.AsType[argumentError](err)
		if !invalid && (!chosen || answer != nil && answer.notExecuted) {
			slog.Error("WAMP handler failed", "uri", call.Procedure, "error", err)
		}
		return result, err
	}
}

// Func returns a [Handler] for a function with one argument and one result. The argument is read with [Invocation.Decode].
func Func[In, Out any](f func(ctx context.Context, call *Invocation, argument In) (Out, error)) Handler {
	return func(ctx context.Context, call *Invocation) (any, error) {
		var argument In
		if err := call.Decode(&argument); err != nil {
			return nil, err
		}
		return f(ctx, call, argument)
	}
}

// Subscribe declares a subscription, as of [Client.Subscribe].
func (s *Service) Subscribe(topic string, handler func(*Event), options ...SubscribeOptions) {
	s.declareSubscription(topic, options, func(ctx context.Context, all Options) (*Subscription, error) {
		return s.client.Subscribe(ctx, topic, handler, all)
	})
}

// Follow declares a subscription that resumes from the topic's history, as of [Client.Follow].
func (s *Service) Follow(topic string, handler func(*Event), onGap func(), options ...SubscribeOptions) {
	s.declareSubscription(topic, options, func(ctx context.Context, all Options) (*Subscription, error) {
		return s.client.Follow(ctx, topic, handler, onGap, all)
	})
}

func (s *Service) declareSubscription(topic string, options []SubscribeOptions, subscribe func(context.Context, Options) (*Subscription, error)) {
	var all Options
	for _, o := range options {
		all = merged(all, o.Options())
	}
	bind := func(ctx context.Context) (*binding, *Registration, error) {
		sub, err := subscribe(ctx, all)
		if err != nil {
			return nil, nil, err
		}
		return &sub.binding, nil, nil
	}
	s.declare(func() { s.subscriptions = append(s.subscriptions, declaration{"subscription to " + topic, bind}) })
}

// bindAll connects, puts all declarations in place and returns the first registration. It calls fail for a declaration that
// is refused, and starts watchers that call it for one that is revoked. ctx has ended unless all are in place.
func (s *Service) bindAll(ctx context.Context, fail context.CancelCauseFunc, watchers *sync.WaitGroup) (first *Registration) {
	if _, err := s.client.joined(ctx); err != nil {
		fail(err)
		return nil
	}
	for _, declarations := range [][]declaration{s.subscriptions, s.procedures} {
		_ = inParallel(len(declarations), func(i int) error {
			d := declarations[i]
			b, r, err := s.bindWithRetries(ctx, d)
			if err != nil {
				fail(fmt.Errorf("%s: %w", d.name, err))
				return err
			}
			if i == 0 {
				first = r
			}
			watchers.Go(func() {
				select {
				case <-b.Done():
					fail(fmt.Errorf("%s has ended: %w", d.name, cmp.Or(b.Err(), ErrClosed)))
				case <-ctx.Done():
				}
			})
			return nil
		})
	}
	return first
}

func (s *Service) bindWithRetries(ctx context.Context, d declaration) (*binding, *Registration, error) {
	backoff := leastBackoff
	for {
		b, r, err := d.bind(ctx)
		if !isTemporary(err) {
			return b, r, err
		}
		s.client.report(fmt.Errorf("%s is not in place yet: %w", d.name, err))
		if !pause(ctx, backoff) {
			return nil, nil, ctx.Err()
		}
		backoff = min(2*backoff, s.client.cfg.MaxBackoff)
	}
}

// isTemporary reports whether the refusal of a registration or subscription can end without a change of configuration.
func isTemporary(err error) bool {
	refusal, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}
	switch refusal.URI {
	case wamp.ErrUnavailable, wamp.ErrAuthorizationFailed, wamp.ErrTimeout, wamp.ErrProcedureAlreadyExists:
		return true
	}
	return false
}
