// Package testproc runs a program beside a test, which can then talk to it, signal it and wait for its end.
// A program that only has to run to its end needs no more than exec.Cmd.Output.
package testproc

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// Options say how a command is started and connected. Whatever they leave open, the command's own fields decide.
type Options struct {
	// Input connects standard input to Process.Input.
	Input bool
	// Output connects standard output to Process.Output.
	Output bool
	// Read, an alternative to Output, is called in a goroutine with standard output. The process counts as running until it returns.
	Read func(io.Reader)
	// Combined sends standard error to where standard output goes.
	Combined bool
	// Log is the path of a file. The output that goes nowhere else is appended to it, and at last the exit status.
	Log string
	// Launch replaces exec.Cmd.Start, for example to start the process in a network namespace.
	Launch func(*exec.Cmd) error
}

// StartFor is like Start for a process that is killed when the test ends. An error fails the test.
func StartFor(t testing.TB, cmd *exec.Cmd, o Options) *Process {
	t.Helper()
	p, err := Start(cmd, o)
	must.Succeed(t, err)
	t.Cleanup(func() { _ = p.Kill() }) // Kill fails only if the process has ended
	return p
}

// Start starts a command and returns at once. The caller ends the process, and must not call cmd.Wait.
func Start(cmd *exec.Cmd, o Options) (_ *Process, err error) {
	var input io.WriteCloser
	var output, log *os.File // Close does nothing to a nil file.
	defer func() {
		if err != nil {
			_ = output.Close()
			_ = log.Close()
		}
	}()
	if o.Log != "" {
		if log, err = os.OpenFile(o.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
			return nil, err
		}
	}
	if o.Output || o.Read != nil {
		// The pipe of cmd.StdoutPipe would be closed, and its unread bytes lost, as soon as the process ends.
		var childEnd *os.File
		if output, childEnd, err = os.Pipe(); err != nil {
			return nil, err
		}
		defer func() { _ = childEnd.Close() }()
		cmd.Stdout = childEnd
	}
	if o.Combined {
		cmd.Stderr = cmd.Stdout
	}
	if log != nil && cmd.Stdout == nil {
		cmd.Stdout = log
	}
	if log != nil && cmd.Stderr == nil {
		cmd.Stderr = log
	}
	if o.Input {
		if input, err = cmd.StdinPipe(); err != nil {
			return nil, err
		}
	}
	if o.Launch == nil {
		o.Launch = (*exec.Cmd).Start
	}
	if err := o.Launch(cmd); err != nil {
		return nil, err
	}

	p := Adopt(cmd.Process, func() error {
		if o.Read != nil {
			o.Read(output)
			_, _ = io.Copy(io.Discard, output) // The process must not block on a full pipe.
			_ = output.Close()
		}
		err := cmd.Wait()
		if log != nil {
			_, _ = fmt.Fprintln(log, time.Now().Format(time.RFC3339Nano), "the process has ended:", cmd.ProcessState)
			_ = log.Close()
		}
		return err
	})
	p.Cmd = cmd
	p.Input = input
	if o.Output {
		p.Output = bufio.NewReader(output)
		p.output = output
	}
	return p, nil
}

// EachLine returns a value for Options.Read that calls f with each line.
func EachLine(f func(line string)) func(io.Reader) {
	return func(output io.Reader) {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			f(lines.Text())
		}
	}
}

// CleanEnv returns the environment without the variables by which the developer's shell would change what a program does: those
// that begin with WAMP_, and those with the given names.
func CleanEnv(names ...string) []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return strings.HasPrefix(name, "WAMP_") || slices.Contains(names, name)
	})
}
