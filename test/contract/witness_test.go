package contract

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// witness is the peer of a program with a habit. It serves the URIs below com.witness, and records the items that reach it.
type witness struct {
	client *client.Client
	// openFeeds counts the running handlers of com.witness.feed. They run until their call is canceled or endFeeds is closed.
	openFeeds atomic.Int64
	endFeeds  chan struct{}
	// slowCalls counts the calls of com.witness.slow.
	slowCalls atomic.Int64

	mu    sync.Mutex
	items []string
}

// join connects the witness to a fixture's first router.
func (w *witness) join(f *fixture) {
	f.t.Helper()
	c := f.peer(0)
	w.client = c
	_, err := c.Subscribe(f.t.Context(), "com.witness.notes", func(e *client.Event) { w.record(fmt.Sprint(e.Args()...)) })
	must.Succeed(f.t, err)
	for name, handler := range map[string]client.Handler{
		"note": client.Func(func(_ context.Context, _ *client.Invocation, items []string) (any, error) {
			w.record(items...)
			return nil, nil
		}),
		"announce": func(ctx context.Context, call *client.Invocation) (any, error) {
			return nil, c.Publish(ctx, fmt.Sprint(call.Args()[0]), call.Args()[1], client.PublishOptions{Acknowledge: true})
		},
		"call_back": func(ctx context.Context, call *client.Invocation) (any, error) {
			_, err := c.Call(ctx, fmt.Sprint(call.Args()[0]), call.Args()[1])
			return nil, err
		},
		"refuse": func(context.Context, *client.Invocation) (any, error) {
			return nil, &client.Error{URI: "com.witness.error.full"}
		},
		"slow": client.Func(func(_ context.Context, _ *client.Invocation, item string) (string, error) {
			w.slowCalls.Add(1)
			time.Sleep(500 * time.Millisecond)
			return item, nil
		}),
		"feed": client.Func(w.feed),
	} {
		_, err := c.Register(f.t.Context(), "com.witness."+name, handler)
		must.Succeed(f.t, err)
	}
}

// feed streams one item, and then stays silent.
func (w *witness) feed(ctx context.Context, call *client.Invocation, item string) (any, error) {
	w.openFeeds.Add(1)
	defer w.openFeeds.Add(-1)
	_ = call.Progress(ctx, item) // it fails for a caller that does not read a stream
	select {
	case <-ctx.Done():
	case <-w.endFeeds:
	}
	return nil, nil
}

func (w *witness) record(items ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.items = append(w.items, items...)
}

func (w *witness) received() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.items)
}
