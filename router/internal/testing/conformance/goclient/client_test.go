package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func add(_ context.Context, call *client.Invocation) (any, error) {
	var a, b int
	if err := call.Decode(&a, &b); err != nil {
		return nil, &client.Error{URI: wamp.ErrInvalidArgument, Args: []any{err.Error()}}
	}
	return a + b, nil
}

func echo(_ context.Context, call *client.Invocation) (any, error) { return call, nil }

// Calls work with every serialization over both transports.
func TestCall(t *testing.T) {
	r := start(t, 1).Routers[0]
	for _, f := range wamp.Formats {
		for _, address := range []string{raw(r), web(r)} {
			t.Run(f.String()+" "+address[:2], func(t *testing.T) {
				callee := dial(t, client.Config{Addresses: []string{address}, Serialization: f})
				caller := dial(t, client.Config{Addresses: []string{address}, Serialization: f})
				add := register(t, callee, "com.example.add", add)
				result, err := caller.Call(within(t), "com.example.add", 2, 3)
				if err != nil {
					t.Fatal(err)
				}
				sum := 0
				if err := result.Decode(&sum); err != nil || sum != 5 {
					t.Errorf("adding 2 and 3 returned %d, %v, want 5", sum, err)
				}
				if err := add.Unregister(within(t)); err != nil {
					t.Error(err)
				}
				_, err = caller.Call(within(t), "com.example.add", 2, 3)
				if e := (*client.Error)(nil); !errors.As(err, &e) || e.URI != wamp.ErrNoSuchProcedure {
					t.Errorf("call after Unregister: got error %v, want no_such_procedure", err)
				}
			})
		}
	}
}

type order struct {
	Item  string    `json:"item"`
	Count int       `json:"count"`
	At    time.Time `json:"at"`
	Photo []byte    `json:"photo"`
}

func TestArgumentsArriveAsTheyWere(t *testing.T) {
	r := start(t, 1).Routers[0]
	c := connect(t, r)
	register(t, c, "com.example.echo", echo)
	sent := order{"chair", 4, time.Date(2026, 12, 20, 18, 0, 0, 0, time.UTC), []byte{0, 1, 255}}
	result, err := c.Call(within(t), "com.example.echo", sent, []order{sent}, uint64(math.MaxUint64), 1.5, []byte("raw"), nil, "ä", int8(-3), true,
		client.Kwargs{"order": &sent, "n": 7})
	if err != nil {
		t.Fatal(err)
	}
	var got order
	var list []order
	var big uint64
	var half, whole float64
	var bytes []byte
	var text string
	var small int8
	var yes bool
	if err := result.Decode(&got, &list, &big, &half, &bytes, nil, &text, &small, &yes); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, sent) || !reflect.DeepEqual(list, []order{sent}) {
		t.Errorf("decoded %+v and the list %+v, want %+v in both", got, list, sent)
	}
	if big != math.MaxUint64 || half != 1.5 || string(bytes) != "raw" || text != "ä" || small != -3 || !yes {
		t.Errorf("decoded %v %v %q %q %v %v, want MaxUint64 1.5 raw ä -3 true", big, half, bytes, text, small, yes)
	}
	var named struct {
		Order order
		N     int
	}
	if err := result.DecodeKwargs(&named); err != nil || !reflect.DeepEqual(named.Order, sent) || named.N != 7 {
		t.Errorf("DecodeKwargs returned %+v, %v, want the order that was sent and 7", named, err)
	}
	if args, kwargs := result.Args(), result.Kwargs(); len(args) != 9 || args[3] != 1.5 || kwargs["n"] != int64(7) {
		t.Errorf("Args() = %v and Kwargs() = %v, want 9 arguments with 1.5 as the fourth, and n = 7", args, kwargs)
	}
	if err := result.Decode(&small); err == nil {
		t.Error("decoding a struct into an int8 succeeded, want an error")
	}
	if err := result.Decode(nil, nil, nil, nil, nil, nil, nil, nil, nil, &text); err == nil || !strings.Contains(err.Error(), "argument 10 is missing") {
		t.Errorf("decoding a tenth argument: got error %v, want \"argument 10 is missing\"", err)
	}
	if _, err := c.Call(within(t), "com.example.echo", func() {}); err == nil {
		t.Error("a call with a function as its argument succeeded, want an error")
	}
	// JavaScript has only floating-point numbers, so a whole float must decode into an integer.
	if result, err = c.Call(within(t), "com.example.echo", 3.0, 7); err != nil || result.Decode(&small, &whole) != nil || small != 3 || whole != 7 {
		t.Errorf("decoded %v and %v with error %v, want 3 and 7", small, whole, err)
	}
}

func TestHandlersAnswer(t *testing.T) {
	c := connect(t, start(t, 1).Routers[0])
	for name, h := range map[string]struct {
		value any
		err   error
		want  string
	}{
		"nothing":                      {want: "[] map[]"},
		"one":                          {value: "x", want: "[x] map[]"},
		"several":                      {value: client.Args{1, "x", client.Kwargs{"y": 2}}, want: "[1 x] map[y:2]"},
		"named":                        {value: client.Kwargs{"y": 2}, want: "[] map[y:2]"},
		"wrapped application error":    {err: fmt.Errorf("wrapped: %w", &client.Error{URI: "com.example.error.full", Args: []any{"full", 3}}), want: "com.example.error.full: full"},
		"value that cannot be encoded": {value: make(chan int), want: "wamp.error.invalid_payload: the answer of com.example.answer cannot be sent: result: a value of type chan int cannot be sent"},
	} {
		t.Run(name, func(t *testing.T) {
			r := register(t, c, "com.example.answer", func(context.Context, *client.Invocation) (any, error) { return h.value, h.err })
			result, err := c.Call(within(t), "com.example.answer")
			got := fmt.Sprint(err)
			if err == nil {
				got = fmt.Sprint(result.Args(), result.Kwargs())
			}
			if got != h.want {
				t.Errorf("the call returned %s, want %s", got, h.want)
			}
			if err := r.Unregister(within(t)); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestProgressiveResults(t *testing.T) {
	r := start(t, 1).Routers[0]
	callee, caller := connect(t, r), connect(t, r)
	register(t, callee, "com.example.count", func(ctx context.Context, call *client.Invocation) (any, error) {
		for i := range 100 {
			if err := call.Progress(ctx, i); err != nil {
				return nil, err
			}
		}
		return "done", nil
	})
	var parts []int
	result, err := caller.Call(within(t), "com.example.count", client.Progress(func(r *client.Result) {
		n := -1
		_ = r.Decode(&n)
		parts = append(parts, n)
	}))
	if err != nil || result.Args()[0] != "done" {
		t.Fatalf("the call returned %v, %v, want done", result, err)
	}
	if len(parts) != 100 || !slices.IsSorted(parts) {
		t.Errorf("progressive results = %v, want 100 in ascending order", parts)
	}
	if result, err = caller.Call(within(t), "com.example.count"); err != nil || result.Args()[0] != "done" {
		t.Errorf("the call without progress returned %v, %v, want done", result, err)
	}
}

// Canceling the caller's context cancels the context of the callee's handler.
func TestCancel(t *testing.T) {
	r := start(t, 1).Routers[0]
	callee, caller := connect(t, r), connect(t, r)
	begun, ended := make(chan struct{}, 2), make(chan error, 2)
	register(t, callee, "com.example.wait", func(ctx context.Context, _ *client.Invocation) (any, error) {
		begun <- struct{}{}
		<-ctx.Done()
		ended <- ctx.Err()
		return nil, ctx.Err()
	})
	wait := func(call func(ctx context.Context) error) {
		t.Helper()
		ctx, cancel := context.WithCancel(within(t))
		answered := make(chan error, 1)
		go func() { answered <- call(ctx) }()
		receive(t, begun)
		cancel()
		if err := receive(t, answered); !errors.Is(err, context.Canceled) {
			t.Errorf("the call ended with %v, want context.Canceled", err)
		}
		if err := receive(t, ended); !errors.Is(err, context.Canceled) {
			t.Errorf("the handler's context ended with %v, want context.Canceled", err)
		}
	}
	wait(func(ctx context.Context) error {
		_, err := caller.Call(ctx, "com.example.wait")
		return err
	})
	wait(func(ctx context.Context) error {
		answered := make(chan error, 1)
		caller.Go(ctx, func(_ *client.Result, err error) { answered <- err }, "com.example.wait")
		return <-answered
	})
}

// A blocked handler does not keep other handlers from starting: a thousand handlers all wait for the last one.
func TestHandlersMayWait(t *testing.T) {
	const calls = 1000
	r := start(t, 1).Routers[0]
	callee, caller := connect(t, r), connect(t, r)
	var begun atomic.Int64
	all := make(chan struct{})
	register(t, callee, "com.example.together", func(ctx context.Context, _ *client.Invocation) (any, error) {
		if begun.Add(1) == calls {
			close(all)
		}
		select {
		case <-all:
			return nil, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	})
	answered := make(chan error, calls)
	for range calls {
		caller.Go(within(t), func(_ *client.Result, err error) { answered <- err }, "com.example.together")
	}
	for range calls {
		if err := receive(t, answered); err != nil {
			t.Fatal(err)
		}
	}
}

// A handler can call a procedure that its own client has registered.
func TestHandlersMayCall(t *testing.T) {
	c := connect(t, start(t, 1).Routers[0])
	register(t, c, "com.example.add", add)
	register(t, c, "com.example.twice", func(ctx context.Context, call *client.Invocation) (any, error) {
		return c.Call(ctx, "com.example.add", call.Args()[0], call.Args()[0])
	})
	for i := range 50 {
		result, err := c.Call(within(t), "com.example.twice", i)
		if err != nil || result.Args()[0] != int64(2*i) {
			t.Fatalf("doubling %d returned %v, %v, want %d", i, result, err, 2*i)
		}
	}
}

// A callback of Client.Go can make another call and wait for its result, although the callback runs on the reading goroutine.
func TestFunctionsOfGoMayWait(t *testing.T) {
	r := start(t, 1).Routers[0]
	callee, caller := connect(t, r), connect(t, r)
	register(t, callee, "com.example.echo", echo)
	for range 5 {
		results := make(chan error, 1)
		caller.Go(within(t), func(_ *client.Result, err error) {
			if err != nil {
				results <- err
				return
			}
			second := make(chan error, 1)
			caller.Go(within(t), func(_ *client.Result, err error) { second <- err }, "com.example.echo", 2)
			results <- <-second
		}, "com.example.echo", 1)
		if err := receive(t, results); err != nil {
			t.Fatal(err)
		}
	}
}

func TestManyCallsAtOnce(t *testing.T) {
	r := start(t, 1).Routers[0]
	callee, caller := connect(t, r), connect(t, r)
	register(t, callee, "com.example.add", add)
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			for i := range 100 {
				result, err := caller.Call(within(t), "com.example.add", i, i)
				if err != nil || result.Args()[0] != int64(2*i) {
					t.Errorf("adding %d and %d returned %v, %v, want their sum", i, i, result, err)
					return
				}
			}
		})
	}
	var left atomic.Int64
	for i := range 2000 {
		left.Add(1)
		caller.Go(context.Background(), func(result *client.Result, err error) {
			if err != nil || result.Args()[0] != int64(i+1) {
				t.Errorf("adding %d and 1 returned %v, %v, want their sum", i, result, err)
			}
			left.Add(-1)
		}, "com.example.add", i, 1)
	}
	all.Wait()
	testwait.Until(t, patience, "all calls are answered", func() bool { return left.Load() == 0 })
}

func TestEvents(t *testing.T) {
	r := start(t, 1).Routers[0]
	subscriber, publisher := connect(t, r), connect(t, r)
	one, other, all := make(chan *client.Event, 1000), make(chan *client.Event, 1000), make(chan *client.Event, 1000)
	subscribe := func(topic string, to chan *client.Event, options ...client.Options) *client.Subscription {
		t.Helper()
		sub, err := subscriber.Subscribe(within(t), topic, func(e *client.Event) { to <- e }, options...)
		if err != nil {
			t.Fatal(err)
		}
		return sub
	}
	first, second := subscribe("com.example.news", one), subscribe("com.example.news", other)
	subscribe("com.example.", all, client.Options{"match": "prefix"})
	for i := range 500 {
		if err := publisher.Publish(within(t), "com.example.news", i, client.Options{"acknowledge": false}); err != nil {
			t.Fatal(err)
		}
	}
	for _, events := range []chan *client.Event{one, other, all} {
		for i := range 500 {
			if e := receive(t, events); e.Args()[0] != int64(i) || e.Topic != "com.example.news" || e.Publication == 0 {
				t.Fatalf("event %d has the arguments %v and the topic %s, want its number, com.example.news and a publication ID", i, e.Args(), e.Topic)
			}
		}
	}
	if err := first.Unsubscribe(within(t)); err != nil {
		t.Fatal(err)
	}
	publish := func() {
		t.Helper()
		if err := publisher.Publish(within(t), "com.example.news", "more", client.Options{"acknowledge": true}); err != nil {
			t.Fatal(err)
		}
		receive(t, all)
	}
	publish()
	receive(t, other)
	if err := second.Unsubscribe(within(t)); err != nil {
		t.Fatal(err)
	}
	publish()
	if len(one)+len(other) > 0 {
		t.Error("events came after Unsubscribe")
	}
	err := publisher.Publish(within(t), "wamp.forbidden", client.Options{"acknowledge": true})
	if e := (*client.Error)(nil); !errors.As(err, &e) {
		t.Errorf("publishing to a reserved topic: got error %v, want a *client.Error", err)
	}
}

func TestClose(t *testing.T) {
	r := start(t, 1).Routers[0]
	callee, caller := connect(t, r), connect(t, r)
	begun := make(chan struct{}, 1)
	never := register(t, callee, "com.example.never", func(ctx context.Context, _ *client.Invocation) (any, error) {
		begun <- struct{}{}
		<-ctx.Done()
		return nil, ctx.Err()
	})
	answered := make(chan error, 1)
	go func() {
		_, err := caller.Call(context.Background(), "com.example.never")
		answered <- err
	}()
	receive(t, begun)
	caller.Close()
	if err := receive(t, answered); !errors.Is(err, client.ErrClosed) {
		t.Errorf("the call that was open: got error %v, want %v", err, client.ErrClosed)
	}
	if _, err := caller.Call(within(t), "com.example.never"); !errors.Is(err, client.ErrClosed) {
		t.Errorf("a call after Close: got error %v, want %v", err, client.ErrClosed)
	}
	// A handler may close its own client.
	register(t, callee, "com.example.close", func(context.Context, *client.Invocation) (any, error) {
		callee.Close()
		return nil, nil
	})
	other := connect(t, r)
	if _, err := other.Call(within(t), "com.example.close"); err == nil {
		t.Error("the callee that left answered")
	}
	receive(t, never.Done())
	if err := never.Err(); !errors.Is(err, client.ErrClosed) {
		t.Errorf("the registration ended with %v, want ErrClosed", err)
	}
}

// Shutdown waits until the invocations that have already arrived are answered.
func TestShutdown(t *testing.T) {
	r := start(t, 1).Routers[0]
	callee, caller := connect(t, r), connect(t, r)
	begun, finish := make(chan struct{}, 1), make(chan struct{})
	register(t, callee, "com.example.slow", func(context.Context, *client.Invocation) (any, error) {
		begun <- struct{}{}
		<-finish
		return "done", nil
	})
	answered := make(chan error, 1)
	go func() {
		_, err := caller.Call(within(t), "com.example.slow")
		answered <- err
	}()
	receive(t, begun)
	ended := make(chan error, 1)
	go func() { ended <- callee.Shutdown(within(t)) }()
	testwait.Until(t, patience, "the procedure is gone", func() bool {
		_, err := caller.Call(within(t), "wamp.registration.match", "com.example.slow")
		result, _ := caller.Call(within(t), "wamp.registration.match", "com.example.slow")
		return err == nil && result != nil && result.Args()[0] == nil
	})
	close(finish)
	if err := receive(t, answered); err != nil {
		t.Errorf("the call that was open during Shutdown failed: %v", err)
	}
	if err := receive(t, ended); err != nil {
		t.Error(err)
	}
}

func TestRefused(t *testing.T) {
	r := start(t, 1).Routers[0]
	_, err := client.Dial(within(t), client.Config{Addresses: []string{"tcp://127.0.0.1:1", raw(r)}, Realm: "nowhere"})
	if e := (*client.Error)(nil); !errors.As(err, &e) || e.URI != wamp.ErrNoSuchRealm || !strings.Contains(err.Error(), "127.0.0.1:1") {
		t.Errorf("Dial: got error %v, want no_such_realm and a mention of the unreachable address", err)
	}
	if _, err := client.Dial(within(t), client.Config{}); err == nil {
		t.Error("Dial without an address succeeded, want an error")
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := client.Dial(ctx, client.Config{Addresses: []string{raw(r)}, Realm: "realm1"}); err == nil {
		t.Error("Dial with an ended context succeeded, want an error")
	}
}
