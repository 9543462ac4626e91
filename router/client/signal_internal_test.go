//go:build unix

package client

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// signalChildVariable makes the test's process the child that receives the signals.
const signalChildVariable = "CLIENT_TEST_SIGNAL_CHILD"

func TestRepeatedSignalCountsAsOneAndASignalAfterTheStopEndsTheProcess(t *testing.T) {
	if os.Getenv(signalChildVariable) != "" {
		runSignalChild()
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), signalChildVariable+"=1", "WAMP_ADDRESS=unix://"+t.TempDir()+"/none.sock")
	output, err := child.Output()
	if child.ProcessState == nil {
		t.Fatal(err)
	}
	status := child.ProcessState.Sys().(syscall.WaitStatus)
	if !status.Signaled() || status.Signal() != syscall.SIGTERM {
		t.Errorf("the child ended with %v, want its end by SIGTERM", child.ProcessState)
	}
	if want := "survived the repeat\nstopped: <nil>\n"; string(output) != want {
		t.Errorf("the child wrote %q, want %q", output, want)
	}
}

func TestPublicationThatFailsAfterTheSignalFailsTheService(t *testing.T) {
	c := newClient(Config{})
	defer c.Close()
	signaled, signal := context.WithCancel(t.Context())
	c.lostPublications.onlyLogUntil(signaled)
	c.GoPublish(t.Context(), nil, "com.before", make(chan int))
	signal()
	c.GoPublish(t.Context(), nil, "com.after", make(chan int))
	if err := c.lostPublications.err(); !strings.Contains(fmt.Sprint(err), "com.after") {
		t.Errorf("got %v, want an error about com.after", err)
	}
}

func runSignalChild() {
	terminate := func() { _ = syscall.Kill(os.Getpid(), syscall.SIGTERM) }
	var first sync.Once
	var service *Service
	loseAndTerminate := func() {
		service.client.GoPublish(context.Background(), nil, "com.tick", make(chan int)) // a loss before the signal is only logged
		terminate()
	}
	service = NewService(func(cfg *Config) {
		cfg.OnError = func(error) { first.Do(loseAndTerminate) } // a failed attempt shows that the service handles signals
	})
	err := service.runUntilSignal(func() {
		<-service.client.ctx.Done()
		terminate()
		time.Sleep(repeatedSignalWindow) // the kernel may deliver the signal to another thread, after Kill has returned
		fmt.Println("survived the repeat")
	})
	fmt.Println("stopped:", err)
	terminate()
	time.Sleep(time.Minute)
	os.Exit(0)
}
