package main

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// startEcho starts a router with the procedures echo and fail, and makes it the default. It returns HOST:PORT.
func startEcho(t *testing.T) string {
	address := start(t)
	t.Setenv("WAMP_ADDRESS", address)
	c := connect(t, address)
	for uri, handler := range map[string]client.Handler{
		"echo": func(_ context.Context, call *client.Invocation) (any, error) { return call, nil },
		"fail": func(_ context.Context, call *client.Invocation) (any, error) {
			return nil, &client.Error{URI: "app.error", Args: call.Args(), Kwargs: call.Kwargs()}
		},
	} {
		if _, err := c.Register(t.Context(), uri, handler); err != nil {
			t.Fatal(err)
		}
	}
	return strings.Split(address, "/")[2]
}

func TestCommandLines(t *testing.T) {
	host := startEcho(t)
	for _, c := range []struct {
		line, in, out, stderr string
		code                  int
	}{
		{line: "call echo 5 -3 -o json -0.5", out: `{"args":[5,-3,-0.5]}`},
		{line: "call echo --progress -3 -- -x", out: "-3\n-x"},
		{line: "call echo 1 --option receive_progress=true", code: 2, stderr: "use --progress"},
		{line: "call echo 1 --option receive_progress=true --progress", out: "1"},
		{line: "call echo -o -3", code: 2, stderr: `-o "-3"`},
		{line: `call echo {item:"chair"}`, code: 2, stderr: "not valid JSON"},
		{line: `call echo "{item}"`, out: "{item}"},
		{line: "call echo -k a=[b,c]", code: 2, stderr: "not valid JSON"},
		{line: "call echo -", in: "[1]\n[2]\n", code: 2, stderr: "several JSON values"},
		{line: "call echo --lines", in: "a\rb\r", code: 2, stderr: "line 1: a carriage return"},
		{line: "register x --value {a:1}", code: 2, stderr: "not valid JSON"},
		{line: "pub t 1 --option eligible_authid=null", code: 2, stderr: "nil is not a list"},
		{line: "call echo 123e4567 -o json", out: `{"args":["123e4567"]}`},
		{line: `call echo "a\r\n\u00a0\u200c"`, out: "a\r\n\u00a0\u200c"},
		{line: "call echo -", in: " two\n\nlines\n", out: " two\n\nlines"},
		{line: "call echo - -o json", in: "\ufeff{\n\"a\": 1}\r\n", out: `{"args":[{"a":1}]}`},
		{line: "call echo - -o json", in: "\xff\n", out: `{"args":["\u0000/wo="]}`},
		{line: "call echo x --lines", in: "\ufeff1\r\n\ntwo", out: "x\n1\nx\ntwo"},
		{line: "call echo -k n=- --lines", in: "1\n2\n", out: "n: 1\nn: 2"},
		{line: "call fail --lines", in: "\na\nb\n", code: 1, stderr: "line 2: app.error: a"},
		{line: "call echo -", code: 2, stderr: "empty"},
		{line: "pub t -", in: `{"item": "cha`, code: 2, stderr: "in the middle of a JSON value"},
		{line: "pub t -", in: "{\"a\":1}\n{\"a\":\n", code: 2, stderr: "in the middle of a JSON value"},
		{line: "call echo --lines", in: "1\n[1,", out: "1", code: 2, stderr: "line 2"},
		{line: "call echo -", in: "[INFO] started\n", out: "[INFO] started"},
		{line: `call fail "a\nb\u009b"`, code: 1, stderr: `wamp: app.error: a\nb\u009b` + "\n"},
		{line: "call echo - -", code: 2, stderr: "only one"},
		{line: "call fail 7 -k a=b -o json", code: 1, stderr: "app.error", out: `{"error":"app.error","message":"app.error","args":[7],"kwargs":{"a":"b"}}`},
		{line: "call echo 1 --address " + host, out: "1"},
		{line: "call echo 1 --address http://" + host, out: "1"},
		{line: "sub com.* --count 1 --timeout 50ms", code: 2, stderr: `"com." --match prefix`},
		{line: "sub com.*.x --count 1 --timeout 50ms", code: 2, stderr: `"com..x" --match wildcard`},
		{line: "sub com.* --match exact --count 1 --timeout 50ms", code: 4, stderr: "timed out"},
		{line: "sub t --count 2 --timeout 50ms", code: 4, stderr: "timed out after 50ms with 0 of 2 events"},
		{line: "sub t --option a=-", code: 2, stderr: "standard input"},
		{line: "register x -- no-such-program", code: 2, stderr: "no-such-program"},
		{line: "--version", out: versionString()},
	} {
		code, out, stderr := execute(t, c.in, strings.Fields(c.line)...)
		if code != c.code || strings.TrimSuffix(out, "\n") != c.out || !strings.Contains(stderr, c.stderr) || c.stderr == "" && stderr != "" {
			t.Errorf("wamp %s: got %d, %q, %q; want %d, %q, %q", c.line, code, out, stderr, c.code, c.out, c.stderr)
		}
	}
	_, closed := io.Pipe()
	_ = closed.Close()
	if code := run([]string{"call", "echo", "1"}, nil, closed, io.Discard); code != 2 {
		t.Errorf("output cannot be written: code %d, want 2", code)
	}
}

func TestPublishFromStandardInput(t *testing.T) {
	startEcho(t)
	var events, stderr output
	ended := make(chan int, 2)
	go func() { ended <- run([]string{"sub", "t", "--count", "4"}, nil, &events, &stderr) }()
	stderr.until(t, "subscribed to t")
	expect(t, "", "hello\n", "pub", "t", "-")
	expect(t, "", "{\"a\":1}\n{\"a\":2}\n", "pub", "t", "-")
	in, feed := io.Pipe()
	go func() { ended <- run([]string{"pub", "t", "--lines"}, in, io.Discard, &stderr) }()
	_, _ = io.WriteString(feed, "before the end\n")
	for _, want := range []string{`"hello"`, `{"a":1}`, `{"a":2}`, `"before the end"`} {
		events.until(t, "  t  "+want+"\n")
	}
	_ = feed.Close()
	if first, second := <-ended, <-ended; first != 0 || second != 0 {
		t.Errorf("exit codes = %d and %d, want 0 for both: %s", first, second, stderr.String())
	}
}

// wamp publish warns if it ignores a pipe on standard input, because users of nats pub expect a pipe to be read without a flag.
func TestPublishWarnsOfUnreadPipe(t *testing.T) {
	startEcho(t)
	in, feed, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	_ = feed.Close()
	defer func() { _ = in.Close() }()
	for line, want := range map[string]bool{"pub t": true, "pub t 1": false, "pub t -k a=1": false, "pub t --lines": false} {
		var stderr output
		if code := run(strings.Fields(line), in, io.Discard, &stderr); code != 0 || strings.Contains(stderr.String(), "add - or --lines") != want {
			t.Errorf("wamp %s: exit code = %d, stderr = %q; want 0 and a warning = %t", line, code, stderr.String(), want)
		}
	}
}

func TestEnvironmentAndContext(t *testing.T) {
	expect(t, "", "", "context", "set", "here", "--address", startEcho(t), "--realm", "realm1")
	t.Setenv("WAMP_REALM", "closed")
	if code, _, stderr := execute(t, "", "call", "echo"); code != 3 || !strings.Contains(stderr, "realm closed") {
		t.Errorf("with WAMP_REALM=closed: exit code = %d, want 3 and an error about that realm: %s", code, stderr)
	}
	expect(t, "", "", "call", "echo", "--realm", "realm1")
	expect(t, "", "", "call", "echo", "--context", "here")
}

func TestProxy(t *testing.T) {
	host := startEcho(t)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Header.Get("Proxy-Authorization") != "Basic YW5uOnNlc2FtZQ==" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		if err := testproxy.Tunnel(w, host); err != nil {
			t.Error(err)
		}
	}))
	defer proxy.Close()
	for name, value := range map[string]string{
		"NO_PROXY": "", "HTTP_PROXY": "http://ann:sesame@" + proxy.Listener.Addr().String(), "HTTPS_PROXY": "http://ann:wrong@" + proxy.Listener.Addr().String(),
	} {
		t.Setenv(name, value)
		t.Setenv(strings.ToLower(name), value)
	}
	expect(t, "1\n", "", "call", "echo", "1", "--address", "ws://router.invalid/ws")
	code, _, stderr := execute(t, "", "call", "echo", "--address", "wss://router.invalid/ws")
	if code != 3 || !strings.Contains(stderr, "CONNECT router.invalid:443: 407") || strings.Contains(stderr, "wrong") {
		t.Errorf("exit code = %d, stderr = %q; want 3 and the proxy's 407, without the password", code, stderr)
	}

	t.Setenv("HTTP_PROXY", "http://ann:wrong@"+proxy.Listener.Addr().String())
	t.Setenv("WAMP_PROXY", "http://ann:sesame@"+proxy.Listener.Addr().String())
	expect(t, "1\n", "", "call", "echo", "1", "--address", "ws://router.invalid/ws")
}

func TestRefusedConnectionIsExplained(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "this port needs TLS:\n\x1b use wss://", http.StatusBadRequest)
	}))
	defer server.Close()
	start(t)
	code, _, stderr := execute(t, "", "call", "echo", "--address", server.URL)
	if code != 3 || !strings.Contains(stderr, "400: this port needs TLS: use wss://\n") {
		t.Errorf("exit code = %d, stderr = %q; want 3 and the server's advice to use wss://", code, stderr)
	}
}

func TestAdminInPlaceOfAddressIsExplained(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	start(t)
	t.Setenv("WAMP_ADDRESS", server.URL)
	code, _, stderr := execute(t, "", "switchover", "com.example.greet", "--admin", server.Listener.Addr().String())
	if code != 3 || !strings.Contains(stderr, "needs --address and not --admin") {
		t.Errorf("exit code = %d, stderr = %q; want 3 and the advice to use --address", code, stderr)
	}
}
