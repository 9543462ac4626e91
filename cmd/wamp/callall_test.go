package main

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestCallOneWorkerOrAll(t *testing.T) {
	address := start(t)
	t.Setenv("WAMP_ADDRESS", address)
	check := func(code int, output, said string, args ...string) {
		t.Helper()
		got, out, stderr := execute(t, "", append([]string{"call", "p"}, args...)...)
		out = regexp.MustCompile(` +`).ReplaceAllString(regexp.MustCompile(`\d{4,}`).ReplaceAllString(out, "ID"), " ")
		if got != code || out != output || !strings.Contains(stderr, said) {
			t.Errorf("%v: got %d, %q and\n%s\nwant %d, %q and\n%s", args, got, stderr, out, code, said, output)
		}
	}
	check(1, "", "no_such_procedure", "--all")
	for _, name := range []string{"two", "one"} {
		worker, err := client.Dial(t.Context(), client.Config{Addresses: []string{address}, Realm: "realm1", Instance: name})
		if err != nil {
			t.Fatal(err)
		}
		defer worker.Close()
		if _, err := worker.Register(t.Context(), "p", func(_ context.Context, call *client.Invocation) (any, error) {
			if args := call.Args(); len(args) > 0 && args[0] == name {
				return nil, &client.Error{URI: "com.broken", Args: []any{"a\nb"}}
			}
			return name, nil
		}, client.Options{"invoke": "roundrobin"}); err != nil {
			t.Fatal(err)
		}
	}
	const head = "INSTANCE SESSION STATUS ANSWER\n"
	check(0, head+"one ID ok one\ntwo ID ok two\n", "", "--all")
	check(1, head+"one ID failed com.broken: a\\nb\ntwo ID ok two\n", "1 of 2 calls failed", "one", "--all")
	check(1, `[{"instance":"one","session":ID,"result":{"args":["one"]}},{"instance":"two","session":ID,`+
		`"failure":{"error":"com.broken","message":"com.broken: a\nb","args":["a\nb"],"not_executed":false}}]`+"\n", "", "two", "--all", "-o", "json")
	for range 2 {
		check(0, "one\n", "", "--instance", "one")
	}
	check(1, "", `"three"`, "--instance", "three")
	check(2, "", "--instance", "--instance", "")
	check(2, "", "instance", "--all", "--instance", "one")
	check(2, "", "progress", "--all", "--progress")
	check(2, "", "use --timeout", "--all", "--option", "timeout=500")
}

func TestCallAllKeepsAQuotedTransactionHash(t *testing.T) {
	address := start(t)
	t.Setenv("WAMP_ADDRESS", address)
	answer := func(_ context.Context, call *client.Invocation) (any, error) { return call.TransactionHash(), nil }
	if _, err := connect(t, address).Register(t.Context(), "p", answer, client.Options{"invoke": "roundrobin"}); err != nil {
		t.Fatal(err)
	}
	for hash, want := range map[string]string{"order-17": " order-17.", `"17"`: " 17."} {
		if _, out, stderr := execute(t, "", "call", "p", "--all", "--option", "transaction_hash="+hash); !strings.Contains(out, want) {
			t.Errorf("transaction_hash=%s: output = %q, stderr = %q; want %q", hash, out, stderr, want)
		}
	}
}
