package main

import (
	"os"
	"os/exec"
	"os/signal"
	"slices"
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

// giveTerminal sets up a controlling terminal for cmd that is none of its standard streams, as in "wamp-router dev >log 2>&1 &".
func giveTerminal(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	const firstExtraFile = 3
	cmd.ExtraFiles = []*os.File{terminalWith(t, "")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true, Ctty: firstExtraFile}
}

// expectDrain sends a router SIGTERM, and fails unless the router is still there to drain.
func expectDrain(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	must.Succeed(t, cmd.Process.Signal(syscall.SIGTERM))
	if err := cmd.Wait(); err != nil {
		t.Errorf("the router ended with %v, want a drain and status 0", err)
	}
}

// expectEndByHangup fails unless a router ends by SIGHUP.
func expectEndByHangup(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	const patience = 20 * time.Second
	defer time.AfterFunc(patience, func() { _ = cmd.Process.Kill() }).Stop()
	err := cmd.Wait()
	if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGHUP {
		t.Errorf("the router ended with %v, want SIGHUP", err)
	}
}

func TestRouterWithoutTerminalIgnoresSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // the test itself may run at a terminal
	hangUp(t, cmd)
	expectDrain(t, cmd)
}

func TestRouterUnderNohupIgnoresSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, "nohup", "127.0.0.1:0")
	cmd.Args = slices.Insert(cmd.Args, 1, os.Args[0])
	giveTerminal(t, cmd)
	hangUp(t, cmd)
	expectDrain(t, cmd)
}

func TestRouterAtATerminalEndsAtSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	giveTerminal(t, cmd)
	hangUp(t, cmd)
	expectEndByHangup(t, cmd)
}

// A wrapper that starts the router in a session of its own passes SIGHUP on when the terminal closes.
func TestRouterWithAStreamAtATerminalEndsAtSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	cmd.Stdin = terminalWith(t, "")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	hangUp(t, cmd)
	expectEndByHangup(t, cmd)
}
