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
	"syscall"
	"time"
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

// Process is one run of a router. Its methods may be called from any goroutine.
type Process struct {
	Pid int
	// Exited is closed when the process has ended.
	Exited <-chan struct{}

	process *os.Process
	// err is the result of Wait. It is written before Exited is closed.
	err error
}

// Start starts a router and returns at once. The caller ends it with Kill or Terminate.
func Start(o Options) (*Process, error) {
	output := os.Stderr
	closeLog := func(*os.ProcessState) {}
	if o.Log != "" {
		log, err := os.OpenFile(o.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return nil, err
		}
		output = log
		closeLog = func(state *os.ProcessState) {
			_, _ = fmt.Fprintln(log, time.Now().Format(time.RFC3339Nano), "the process has ended:", state)
			_ = log.Close()
		}
	}
	cmd := exec.Command(o.Program, append([]string{"serve", "--config", o.Configuration}, o.Flags...)...)
	cmd.Env = append(os.Environ(), o.Env...)
	cmd.Stdout = output
	cmd.Stderr = output
	launch := o.Launch
	if launch == nil {
		launch = (*exec.Cmd).Start
	}
	if err := launch(cmd); err != nil {
		closeLog(nil)
		return nil, err
	}
	exited := make(chan struct{})
	p := &Process{Pid: cmd.Process.Pid, Exited: exited, process: cmd.Process}
	go func() {
		defer close(exited)
		p.err = cmd.Wait()
		closeLog(cmd.ProcessState)
	}()
	return p, nil
}

// Running reports whether the process has not ended. A paused process counts as running.
func (p *Process) Running() bool {
	select {
	case <-p.Exited:
		return false
	default:
		return true
	}
}

// Signal sends a signal. It fails if the process has ended.
func (p *Process) Signal(s syscall.Signal) error { return Signal(p.process, s) }

// Kill sends SIGKILL and waits until the process has ended. It fails if the process had ended before.
func (p *Process) Kill() error {
	err := p.Signal(syscall.SIGKILL)
	<-p.Exited
	return err
}

// Terminate sends SIGTERM and waits until the process has ended. It fails unless the process exits with status 0
// within limit, after which it is killed.
func (p *Process) Terminate(limit time.Duration) error {
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-p.Exited:
		return p.err
	case <-time.After(limit):
		_ = p.Kill() // Kill fails only if the process has just exited
		return fmt.Errorf("the router was still running %v after SIGTERM", limit)
	}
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
			return fmt.Errorf("the router exited during its start: %w", cmp.Or(p.err, err))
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
