package testproc

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// Process is one run of a program. Its methods may be called from any goroutine.
type Process struct {
	Pid int
	// Exited is closed when the process has ended.
	Exited <-chan struct{}
	// Cmd is nil for an adopted process. Its ProcessState may be read once the process has ended.
	Cmd *exec.Cmd
	// Input and Output are nil unless the Options ask for them. Output stays readable after the process has ended, until Kill.
	Input  io.WriteCloser
	Output *bufio.Reader

	process *os.Process
	output  *os.File
	// err is the result of Wait. It is written before Exited is closed.
	err error
}

// Adopt returns the Process for a running program, which need not be a child. It has ended when wait returns.
func Adopt(process *os.Process, wait func() error) *Process {
	exited := make(chan struct{})
	p := &Process{Pid: process.Pid, Exited: exited, process: process}
	go func() {
		defer close(exited)
		p.err = wait()
	}()
	return p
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

// Signal sends a signal. It fails if the process has ended. After SIGSTOP, it waits on Linux until all threads have stopped.
func (p *Process) Signal(s os.Signal) error {
	if !p.Running() {
		return os.ErrProcessDone
	}
	if err := p.process.Signal(s); err != nil {
		return err
	}
	awaitStop(p.Pid, s)
	return nil
}

// Wait waits until the process has ended. It fails unless the exit status is 0.
func (p *Process) Wait() error {
	<-p.Exited
	return p.err
}

// WaitWithin is like Wait, but kills the process and fails after limit.
func (p *Process) WaitWithin(limit time.Duration) error {
	select {
	case <-p.Exited:
		return p.err
	case <-time.After(limit):
		_ = p.Kill() // Kill fails only if the process has just exited
		return fmt.Errorf("the process was still running after %v", limit)
	}
}

// Terminate sends SIGTERM and calls WaitWithin. It fails if the process had ended before.
func (p *Process) Terminate(limit time.Duration) error {
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	return p.WaitWithin(limit)
}

// Kill sends SIGKILL and waits until the process has ended. It fails if the process had ended before.
func (p *Process) Kill() error {
	err := p.Signal(os.Kill)
	<-p.Exited
	_ = p.output.Close()
	return err
}
