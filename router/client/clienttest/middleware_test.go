package clienttest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

type pathKey struct{}

func TestHooksEncloseCallsAndEvents(t *testing.T) {
	service := client.NewService()
	var seen []string
	note := func(ctx context.Context) { seen = append(seen, fmt.Sprint("in ", ctx.Value(pathKey{}))) }
	service.Procedure("com.call", client.Func(func(ctx context.Context, _ *client.Invocation, _ int) (string, error) {
		note(ctx)
		_, err := service.Call(ctx, "com.other")
		return "done", err
	}))
	service.Subscribe("com.news.", func(e *client.Event) { note(e.Context()) }, client.SubscribeOptions{Match: client.MatchPrefix})
	service.Follow("com.followed", func(e *client.Event) { note(e.Context()) }, nil)
	service.Use(func(ctx context.Context, call *client.Incoming, next func(context.Context) error) error {
		err := next(context.WithValue(ctx, pathKey{}, "a"))
		seen = append(seen, fmt.Sprintf("%s%v by %s, event %t, failed %t", call.URI, call.Args(), call.Sender.AuthID, call.IsEvent, err != nil))
		return err
	})
	service.Use(func(ctx context.Context, call *client.Incoming, next func(context.Context) error) error {
		if call.URI == "com.news.skipped" {
			return nil
		}
		return next(context.WithValue(ctx, pathKey{}, fmt.Sprint(ctx.Value(pathKey{}), "b")))
	})
	c := clienttest.New(t, service)
	c.StandIn("com.other", returning(1))
	c.SetCaller(client.Identity{AuthID: "ann"})
	expectResult(t, c, "done", "com.call", 1)
	if _, err := c.Call("com.call", "one"); !errors.Is(err, client.ErrInvalidArgument) {
		t.Errorf("call with a wrong argument = %v, want ErrInvalidArgument", err)
	}
	c.Publish("com.news.today", 2)
	c.Publish("com.news.skipped")
	c.Publish("com.followed", 3)
	want := []string{
		"in ab", "com.call[1] by ann, event false, failed false",
		"com.call[one] by ann, event false, failed true",
		"in ab", "com.news.today[2] by ann, event true, failed false",
		"com.news.skipped[] by ann, event true, failed false",
		"in ab", "com.followed[3] by ann, event true, failed false",
	}
	if !slices.Equal(seen, want) {
		t.Errorf("hooks and handlers recorded %q, want %q", seen, want)
	}
	if len(service.Signatures()) != 1 {
		t.Error("the procedure has lost its signature")
	}
}

func TestErrorsOfHooks(t *testing.T) {
	ofHandler := &client.Error{URI: "com.handler"}
	ofHook := &client.Error{URI: "com.hook"}
	for name, test := range map[string]struct {
		// runs lists the error that the handler returns each time the hook calls next.
		runs          []error
		returns, want error
	}{
		"hook refuses the call":                  {nil, ofHook, ofHook},
		"hook does not call next":                {nil, nil, client.ErrRuntime},
		"hook replaces an error":                 {[]error{ofHandler}, ofHook, ofHook},
		"hook swallows an error":                 {[]error{ofHandler}, nil, ofHandler},
		"hook fails after the handler succeeded": {[]error{nil}, ofHook, ofHook},
		"hook retries the handler":               {[]error{ofHandler, nil}, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			service := client.NewService()
			var failure error
			service.Procedure("com.call", func(context.Context, *client.Invocation) (any, error) { return nil, failure })
			service.Use(func(ctx context.Context, _ *client.Incoming, next func(context.Context) error) error {
				for _, failure = range test.runs {
					_ = next(ctx)
				}
				return test.returns
			})
			if _, err := clienttest.New(t, service).Call("com.call"); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
		})
	}
}
