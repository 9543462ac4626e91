package main

import (
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// hangUp starts a router, and sends it SIGHUP once it serves.
func hangUp(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	// Handle SIGHUP here, so that the router starts with the default action even if this process has ignored the signal.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, syscall.SIGHUP)
	defer signal.Stop(handled)
	var log logbuffer.Buffer
	cmd.Stderr = &log
	must.Succeed(t, cmd.Start())
	testwait.Until(t, time.Minute, "a serving router", func() bool { return strings.Contains(log.String(), "msg=serving") })
	must.Succeed(t, cmd.Process.Signal(syscall.SIGHUP))
}

func TestRouterWithoutTerminalIgnoresSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	hangUp(t, cmd)
	must.Succeed(t, cmd.Process.Signal(syscall.SIGTERM))
	if err := cmd.Wait(); err != nil {
		t.Errorf("the router ended with %v, want a drain and status 0", err)
	}
}

func TestRouterAtATerminalEndsAtSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	cmd.Stdin = terminalWith(t, "")
	hangUp(t, cmd)
	err := cmd.Wait()
	if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGHUP {
		t.Errorf("the router ended with %v, want SIGHUP", err)
	}
}
