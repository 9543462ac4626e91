package config

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// Misread must not reopen a named pipe. Tools that decrypt a configuration write to such a pipe only once, so a second read would
// block forever.
func TestMisreadDoesNotWaitForANamedPipe(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "router.yaml")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	found := make(chan []*Problem, 1)
	go func() { found <- Misread(pipe) }()
	select {
	case misread := <-found:
		if len(misread) > 0 {
			t.Errorf("got %v, want nothing", misread)
		}
	case <-time.After(10 * time.Second):
		t.Error("Misread waits for the pipe to be written again")
	}
}

// If ProblemIn opened the pipe, which has no writer, the test would run into its timeout.
func TestProblemInDoesNotWaitForANamedPipe(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "router.yaml")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if got, want := ProblemIn(pipe, "tls", "missing").Error(), pipe+": tls: missing"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
