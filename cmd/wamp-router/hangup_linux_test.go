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
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// hangUp starts a router, and sends it SIGHUP once it serves.
func hangUp(t *testing.T, cmd *exec.Cmd) *testproc.Process {
	t.Helper()
	// Handle SIGHUP here, so that the router starts with the default action even if this process has ignored the signal.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, syscall.SIGHUP)
	defer signal.Stop(handled)
	var log logbuffer.Buffer
	cmd.Stderr = &log
	router := testproc.StartFor(t, cmd, testproc.Options{})
	testwait.Until(t, time.Minute, "a serving router", func() bool { return strings.Contains(log.String(), "msg=serving") })
	must.Succeed(t, router.Signal(syscall.SIGHUP))
	return router
}

// giveTerminal sets up a controlling terminal for cmd that is none of its standard streams, as in "wamp-router dev >log 2>&1 &".
func giveTerminal(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	const firstExtraFile = 3
	cmd.ExtraFiles = []*os.File{terminalWith(t, "")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true, Ctty: firstExtraFile}
}

// expectDrain sends a router SIGTERM, and fails unless the router is still there to drain.
func expectDrain(t *testing.T, router *testproc.Process) {
	t.Helper()
	if err := router.Terminate(3 * time.Minute); err != nil {
		t.Errorf("the router ended with %v, want a drain and status 0", err)
	}
}

// expectEndByHangup fails unless a router ends by SIGHUP.
func expectEndByHangup(t *testing.T, router *testproc.Process) {
	t.Helper()
	err := router.WaitWithin(20 * time.Second)
	if status := router.Cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGHUP {
		t.Errorf("the router ended with %v, want SIGHUP", err)
	}
}

func TestRouterWithoutTerminalIgnoresSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // the test itself may run at a terminal
	expectDrain(t, hangUp(t, cmd))
}

func TestRouterUnderNohupIgnoresSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, "nohup", "127.0.0.1:0")
	cmd.Args = slices.Insert(cmd.Args, 1, os.Args[0])
	giveTerminal(t, cmd)
	expectDrain(t, hangUp(t, cmd))
}

func TestRouterAtATerminalEndsAtSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	giveTerminal(t, cmd)
	expectEndByHangup(t, hangUp(t, cmd))
}

// A wrapper that starts the router in a session of its own passes SIGHUP on when the terminal closes.
func TestRouterWithAStreamAtATerminalEndsAtSIGHUP(t *testing.T) {
	cmd := serveCommandLine(t, os.Args[0], "127.0.0.1:0")
	cmd.Stdin = terminalWith(t, "")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	expectEndByHangup(t, hangUp(t, cmd))
}
