package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestStartDevWithoutLogger(t *testing.T) {
	t.Parallel()
	dev, err := router.StartDev(router.DevConfig{Replicas: 1, Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer dev.Close()
	if err := dev.Ready(within(t)); err != nil {
		t.Fatal(err)
	}
}

func TestEndedContextSendsNothing(t *testing.T) {
	t.Parallel()
	c := connect(t, start(t, 1).Routers[0])
	var ran atomic.Int64
	register(t, c, "pay", func(context.Context, *client.Invocation) (any, error) { return ran.Add(1), nil })
	events := make(chan any, 3)
	if _, err := c.Subscribe(within(t), "paid", func(e *client.Event) { events <- e.Args()[0] }); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	async := make(chan error, 1)
	c.Go(ended, func(_ *client.Result, err error) { async <- err }, "pay")
	_, called := c.Call(ended, "pay")
	for name, err := range map[string]error{
		"Call": called, "Go": receive(t, async),
		"Publish": c.Publish(ended, "paid", "canceled", client.Options{"exclude_me": false}),
	} {
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s: got error %v, want %v", name, err, context.Canceled)
		}
	}
	if _, err := c.Call(within(t), "pay"); err != nil || ran.Load() != 1 {
		t.Errorf("ran %d times, want 1: %v", ran.Load(), err)
	}
	if err := c.Publish(within(t), "paid", "live", client.Options{"exclude_me": false}); err != nil || receive(t, events) != "live" {
		t.Errorf("the canceled event was published: %v", err)
	}
}

type panickingValue struct{}

func (panickingValue) MarshalJSON() ([]byte, error) { panic("expected by the test") }

func TestBadCallFailsAlone(t *testing.T) {
	t.Parallel()
	r := start(t, 1).Routers[0]
	huge := make([]byte, 17<<20)
	for i, address := range []string{web(r), raw(r)} {
		c, uri := dial(t, client.Config{Addresses: []string{address}}), fmt.Sprint("p", i)
		session := c.Session().ID
		register(t, c, uri, func(ctx context.Context, call *client.Invocation) (any, error) {
			var how string
			var named struct{ N int }
			if err := errors.Join(call.Decode(&how), call.DecodeKwargs(&named)); err != nil {
				return nil, err
			}
			switch how {
			case "panic":
				panic("expected by the test")
			case "nil error":
				return nil, (*client.Error)(nil)
			case "panic in the result":
				return panickingValue{}, nil
			case "huge result":
				return huge, nil
			case "huge error":
				return nil, &client.Error{URI: "app.error", Args: []any{huge}}
			case "slow":
				<-ctx.Done()
				return nil, ctx.Err()
			}
			result, err := c.Call(ctx, "wamp.session.count")
			if err != nil {
				return nil, err
			}
			return nil, result.Decode(&how)
		})
		for want, calls := range map[string][][]any{
			wamp.ErrInvalidArgument:     {{}, {nil}, {1}, {"x", client.Kwargs{"N": "one"}}},
			"wamp.error.runtime_error":  {{"panic"}, {"nil error"}, {"panic in the result"}, {"bad result of a nested call"}},
			wamp.ErrPayloadSizeExceeded: {{"huge result"}},
			"app.error":                 {{"huge error"}},
			wamp.ErrTimeout:             {{"slow", client.Options{"timeout": time.Millisecond}}},
		} {
			for _, args := range calls {
				_, err := c.Call(within(t), uri, args...)
				if e, ok := errors.AsType[*client.Error](err); !ok || e.URI != want {
					t.Errorf("%s %v: got %v, want %s", address, args, err, want)
				}
			}
		}
		if _, err := c.Call(within(t), uri, huge); !errors.Is(err, transport.ErrTooLarge) {
			t.Errorf("%s: huge argument: got error %v, want %v", address, err, transport.ErrTooLarge)
		}
		if _, err := c.Call(within(t), "wamp.session.count"); err != nil || c.Session().ID != session {
			t.Errorf("%s: the session was lost: %v", address, err)
		}
	}
}

func TestSubscriptionSurvivesPanic(t *testing.T) {
	t.Parallel()
	c := connect(t, start(t, 1).Routers[0])
	got := make(chan string, 1)
	if _, err := c.Subscribe(within(t), "t", func(e *client.Event) { got <- e.Args()[0].(string) }); err != nil {
		t.Fatal(err)
	}
	for _, v := range []any{1, "text"} {
		if err := c.Publish(within(t), "t", v, client.Options{"exclude_me": false}); err != nil {
			t.Fatal(err)
		}
	}
	if text := receive(t, got); text != "text" {
		t.Errorf("the handler got %q, want %q", text, "text")
	}
}

func TestMixedValues(t *testing.T) {
	t.Parallel()
	c := connect(t, start(t, 1).Routers[0])
	b := []byte("hi")
	sent := map[string]any{"b": b, "t": time.Unix(0, 0).UTC(), "s": struct{ ID int }{1}, "l": []map[string][]byte{{"b": b}}}
	want := map[string]any{"b": b, "t": "1970-01-01T00:00:00Z", "s": map[string]any{"ID": int64(1)}, "l": []any{map[string]any{"b": b}}}
	register(t, c, "p", func(_ context.Context, call *client.Invocation) (any, error) {
		var optional *int
		if err := call.Decode(nil, &optional); err != nil {
			return nil, err
		}
		return nil, &client.Error{URI: "app.error", Args: call.Args(), Kwargs: sent}
	})
	_, err := c.Call(within(t), "p", sent, nil)
	if !reflect.DeepEqual(err, &client.Error{URI: "app.error", Args: []any{want, nil}, Kwargs: want}) {
		t.Errorf("the call returned %#v, want app.error with %v as its first argument and its keyword arguments", err, want)
	}
	cyclic := []any{nil}
	cyclic[0] = cyclic
	if err := c.Publish(within(t), "t", cyclic); err == nil {
		t.Error("a cyclic value was accepted")
	}
}
