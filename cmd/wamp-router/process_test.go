//go:build unix

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// serveCommandLine returns the command of a router that serves realm1 to everyone at an address.
func serveCommandLine(t *testing.T, program, address string) *exec.Cmd {
	t.Helper()
	open := strings.Replace(realm, "{name: guest}", `{name: guest, permissions: [{uri: com., match: prefix, allow: [call]}]}`, 1)
	config := file(t, "router.yaml", fmt.Sprintf(`apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: %q
admin: {listen: "127.0.0.1:0"}
documents: [%q]
drainTimeout: 1s
`, address, file(t, "realm.yaml", open)))
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, program, "serve", "--config", config)
	cmd.Env = append(os.Environ(), runMainVariable+"=1")
	return cmd
}

// startWithFullLog starts a command whose standard error is a full pipe, and returns the process and the pipe's reading end.
func startWithFullLog(t *testing.T, cmd *exec.Cmd) (*testproc.Process, io.Reader) {
	t.Helper()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	t.Cleanup(func() { _ = reader.Close() })
	filler := strings.Repeat("\n", 4<<20)
	testwait.Until(t, time.Minute, "a full pipe", func() bool {
		_ = writer.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		written, err := writer.WriteString(filler)
		return written > 0 && errors.Is(err, os.ErrDeadlineExceeded)
	})
	cmd.Stderr = writer
	return testproc.StartFor(t, cmd, testproc.Options{}), reader
}

func TestRouterWithAFullLogServesAndStops(t *testing.T) {
	t.Parallel()
	address := "127.0.0.1:" + freePort(t)
	router, log := startWithFullLog(t, serveCommandLine(t, os.Args[0], address))
	testwait.Until(t, time.Minute, "the answer to a failed call, which is logged first", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		c, err := client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + address}, Realm: "realm1"})
		if err != nil {
			return false
		}
		defer c.Close()
		_, err = c.Call(ctx, "com.unknown")
		return strings.Contains(fmt.Sprint(err), wamp.ErrNoSuchProcedure)
	})
	if err := router.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	testwait.Until(t, time.Minute, "the end of the router, which leaves the backlog to the exit", func() bool {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		return err != nil
	})
	text, err := io.ReadAll(log)
	if err := errors.Join(err, router.Wait()); err != nil {
		t.Error(err)
	}
	_, afterCall, _ := strings.Cut(string(text), "call failed")
	if !strings.Contains(afterCall, "draining") {
		t.Errorf("the log lacks the failed call, followed by the drain:\n%s", strings.TrimSpace(string(text)))
	}
}

func TestRouterDrainsAfterItsLogIsClosed(t *testing.T) {
	t.Parallel()
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	log, err := cmd.StderrPipe()
	must.Succeed(t, err)
	router := testproc.StartFor(t, cmd, testproc.Options{})
	lines := bufio.NewScanner(log)
	for lines.Scan() {
		if strings.Contains(lines.Text(), "msg=serving") {
			break
		}
	}
	if err := errors.Join(log.Close(), router.Signal(os.Interrupt), router.Wait()); err != nil {
		t.Error(err)
	}
}

func TestFatalErrorEndsARouterWithAFullLog(t *testing.T) {
	t.Parallel()
	cmd := serveCommandLine(t, os.Args[0], "no address")
	router, _ := startWithFullLog(t, cmd)
	if err := router.Wait(); cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("the router ended with %v, want status 1", err)
	}
}

func TestBlockedRouterExitsWithItsStacks(t *testing.T) {
	testrun.Need(t, testrun.Gate) // the test is slow: it builds a router and waits 30 s
	t.Parallel()
	cmd := serveCommandLine(t, buildWithDeadlock(t), "127.0.0.1:0")
	log, err := cmd.CombinedOutput()
	_, stacks, _ := strings.Cut(string(log), "exiting because the cluster protocol is blocked")
	if cmd.ProcessState.ExitCode() != 2 || !strings.Contains(stacks, "stepLocked") {
		t.Errorf("the router ended with %v, want status 2 and the blocked function in its log:\n%s", err, log)
	}
}

// buildWithDeadlock builds a router whose control loop blocks forever a few seconds after the start, and returns the binary's path.
func buildWithDeadlock(t *testing.T) string {
	t.Helper()
	path, err := filepath.Abs("../../router/internal/cluster/node.go")
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const tick = "func (n *Node) tick() {\n"
	before, after, found := strings.Cut(string(source), tick)
	if !found {
		t.Fatalf("%s lacks %q", path, tick)
	}
	const deadlock = "time.AfterFunc(3*time.Second, func() { n.step(func(*control.Machine) { select {} }) })\n"
	overlay := fmt.Sprintf(`{"Replace": {%q: %q}}`, path, file(t, "node.go", before+tick+deadlock+after))
	program := filepath.Join(t.TempDir(), "wamp-router")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-overlay", file(t, "overlay.json", overlay), "-o", program, ".").CombinedOutput()
	if err != nil {
		t.Fatalf("go build failed: %v\n%s", err, out)
	}
	return program
}
