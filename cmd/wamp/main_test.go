package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const patience = time.Minute

// output collects a command's output, and lets a test wait for a text in it.
type output struct{ logbuffer.Buffer }

// until waits until the output contains want.
func (o *output) until(t *testing.T, want string) {
	t.Helper()
	testwait.UntilNoError(t, patience, func() error {
		if text := o.String(); !strings.Contains(text, want) {
			return fmt.Errorf("the output lacks %q:\n%s", want, text)
		}
		return nil
	})
}

// start starts a router with a realm that is open to all, and one with a password.
func start(t *testing.T, moreFiles ...string) (address string) {
	t.Helper()
	return "ws://" + startRouter(t, moreFiles...).Address() + "/ws"
}

// startRouter is like start, but returns the router instead of its address.
func startRouter(t *testing.T, moreFiles ...string) *router.Router {
	t.Helper()
	t.Setenv("WAMP_CONFIG", filepath.Join(t.TempDir(), "contexts.yaml"))
	t.Setenv("WAMP_CONTEXT", "")
	t.Setenv("WAMP_ADDRESS", "")
	t.Setenv("WAMP_REALM", "")
	documents := filepath.Join(t.TempDir(), "realms.yaml")
	if err := os.WriteFile(documents, []byte(`
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe]}]}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: closed}
spec:
  clusterRef: {name: dev}
  realm: closed
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call]}]}]
  principals:
  - {authid: alice, role: all, ticket: {secretRef: {name: alice, key: password}}, wampcra: {secretRef: {name: alice, key: password}}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: billing}
spec: {clusterRef: {name: dev}, realm: realm1, procedures: [{uri: com.billing., match: prefix}]}
---
apiVersion: v1
kind: Secret
metadata: {name: alice}
stringData: {password: open sesame}
`), 0o600); err != nil {
		t.Fatal(err)
	}
	dev, err := router.StartDev(router.DevConfig{Replicas: 1, Listen: "127.0.0.1:0", Documents: append(moreFiles, documents), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := dev.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	return dev.Routers[0]
}

// execute runs a command and returns what it wrote.
func execute(t *testing.T, in string, args ...string) (code int, out, said string) {
	t.Helper()
	var o, e output
	code = run(args, strings.NewReader(in), &o, &e)
	return code, o.String(), e.String()
}

func expect(t *testing.T, want string, in string, args ...string) {
	t.Helper()
	if code, out, said := execute(t, in, args...); code != 0 || out != want {
		t.Errorf("wamp %s: code %d, %s\ngot  %q\nwant %q", strings.Join(args, " "), code, said, out, want)
	}
}

func TestCallAndRegister(t *testing.T) {
	address := start(t)
	if code, _, said := execute(t, "", "context", "set", "here", "--address", address); code != 0 {
		t.Fatalf("context set failed: %s", said)
	}
	var said, calls output
	ended := make(chan int, 1)
	go func() {
		ended <- run([]string{"register", "com.example.echo", "--echo", "--count", "6"}, strings.NewReader(""), &calls, &said)
	}()
	said.until(t, "registered com.example.echo at "+address)
	expect(t, "2\ntwo\n2\n[1,{\"a\":null}]\n", "", "call", "com.example.echo", "2", "two", `"2"`, `[1, {"a": null}]`)
	expect(t, `{"args":["a<b",1],"kwargs":{"n":1.5}}`+"\n", "", "call", "com.example.echo", "a<b", "1", "-k", "n=1.5", "-o", "json")
	expect(t, "{\"from\":\"stdin\"}\nx: y\n", `{"from": "stdin"}`, "call", "com.example.echo", "-", "-k", "x=y")
	expect(t, "---\nargs:\n  - 2\n  - two\n", "", "call", "com.example.echo", "2", "two", "-o", "yaml")
	expect(t, "9007199254740993\n", "", "call", "com.example.echo", "9007199254740993")
	expect(t, "\x1b[2J\n", "", "call", "com.example.echo", `"\u001b[2J"`)
	if code := <-ended; code != 0 {
		t.Errorf("register exited with %d, want 0: %s", code, said.String())
	}
	if !regexp.MustCompile(`(?m)^\d\d:\d\d:\d\d  com\.example\.echo  2  "two"  "2"  \[1,\{"a":null\}\]$`).MatchString(calls.String()) {
		t.Errorf("want a line with the time, URI and arguments of the call; register printed:\n%s", calls.String())
	}
	for code, args := range map[int][]string{
		1: {"call", "com.example.gone"},
		2: {"call"},
		3: {"call", "com.example.echo", "--address", "ws://127.0.0.1:1/ws"},
		4: {"call", "com.example.slow", "--timeout", "50ms"},
	} {
		if code == 4 {
			c := connect(t, address)
			if _, err := c.Register(t.Context(), "com.example.slow", func(ctx context.Context, _ *client.Invocation) (any, error) {
				<-ctx.Done()
				return nil, ctx.Err()
			}); err != nil {
				t.Fatal(err)
			}
		}
		if got, _, said := execute(t, "", args...); got != code || !strings.HasPrefix(said, "wamp: ") {
			t.Errorf("wamp %v: code %d, want %d: %s", args, got, code, said)
		}
	}
}

func connect(t *testing.T, address string) *client.Client {
	t.Helper()
	c, err := client.Dial(t.Context(), client.Config{Addresses: []string{address}, Realm: "realm1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestRegisterRunsAProgram(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the programs of this test are sh scripts, which Windows does not run")
	}
	address := start(t)
	for _, c := range []struct{ name, script, want, failed string }{
		{name: "json", script: "cat", want: `{"args":["x",1],"procedure":"com.example.run"}` + "\n"},
		{name: "text", script: "echo done", want: "done\n"},
		{name: "nothing", script: "true"},
		{name: "fails", script: "echo no such thing >&2; exit 3", failed: "wamp: wamp.error.runtime_error: the handler failed (reference N)\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var said output
			ended := make(chan int, 1)
			go func() {
				ended <- run([]string{"register", "com.example.run", "--address", address, "--count", "1", "--", "sh", "-c", c.script}, strings.NewReader(""), io.Discard, &said)
			}()
			said.until(t, "registered")
			code, out, failed := execute(t, "", "call", "com.example.run", "--address", address, "x", "1")
			failed = regexp.MustCompile(`[0-9a-f]{12}`).ReplaceAllString(failed, "N")
			if c.name == "json" {
				var v map[string]any
				_ = json.Unmarshal([]byte(out), &v)
				sorted, _ := json.Marshal(v)
				out = string(sorted) + "\n"
			}
			if out != c.want || failed != c.failed || (code != 0) != (c.failed != "") {
				t.Errorf("exit code = %d, output = %q, error = %q; want the output %q and the error %q", code, out, failed, c.want, c.failed)
			}
			if code := <-ended; code != 0 {
				t.Errorf("register exited with %d, want 0: %s", code, said.String())
			}
		})
	}
}

func TestPublishAndSubscribe(t *testing.T) {
	address := start(t)
	c := connect(t, address)
	var events, said output
	ended := make(chan int, 1)
	go func() {
		ended <- run([]string{"subscribe", "com.example.", "--match", "prefix", "--count", "2", "-o", "json", "--address", address}, strings.NewReader(""), &events, &said)
	}()
	testwait.UntilNoError(t, patience, func() error {
		if result, err := c.Call(t.Context(), "wamp.subscription.match", "com.example.news"); err == nil && result.Args()[0] != nil {
			return nil
		}
		return fmt.Errorf("the command has not subscribed: %s", said.String())
	})
	expect(t, "", "", "publish", "com.example.news", "open", "-k", "until=18", "--address", address)
	expect(t, "", "", "publish", "com.example.news", "--address", address)
	if code := <-ended; code != 0 {
		t.Errorf("subscribe exited with %d, want 0: %s", code, said.String())
	}
	want := regexp.MustCompile(`^\{"topic":"com.example.news","publication":\d+,"args":\["open"\],"kwargs":\{"until":18\}\}\n\{"topic":"com.example.news","publication":\d+\}\n$`)
	if !want.MatchString(events.String()) {
		t.Errorf("subscribe printed\n%s\nwant a match for %s", events.String(), want)
	}
	if code, _, said := execute(t, "", "publish", "wamp.news", "--address", address); code != 1 {
		t.Errorf("publishing to a reserved topic exited with %d, want 1: %s", code, said)
	}
}

func TestLists(t *testing.T) {
	address := start(t)
	c := connect(t, address)
	for _, procedure := range []string{"com.example.one", "com.example.two"} {
		if _, err := c.Register(t.Context(), procedure, func(context.Context, *client.Invocation) (any, error) { return nil, nil },
			client.Options{"invoke": "random"}); err != nil {
			t.Fatal(err)
		}
	}
	code, out, said := execute(t, "", "procedures", "two", "--address", address)
	if code != 0 || !regexp.MustCompile(`^PROCEDURE +MATCH +INVOKE +CALLEES +REGISTERED\ncom\.example\.two +exact +random +1 +\d+s ago\n$`).MatchString(out) {
		t.Errorf("procedures exited with %d, want 0 and only com.example.two: %s\n%s", code, said, out)
	}
	var all []struct {
		URI     string
		Callees int
	}
	if _, out, said = execute(t, "", "procedures", "-o", "json", "--address", address); json.Unmarshal([]byte(out), &all) != nil || len(all) != 2 || all[0].Callees != 1 {
		t.Errorf("procedures -o json: want 2 procedures, the first with one callee: %s\n%s", said, out)
	}
	if _, out, said = execute(t, "", "sessions", "--address", address); strings.Count(out, "anonymous") < 2 || strings.Count(out, "this one") != 1 {
		t.Errorf("sessions: want anonymous sessions, and the command's own session marked once: %s\n%s", said, out)
	}
	if code, out, said = execute(t, "", "top", "--count", "1", "--every", "100ms", "--address", address); code != 0 || !strings.Contains(out, "2 procedures") || !strings.Contains(out, "com.example.one") {
		t.Errorf("top exited with %d, want 0 and 2 procedures: %s\n%s", code, said, out)
	}
	if _, out, _ = execute(t, "", "__complete", "--address", address, "call", ""); !strings.HasPrefix(out, "com.example.one\ncom.example.two\n") {
		t.Errorf("completions = %q, want com.example.one and com.example.two", out)
	}
}

func TestTopDividesEventsByTheTimeThatPassed(t *testing.T) {
	const delay = 100 * time.Millisecond
	address := start(t)
	publisher := connect(t, address)
	screens, out := io.Pipe()
	go func() {
		run(strings.Fields("top --count 2 --every 1ms -o json --address "+address), strings.NewReader(""), out, io.Discard)
		_ = out.Close()
	}()
	// The command cannot refresh until the rest of its first screen is read.
	if _, err := screens.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	if err := publisher.Publish(t.Context(), "com.news", client.Options{"acknowledge": true}); err != nil {
		t.Error(err)
	}
	time.Sleep(delay)
	rest, _ := io.ReadAll(screens)
	_, second, _ := bytes.Cut(rest, []byte("\n"))
	var screen struct {
		Topics []struct{ EventsPerSecond float64 }
	}
	if err := json.Unmarshal(second, &screen); err != nil {
		t.Fatal(err)
	}
	for _, topic := range screen.Topics {
		if topic.EventsPerSecond > 1/delay.Seconds() {
			t.Errorf("one event in %v counts as %g a second, want at most %g", delay, topic.EventsPerSecond, 1/delay.Seconds())
		}
	}
}

func TestBench(t *testing.T) {
	address := start(t)
	code, out, said := execute(t, "", "bench", "--address", address, "--callers", "2", "--callees", "2", "--in-flight", "4", "--duration", "600ms", "--every", "200ms", "-o", "json")
	if code != 0 {
		t.Fatalf("bench exited with %d, want 0: %s", code, said)
	}
	lines := strings.Split(strings.TrimSpace(out), "\n")
	var all struct {
		Calls, Failed       uint64
		P50ms, P99ms, Maxms float64
	}
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &all); err != nil {
		t.Fatal(err)
	}
	if len(lines) < 3 || all.Calls == 0 || all.Failed != 0 || all.P50ms <= 0 || all.P50ms > all.P99ms || all.P99ms > all.Maxms {
		t.Errorf("want at least 3 lines, only successful calls and ascending percentiles; bench printed:\n%s", out)
	}
	code, out, said = execute(t, "", "bench", "--address", address, "--rate", "0.01", "--callers", "2", "--duration", "300ms", "-o", "json")
	if code != 0 || !strings.Contains(out, `"calls":1,`) {
		t.Errorf("a call every 100 s: exit status %d, want one call in %s%s", code, out, said)
	}
	code, out, said = execute(t, "", "bench", "com.example.gone", "--address", address, "--duration", "100ms")
	if code != 1 || !strings.Contains(said, "calls ended in wamp.error.no_such_procedure") || !strings.Contains(out, " failed\n") {
		t.Errorf("without a callee, bench exited with %d, want 1 and a report of no_such_procedure: %s\n%s", code, said, out)
	}
}

func TestBenchSendsItsTimeoutInTheUnitOfTheRealm(t *testing.T) {
	documents := filepath.Join(t.TempDir(), "crossbar.yaml")
	if err := os.WriteFile(documents, []byte(`apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: crossbar}
spec:
  clusterRef: {name: dev}
  realm: crossbar
  dialect: Crossbar
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: com.slow, allow: [call, register]}]}]
`), 0o600); err != nil {
		t.Fatal(err)
	}
	address := start(t, documents)
	callee, err := client.Dial(t.Context(), client.Config{Addresses: []string{address}, Realm: "crossbar"})
	if err != nil {
		t.Fatal(err)
	}
	defer callee.Close()
	_, err = callee.Register(t.Context(), "com.slow", func(ctx context.Context, _ *client.Invocation) (any, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	if err != nil {
		t.Fatal(err)
	}
	awaitOutput(t, "bench com.slow --rate 1 --duration 50ms --timeout 1s --realm crossbar --address "+address, `ended in wamp\.error\.(timeout|canceled)`)
}

func TestContexts(t *testing.T) {
	address := start(t)
	closed := []string{"--address", address, "--realm", "closed"}
	// The secret is read from standard input, and is stored in a separate file that only this user can read.
	if code, _, said := execute(t, "open sesame\n", append([]string{"context", "set", "shop", "--method", "wampcra", "--authid", "alice"}, closed...)...); code != 0 {
		t.Fatalf("context set failed: %s", said)
	}
	expect(t, "1\n", "", "call", "wamp.session.count")
	saved, err := os.ReadFile(os.Getenv("WAMP_CONFIG"))
	if err != nil || strings.Contains(string(saved), "sesame") {
		t.Errorf("want a readable contexts file without the password (error: %v), got:\n%s", err, saved)
	}
	secret := filepath.Join(filepath.Dir(os.Getenv("WAMP_CONFIG")), "secrets", "shop")
	if info, err := os.Stat(secret); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("secret file = %v (error: %v), want mode 0600", info, err)
	}
	ticket := filepath.Join(t.TempDir(), "ticket")
	if err := os.WriteFile(ticket, []byte("open sesame\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, "1\n", "", "call", "wamp.session.count", "--method", "ticket", "--secret-file", ticket)
	if code, _, said := execute(t, "", "context", "set", "open", "--address", address); code != 0 {
		t.Fatalf("context set failed: %s", said)
	}
	expect(t, "* open          "+address+"  realm1  anonymous\n  shop          "+address+"  closed  wampcra alice\n", "", "context")
	expect(t, "1\n", "", "call", "wamp.session.count", "--context", "shop")
	if code, _, said := execute(t, "", "context", "use", "shop"); code != 0 {
		t.Errorf("context use failed: %s", said)
	}
	// Flags override the context.
	if code, _, said := execute(t, "", "call", "wamp.session.count", "--authid", "mallory"); code != 2 || !strings.Contains(said, "--secret-file") {
		t.Errorf("another authid with the secret of alice: exit code = %d, want 2 and a request for --secret-file: %s", code, said)
	}
	if code, _, said := execute(t, "", "context", "remove", "shop"); code != 0 {
		t.Errorf("context remove failed: %s", said)
	}
	if _, err := os.Stat(secret); !os.IsNotExist(err) {
		t.Errorf("Stat of the removed context's secret = %v, want that the file does not exist", err)
	}
	for _, args := range [][]string{
		{"context", "use", "shop"}, {"call", "x", "--context", "shop"}, {"context", "set", "../up"}, {"call", "x", "--method", "magic"},
		{"call", "x", "-o", "xml"}, {"register", "x"}, {"register", "x", "--value", "1", "--echo"}, {"subscribe", "x", "--match", "some"},
		{"call", "x", "-k", "y"}, {"bench", "--callers", "0"},
		{"bench", "--rate", "-1"}, {"bench", "--rate", "NaN"}, {"bench", "--rate", "5", "--in-flight", "2"},
	} {
		if code, out, said := execute(t, "", args...); code != 2 || said == "" {
			t.Errorf("wamp %v: exit code = %d, want 2 and an error message: %s%s", args, code, out, said)
		}
	}
}
