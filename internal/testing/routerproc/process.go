//go:build unix

// Package routerproc starts wamp-router as a process, for tests that kill, pause or replace it.
// Tests that need no real process use routertest, which runs in virtual time.
package routerproc

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// Options describe one run of wamp-router serve.
type Options struct {
	Program string
	// Configuration is the path of the RouterConfiguration.
	Configuration string
	// Flags are added to the command line, and Env to the environment of this process.
	Flags, Env []string
	// Log is the path of a file to which the output is appended. By default it goes to standard error.
	Log string
	// Launch replaces exec.Cmd.Start, for example to start the process in a network namespace.
	Launch func(*exec.Cmd) error
}

// Process is one run of a router.
type Process struct{ *testproc.Process }

// Start starts a router and returns at once. The caller ends it with Kill or Terminate.
func Start(o Options) (*Process, error) {
	cmd := exec.Command(o.Program, append([]string{"serve", "--config", o.Configuration}, o.Flags...)...)
	cmd.Env = append(os.Environ(), o.Env...)
	if o.Log == "" {
		cmd.Stdout = os.Stderr
		cmd.Stderr = os.Stderr
	}
	process, err := testproc.Start(cmd, testproc.Options{Log: o.Log, Launch: o.Launch})
	if err != nil {
		return nil, err
	}
	return &Process{process}, nil
}

// AwaitReady waits until the administration port at admin reports that the router is ready.
// It fails after limit, and at once if the process ends.
func (p *Process) AwaitReady(admin string, limit time.Duration) error {
	client := &http.Client{Timeout: limit, Transport: &http.Transport{DisableKeepAlives: true}}
	deadline := time.After(limit)
	for {
		err := checkReady(client, admin)
		if err == nil {
			return nil
		}
		select {
		case <-p.Exited:
			return fmt.Errorf("the router exited during its start: %w", cmp.Or(p.Wait(), err))
		case <-deadline:
			return fmt.Errorf("the router is not ready after %v: %w", limit, err)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func checkReady(client *http.Client, admin string) error {
	url := "http://" + admin + "/readyz"
	response, err := client.Get(url)
	if err != nil {
		return err
	}
	_ = response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", url, response.Status)
	}
	return nil
}
