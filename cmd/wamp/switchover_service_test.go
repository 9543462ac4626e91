package main

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// A switchover accepts the name of a service. If the command is interrupted, the active instance stays in place.
func TestSwitchoverOfAService(t *testing.T) {
	address := start(t)
	t.Setenv("WAMP_ADDRESS", address)
	running := make(chan struct{})
	finish := make(chan struct{})
	for _, name := range []string{"one", "two"} {
		callee, err := client.Dial(t.Context(), client.Config{Addresses: []string{address}, Realm: "realm1", Instance: name})
		if err != nil {
			t.Fatal(err)
		}
		defer callee.Close()
		for uri, handler := range map[string]func(){
			"com.billing.who": func() {},
			"com.billing.slow": func() {
				close(running)
				<-finish
			},
		} {
			_, err := callee.Register(t.Context(), uri, func(context.Context, *client.Invocation) (any, error) {
				handler()
				return name, nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	defer close(finish)
	for _, line := range []string{"switchover", "switchover com.billing.who --service billing", "switchover --service="} {
		if code, _, stderr := execute(t, "", strings.Fields(line)...); code != 2 || !strings.Contains(stderr, "either a procedure or --service") {
			t.Errorf("%s: exit code = %d, stderr = %q; want 2 and a request for either a procedure or --service", line, code, stderr)
		}
	}
	if code, out, stderr := execute(t, "", "switchover", "--service", "billing"); code != 0 || !strings.HasPrefix(out, "switched from one to two") {
		t.Fatalf("switchover exited with %d, want 0 and \"switched from one to two\": %s%s", code, out, stderr)
	}
	expect(t, "two\n", "", "call", "com.billing.who")

	connect(t, address).Go(t.Context(), func(*client.Result, error) {}, "com.billing.slow")
	<-running
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var stderr output
	root := command()
	root.SetArgs([]string{"switchover", "--service", "billing", "--timeout", "5m"})
	root.SetOut(io.Discard)
	root.SetErr(&stderr)
	ended := make(chan error, 1)
	go func() { ended <- root.ExecuteContext(ctx) }()
	// Call until a call times out, which shows that the switchover has begun to hold calls.
	for code := 0; code == 0; {
		code, _, _ = execute(t, "", "call", "com.billing.who", "--timeout", "300ms")
	}
	interrupt()
	if err := <-ended; err == nil || !strings.Contains(stderr.String(), "the switchover was canceled") {
		t.Errorf("the interrupted switchover returned %v and printed %q, want an error and a note that it was canceled", err, stderr.String())
	}
	expect(t, "two\n", "", "call", "com.billing.who")
}
