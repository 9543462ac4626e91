package interop

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gammazero/nexus/v3/router"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	own "github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// nexusRouter starts nexus's router in this process and returns its WebSocket address.
func nexusRouter(t *testing.T) string {
	t.Helper()
	r, err := router.NewRouter(&router.Config{RealmConfigs: []*router.RealmConfig{{URI: "realm1", AnonymousAuth: true, AllowDisclose: true}}},
		log.New(io.Discard, "", 0))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(router.NewWebsocketServer(r))
	t.Cleanup(func() {
		r.Close()
		server.Close()
	})
	return strings.Replace(server.URL, "http", "ws", 1) + "/"
}

// The Go client works with nexus's router.
func TestGoClientWithNexus(t *testing.T) {
	address := nexusRouter(t)
	for _, f := range wamp.Formats {
		t.Run(f.String(), func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			dial := func() *own.Client {
				c, err := own.Dial(ctx, own.Config{Addresses: []string{address}, Realm: "realm1", Serialization: f})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(c.Close)
				return c
			}
			callee, caller := dial(), dial()
			registration, err := callee.Register(ctx, "com.myapp.steps", func(ctx context.Context, call *own.Invocation) (any, error) {
				for i := range 3 {
					if err := call.Progress(ctx, i); err != nil {
						return nil, err
					}
				}
				return call, nil
			})
			if err != nil {
				t.Fatal(err)
			}
			steps := 0
			result, err := caller.Call(ctx, "com.myapp.steps", "ä", 7, own.Progress(func(*own.Result) { steps++ }))
			if err != nil || len(result.Args()) != 2 || result.Args()[0] != "ä" || steps != 3 {
				t.Errorf("Call() = %v after %d progressive results (error: %v), want [ä 7] after 3", result, steps, err)
			}
			if err := registration.Unregister(ctx); err != nil {
				t.Error(err)
			}
			var refused *own.Error
			if _, err := caller.Call(ctx, "com.myapp.steps"); !errors.As(err, &refused) || refused.URI != wamp.ErrNoSuchProcedure {
				t.Errorf("Call() after Unregister returned %v, want wamp.error.no_such_procedure", err)
			}
			ended := make(chan error, 1)
			if _, err := callee.Register(ctx, "com.myapp.wait", func(ctx context.Context, _ *own.Invocation) (any, error) {
				<-ctx.Done()
				ended <- ctx.Err()
				return nil, ctx.Err()
			}); err != nil {
				t.Fatal(err)
			}
			brief, stop := context.WithTimeout(ctx, 100*time.Millisecond)
			defer stop()
			if _, err := caller.Call(brief, "com.myapp.wait"); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("Call() past its deadline returned %v, want context.DeadlineExceeded", err)
			}
			select {
			case err := <-ended:
				if !errors.Is(err, context.Canceled) {
					t.Errorf("the callee's context ended with %v, want context.Canceled", err)
				}
			case <-ctx.Done():
				t.Error("the callee was not interrupted")
			}
			events := make(chan *own.Event, 1)
			if _, err := callee.Subscribe(ctx, "com.myapp.", func(e *own.Event) { events <- e }, own.Options{"match": "prefix"}); err != nil {
				t.Fatal(err)
			}
			if err := caller.Publish(ctx, "com.myapp.topic", "news", own.Options{"acknowledge": true}); err != nil {
				t.Fatal(err)
			}
			select {
			case e := <-events:
				if e.Topic != "com.myapp.topic" || e.Args()[0] != "news" {
					t.Errorf("received the event %v on %s, want [news] on com.myapp.topic", e.Args(), e.Topic)
				}
			case <-ctx.Done():
				t.Error("the subscriber received no event")
			}
		})
	}
}

// The wamp command works with nexus's router as well as with wamp-router.
func TestCommandWithOtherRouters(t *testing.T) {
	tool := built(t, commandProgram)
	for name, address := range map[string]string{"nexus": nexusRouter(t), "wamp-router": webSocket(0)} {
		t.Run(name, func(t *testing.T) {
			prepare := func(args ...string) *exec.Cmd {
				c := exec.CommandContext(t.Context(), tool, append([]string{"--address", address}, args...)...)
				c.Env = append(c.Environ(), "WAMP_CONFIG="+filepath.Join(t.TempDir(), "none"))
				return c
			}
			run := func(args ...string) string {
				t.Helper()
				var stderr bytes.Buffer
				c := prepare(args...)
				c.Stderr = &stderr
				out, err := c.Output()
				if err != nil {
					t.Fatalf("wamp %v: %v: %s", args, err, stderr.Bytes())
				}
				return string(out)
			}
			callee := testproc.StartFor(t, prepare("register", "com.myapp.answer", "--value", "42", "--count", "1"), testproc.Options{})
			testwait.Poll(t, patience, 50*time.Millisecond, "wamp procedures to list com.myapp.answer", func() bool {
				return strings.Contains(run("procedures"), "com.myapp.answer")
			})
			if got := run("sessions", "-o", "json"); strings.Count(got, `"session"`) < 2 {
				t.Errorf("wamp sessions printed %s, want at least 2 sessions", got)
			}
			if got := run("call", "com.myapp.answer"); got != "42\n" {
				t.Errorf("wamp call printed %q, want 42", got)
			}
			if err := callee.Wait(); err != nil {
				t.Errorf("wamp register failed: %v", err)
			}
			if got := run("bench", "--duration", "1s", "--callers", "2", "--in-flight", "4"); !strings.Contains(got, " 0 failed") {
				t.Errorf("wamp bench printed %s, want 0 failed calls", got)
			}
			run("publish", "com.myapp.topic", "x")
		})
	}
}
