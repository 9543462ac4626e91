package interop

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// Libraries with automatic reconnect do reconnect after a router's graceful stop, such as in a rolling update.
func TestClientsStayWhenTheRouterStops(t *testing.T) {
	t.Parallel()
	for _, library := range []string{"autobahn", "wampy"} {
		t.Run(library, func(t *testing.T) {
			t.Parallel()
			r := newRestartableRouter(t)
			r.start(t)
			const procedure = "com.myapp.stays"
			cmd := exec.CommandContext(t.Context(), "node", "stays.js", fmt.Sprintf("ws://127.0.0.1:%d/ws", r.port), "realm1", procedure)
			cmd.Dir = library
			cmd.Stderr = os.Stderr
			client := testproc.StartFor(t, cmd, testproc.Options{Input: true, Output: true})
			lines := make(chan string)
			go func() {
				defer close(lines)
				for s := bufio.NewScanner(client.Output); s.Scan(); {
					lines <- s.Text()
				}
			}()
			registered := func(when string) {
				t.Helper()
				select {
				case line, running := <-lines:
					if line != "registered" {
						t.Fatalf("%s: the client printed %q (still running: %t), want \"registered\"", when, line, running)
					}
				case <-time.After(patience):
					t.Fatalf("%s: the client did not register in time", when)
				}
			}
			registered("at first")
			r.stop(t)
			r.start(t)
			registered("when the router is back")
			_ = client.Input.Close()
			// Drain the output until the client exits.
			for range lines {
			}
			if err := client.Wait(); err != nil {
				t.Error(err)
			}
		})
	}
}

// restartableRouter is a `wamp-router serve` that can be stopped and started again on the same port.
type restartableRouter struct {
	port    int
	file    string
	running *routerproc.Process
}

func newRestartableRouter(t *testing.T) *restartableRouter {
	port, err := freePort()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	realms, err := writeRealms(dir)
	if err != nil {
		t.Fatal(err)
	}
	r := &restartableRouter{port: port, file: filepath.Join(dir, "router.yaml")}
	err = os.WriteFile(r.file, fmt.Appendf(nil, `
apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: 127.0.0.1:%d
admin: {listen: "127.0.0.1:%d"}
documents: [%s]
`, port, port+1, realms), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// start starts the router and waits until it is ready.
func (r *restartableRouter) start(t *testing.T) {
	t.Helper()
	r.launch(t)
	r.awaitReady(t)
}

func (r *restartableRouter) launch(t *testing.T) {
	t.Helper()
	process, err := routerproc.Start(routerproc.Options{Program: program, Configuration: r.file, Flags: onlyErrors})
	if err != nil {
		t.Fatal(err)
	}
	r.running = process
	t.Cleanup(func() { _ = process.Kill() })
}

func (r *restartableRouter) awaitReady(t *testing.T) {
	t.Helper()
	if err := r.running.AwaitReady(fmt.Sprintf("127.0.0.1:%d", r.port+1), patience); err != nil {
		t.Fatal(err)
	}
}

func (r *restartableRouter) stop(t *testing.T) {
	t.Helper()
	if err := r.running.Terminate(2 * patience); err != nil {
		t.Fatal(err)
	}
}
