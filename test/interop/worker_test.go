package interop

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"

	gammazero "github.com/gammazero/nexus/v3/client"
	"github.com/gammazero/nexus/v3/wamp"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// worker is a running callee that the test can stop gracefully, as Kubernetes stops a pod.
type worker struct {
	registered chan struct{}
	stop       func()
	ended      chan error
}

// process runs a callee as a child process, which must print its first line once it is registered.
func process(t *testing.T, dir, program string, args ...string) worker {
	t.Helper()
	w := worker{registered: make(chan struct{}), ended: make(chan error, 1)}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	registered := sync.OnceFunc(func() { close(w.registered) })
	p := testproc.StartFor(t, cmd, testproc.Options{Read: testproc.EachLine(func(string) { registered() })})
	w.stop = func() { _ = p.Signal(syscall.SIGTERM) }
	go func() { w.ended <- p.Wait() }()
	return w
}

// goClient starts a callee that uses this project's Go client.
func goClient(t *testing.T, url, procedure string) worker {
	t.Helper()
	w := worker{registered: make(chan struct{}), ended: make(chan error, 1)}
	c, err := client.Dial(t.Context(), client.Config{Addresses: []string{url}, Realm: "realm1"})
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.Register(t.Context(), procedure, func(_ context.Context, call *client.Invocation) (any, error) {
		var ms int
		err := call.Decode(&ms)
		time.Sleep(time.Duration(ms) * time.Millisecond)
		return "done", err
	})
	if err != nil {
		t.Fatal(err)
	}
	close(w.registered)
	w.stop = func() { go func() { w.ended <- c.Shutdown(t.Context()) }() }
	return w
}

// nexusClient starts a callee that uses nexus's client.
func nexusClient(t *testing.T, url, procedure string) worker {
	t.Helper()
	w := worker{registered: make(chan struct{}), ended: make(chan error, 1)}
	session, err := gammazero.ConnectNet(t.Context(), url, gammazero.Config{Realm: "realm1"})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	err = session.Register(procedure, func(_ context.Context, i *wamp.Invocation) gammazero.InvokeResult {
		running.Add(1)
		defer running.Done()
		ms, _ := wamp.AsInt64(i.Arguments[0])
		time.Sleep(time.Duration(ms) * time.Millisecond)
		return gammazero.InvokeResult{Args: wamp.List{"done"}}
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	close(w.registered)
	w.stop = func() {
		go func() {
			if err := session.Unregister(procedure); err != nil {
				w.ended <- err
				return
			}
			running.Wait()
			// Give the library time to send the last result before the session closes.
			time.Sleep(100 * time.Millisecond)
			w.ended <- session.Close()
		}()
	}
	return w
}

// A callee that stops as docs/releasing.md describes gets no new calls, and answers its open ones.
func TestStoppedCalleeFinishesItsCalls(t *testing.T) {
	t.Parallel()
	r := newRestartableRouter(t)
	r.start(t)
	url := fmt.Sprintf("ws://127.0.0.1:%d/ws", r.port)
	for library, start := range map[string]func(t *testing.T, procedure string) worker{
		"autobahn": func(t *testing.T, p string) worker {
			return process(t, "autobahn", "node", "worker.js", url, "realm1", p)
		},
		"python": func(t *testing.T, p string) worker {
			program, err := python()
			if err != nil {
				t.Fatal(err)
			}
			return process(t, "python", program, "worker.py", url, "realm1", p)
		},
		"nexus": func(t *testing.T, p string) worker { return nexusClient(t, url, p) },
		"go":    func(t *testing.T, p string) worker { return goClient(t, url, p) },
	} {
		t.Run(library, func(t *testing.T) {
			procedure := "com.myapp.worker." + library
			w := start(t, procedure)
			happened := func(what string, ch <-chan struct{}) {
				t.Helper()
				select {
				case <-ch:
				case <-time.After(patience):
					t.Fatalf("waited %v for: %s", patience, what)
				}
			}
			happened("the registration", w.registered)
			caller, err := client.Dial(t.Context(), client.Config{Addresses: []string{url}, Realm: "realm1"})
			if err != nil {
				t.Fatal(err)
			}
			defer caller.Close()
			answered := make(chan error, 3)
			for _, ms := range []int{300, 600, 900} {
				caller.Go(t.Context(), func(_ *client.Result, err error) { answered <- err }, procedure, ms)
			}
			// Calls arrive in order, so this result proves that the callee has received the three slow calls.
			if _, err := caller.Call(t.Context(), procedure, 1); err != nil {
				t.Fatal(err)
			}
			w.stop()
			for range 3 {
				select {
				case err := <-answered:
					if err != nil {
						t.Errorf("an open call failed when its callee stopped: %v", err)
					}
				case <-time.After(patience):
					t.Fatal("a call of the stopped callee was not answered")
				}
			}
			select {
			case err := <-w.ended:
				if err != nil {
					t.Errorf("the callee ended with: %v", err)
				}
			case <-time.After(patience):
				t.Error("the stopped callee did not exit")
			}
			if _, err := caller.Call(t.Context(), procedure, 1); err == nil {
				t.Error("the callee is still registered")
			}
		})
	}
}
