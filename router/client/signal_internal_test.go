//go:build unix

package client

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// signalChildVariable makes the test's process the child that receives the signals.
const signalChildVariable = "CLIENT_TEST_SIGNAL_CHILD"

// The child signals itself, so that the time between its first two signals does not depend on another process.
func TestMainCountsARepeatedSignalAsOneAndEndsAtALaterOne(t *testing.T) {
	if os.Getenv(signalChildVariable) != "" {
		runSignalChild()
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), signalChildVariable+"=1", "WAMP_ADDRESS=unix://"+t.TempDir()+"/none.sock")
	output, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	line, _ := bufio.NewReader(output).ReadString('\n')
	_ = child.Wait() // the exit status is checked below
	status := child.ProcessState.Sys().(syscall.WaitStatus)
	if !status.Signaled() || status.Signal() != syscall.SIGTERM {
		t.Errorf("the child ended with %v, want its end by SIGTERM", child.ProcessState)
	}
	if line == "late\n" {
		t.Skip("the machine was too busy to repeat the signal in time")
	}
	if line != "survived\n" {
		t.Errorf("the child wrote %q, want that it survived the repeated signal", line)
	}
}

func runSignalChild() {
	terminate := func() { _ = syscall.Kill(os.Getpid(), syscall.SIGTERM) }
	first := make(chan time.Time, 1)
	NewService(func(cfg *Config) {
		cfg.OnError = func(error) { // the first failed attempt shows that Main handles signals
			select {
			case first <- time.Now():
				terminate()
			default:
			}
		}
	}).Main()
	if time.Since(<-first) > repeatedSignalWindow/4 {
		fmt.Println("late")
	}
	terminate()
	time.Sleep(time.Millisecond)
	fmt.Println("survived")
	for range 600 {
		time.Sleep(repeatedSignalWindow / 2)
		terminate()
	}
	os.Exit(0)
}
