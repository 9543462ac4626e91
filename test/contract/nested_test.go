package contract

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// inner is a procedure that the test itself serves, and that handlers of the service call.
const inner = "com.other.inner"

func (f *fixture) serveInner(handler client.Handler) *client.Client {
	f.t.Helper()
	peer := f.peer(0)
	_, err := peer.Register(f.t.Context(), inner, handler)
	must.Succeed(f.t, err)
	return peer
}

// Canceling a call also cancels the nested call that its handler has made. A handler is also notified when its session ends.
func cancellation(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.service("one")
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	var canceled atomic.Bool
	peer := f.serveInner(func(ctx context.Context, _ *client.Invocation) (any, error) {
		giveUp()
		<-ctx.Done()
		canceled.Store(true)
		return nil, ctx.Err()
	})
	if _, err := peer.Call(ctx, relay, inner); err == nil {
		t.Error("the canceled call has a result")
	}
	testwait.Poll(t, patience, pollInterval, "the nested call to be canceled", canceled.Load)

	f.caller().begin(callOf("open", charge, "open", forever))
	one.first("executed", "open")
	must.Succeed(t, f.routers[0].Kill())
	one.first("interrupted", "open")
}

// A nested call continues its handler's trace, without a tracer in the program.
func trace(t *testing.T, f *fixture) {
	f.start(setup{})
	f.service("one")
	peer := f.serveInner(func(_ context.Context, call *client.Invocation) (any, error) {
		return fmt.Sprint(call.Details()["_traceparent"], " ", call.Details()["_tracestate"]), nil
	})
	parent := "00-" + strings.Repeat("a", 32) + "-" + strings.Repeat("b", 16) + "-01"
	result, err := peer.Call(t.Context(), relay, inner, client.Options{"_traceparent": parent, "_tracestate": "vendor=1"})
	must.Succeed(t, err)
	var got string
	must.Succeed(t, result.Decode(&got))
	if want := parent + " vendor=1"; got != want {
		t.Errorf("the nested call has the context %q, want %q", got, want)
	}
}

// An instance that does not read an endless stream loses that stream, and keeps its session and its lease.
func slowReader(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.startActive("one", "steady")
	var ended atomic.Bool
	other := f.peer(0)
	f.serveInner(func(ctx context.Context, call *client.Invocation) (any, error) {
		defer ended.Store(true)
		part := strings.Repeat("x", 1<<20)
		for range 200 {
			if err := call.Progress(ctx, part); err != nil {
				return nil, err
			}
			// Make a round trip to the instance after each part, so that parts pile up in the instance rather than in the router.
			if _, err := other.Call(ctx, echo); err != nil {
				return nil, err
			}
		}
		t.Error("the instance buffered 200 MiB, want it to cancel the unread stream")
		return nil, nil
	})
	caller := f.caller()
	caller.begin(callOf("stall", stall, inner))
	testwait.Poll(t, patience, pollInterval, "the stream to end", ended.Load)
	caller.probe(charge)
	if jobs := one.all("job_ended", ""); len(jobs) > 0 {
		t.Errorf("the unread stream ended the instance's job: %+v", jobs)
	}
}

// After SIGTERM the job ends at once, but the instance still serves a callback that one of its open calls depends on.
func callBackAtSIGTERM(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.startActive("one", "steady")
	two := f.service("two", "JOBS=steady")
	var begun atomic.Bool
	signaled := make(chan struct{})
	other := f.peer(0)
	f.serveInner(func(ctx context.Context, _ *client.Invocation) (any, error) {
		begun.Store(true)
		select {
		case <-signaled:
		case <-ctx.Done():
		}
		result, err := other.Call(ctx, charge, "back", 0)
		if err != nil {
			return nil, err
		}
		return result.Args()[0], nil
	})
	caller := f.caller()
	caller.begin(callOf("outer", relay, inner))
	testwait.Poll(t, patience, pollInterval, "the nested call", begun.Load)

	one.signal(syscall.SIGTERM)
	one.first("job_ended", "")
	caller.probe(charge)
	close(signaled)
	caller.receipt("outer")
	if code := one.exitCode(); code != 0 {
		t.Errorf("exit code after SIGTERM = %d, want 0", code)
	}
	two.first("job_started", "")
}
