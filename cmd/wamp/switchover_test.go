package main

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestSwitchover(t *testing.T) {
	address := start(t)
	t.Setenv("WAMP_ADDRESS", address)
	fails := func(code int, text string, args ...string) {
		t.Helper()
		if got, _, stderr := execute(t, "", append([]string{"switchover"}, args...)...); got != code || !strings.Contains(stderr, text) {
			t.Errorf("switchover %v: got %d, %q; want %d, %q", args, got, stderr, code, text)
		}
	}
	one, err := client.Dial(t.Context(), client.Config{Addresses: []string{address}, Realm: "realm1", Instance: "one"})
	if err != nil {
		t.Fatal(err)
	}
	defer one.Close()
	busy := make(chan struct{})
	if _, err := one.Register(t.Context(), "p", func(ctx context.Context, _ *client.Invocation) (any, error) {
		close(busy)
		<-ctx.Done()
		return nil, ctx.Err()
	}, client.Options{"invoke": "first"}); err != nil {
		t.Fatal(err)
	}
	fails(1, "no_available_callee", "p")

	var two output
	ended := make(chan int, 1)
	go func() {
		ended <- run(strings.Fields("register p --invoke first --instance two --value two --count 1"), nil, io.Discard, &two)
	}()
	two.until(t, "two is standby")
	if _, out, _ := execute(t, "", "sessions"); !strings.Contains(out, "instance two") {
		t.Errorf("the output of sessions lacks the instance two:\n%s", out)
	}
	fails(1, "no_such_registration", "q")
	fails(1, "three", "p", "--to", "three")
	fails(2, "--to", "p", "--to", "")
	fails(2, "--timeout", "p", "--timeout", "1h")
	expect(t, "one is already active\n", "", "switchover", "p", "--to", "one")
	expect(t, "switched from one to two: p\n", "", "switchover", "p")
	two.until(t, "two is active")
	if _, out, stderr := execute(t, "", "switchover", "p", "--to", "one", "-o", "json"); !strings.Contains(out, `"to":{"instance":"one"`) {
		t.Fatalf("want JSON with a switchover to the instance one, got %s%s", out, stderr)
	}

	connect(t, address).Go(t.Context(), func(*client.Result, error) {}, "p")
	<-busy
	fails(1, "wamp.error.timeout", "p", "--timeout", "10ms")
	expect(t, "switched from one to two: p\n", "", "switchover", "p", "--timeout", "10ms", "--force")
	expect(t, "two\n", "", "call", "p")
	if code := <-ended; code != 0 {
		t.Errorf("register exited with %d, want 0: %s", code, two.String())
	}
}
