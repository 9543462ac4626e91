package main

import (
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// No program that wamp register started outlives the command, because a standby may be running the same call by then.
func TestNoProgramOutlivesRegister(t *testing.T) {
	// Handle SIGHUP and SIGQUIT here, so that child processes start with the default action. Under nohup or in the background, the children
	// would otherwise ignore these signals.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, syscall.SIGHUP, syscall.SIGQUIT)
	defer signal.Stop(handled)
	address := start(t)
	caller := connect(t, address)
	for fatal, sleep := range map[syscall.Signal]string{
		syscall.SIGHUP:  "sleep 600; true", // "; true" makes the shell run sleep as a child process
		syscall.SIGQUIT: "sleep 600; true",
		syscall.SIGKILL: "exec sleep 600",
	} {
		t.Run(fatal.String(), func(t *testing.T) {
			// The program holds the pipe open for as long as it runs.
			pipe := filepath.Join(t.TempDir(), "pipe")
			must.Succeed(t, syscall.Mkfifo(pipe, 0o600))
			uri := "work." + strings.Fields(fatal.String())[0]
			var stderr output
			cmd := exec.CommandContext(t.Context(), os.Args[0], "register", uri, "--address", address, "--", "sh", "-c", `exec 3> "$0"; `+sleep, pipe)
			cmd.Env = append(os.Environ(), "TEST_RUN_MAIN=1")
			cmd.Stderr = &stderr
			register := testproc.StartFor(t, cmd, testproc.Options{})
			stderr.until(t, "registered")
			caller.Go(t.Context(), func(*client.Result, error) {}, uri)
			running, err := os.Open(pipe)
			must.Succeed(t, err)
			defer running.Close()

			must.Succeed(t, register.Signal(fatal))
			must.Succeed(t, running.SetReadDeadline(time.Now().Add(patience)))
			if _, err := io.ReadAll(running); err != nil {
				t.Errorf("the program still runs: %v", err)
			}
			if register.Wait() == nil {
				t.Error("register exited with code 0 after the signal, want a failure")
			}
		})
	}
}
