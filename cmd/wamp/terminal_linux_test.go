package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

func TestMain(m *testing.M) {
	if os.Getenv("TEST_RUN_MAIN") != "" {
		main()
	}
	os.Exit(m.Run())
}

// testTerminal is a process, usually wamp, that runs in a pseudo-terminal.
type testTerminal struct {
	output
	keyboard, tty *os.File
	process       *testproc.Process
}

func inTerminal(t *testing.T, args ...string) *testTerminal {
	return programInTerminal(t, os.Args[0], args...)
}

func programInTerminal(t *testing.T, program string, args ...string) *testTerminal {
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	must.Succeed(t, err)
	must.Succeed(t, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	n, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	must.Succeed(t, err)
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|unix.O_NOCTTY, 0)
	must.Succeed(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(func() { cancel(); _, _ = tty.Close(), keyboard.Close() })
	p := exec.CommandContext(ctx, program, args...)
	p.Env, p.Stdin, p.Stdout, p.Stderr = append(os.Environ(), "TEST_RUN_MAIN=1"), tty, tty, tty
	p.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	term := &testTerminal{keyboard: keyboard, tty: tty, process: testproc.StartFor(t, p, testproc.Options{})}
	go func() { _, _ = io.Copy(term, keyboard) }()
	return term
}

func (term *testTerminal) ctrlC(t *testing.T) {
	_, err := term.keyboard.WriteString("\x03")
	must.Succeed(t, err)
}

func (term *testTerminal) exits(t *testing.T, code int) {
	t.Helper()
	if err := term.process.Wait(); term.process.Cmd.ProcessState.ExitCode() != code {
		t.Errorf("got %v, want exit code %d:\n%s", err, code, term.String())
	}
}

func (term *testTerminal) echoes(t *testing.T) bool {
	state, err := unix.IoctlGetTermios(int(term.tty.Fd()), unix.TCGETS)
	must.Succeed(t, err)
	return state.Lflag&unix.ECHO != 0
}

func TestTerminalGetsNoControlCharacters(t *testing.T) {
	startEcho(t)
	term := inTerminal(t, "call", "echo", `"\u001b[2J\u200c"`)
	term.until(t, `\u001b[2J`+"\u200c")
	term.exits(t, 0)

	term = inTerminal(t, "call", "echo", `"\u009b2J\u202e"`, "-o", "json")
	term.until(t, `{"args":["\u009b2J\u202e"]}`)
	term.exits(t, 0)
}

func TestCtrlCEndsReading(t *testing.T) {
	startEcho(t)
	term := inTerminal(t, "call", "echo", "x", "--lines")
	_, err := term.keyboard.WriteString("1\n")
	must.Succeed(t, err)
	term.until(t, "x")
	term.ctrlC(t)
	term.exits(t, 2)

	term = inTerminal(t, "call", "echo", "--method", "ticket", "--authid", "ann")
	for end := time.Now().Add(patience); term.echoes(t) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	term.ctrlC(t)
	term.exits(t, 2)
	if !term.echoes(t) {
		t.Error("echo stays off after the prompt")
	}
}

func TestCtrlCWithRunningCall(t *testing.T) {
	startEcho(t)
	for _, twice := range []bool{false, true} {
		fifo := filepath.Join(t.TempDir(), "fifo")
		must.Succeed(t, unix.Mkfifo(fifo, 0o600))
		term := inTerminal(t, "register", "job", "--", "cat", fifo)
		term.until(t, "registered")
		result := make(chan string)
		go func() {
			_, out, _ := execute(t, "", "call", "job")
			result <- out
		}()
		job, err := os.OpenFile(fifo, os.O_WRONLY, 0) // blocks until the program runs and opens the FIFO
		must.Succeed(t, err)
		term.ctrlC(t)
		term.until(t, "waiting for 1 running call")
		if twice {
			term.ctrlC(t)
			term.exits(t, 2)
		}
		_, err = job.WriteString("done")
		must.Succeed(t, job.Close())
		if got := <-result; (err != nil) != twice || (got == "done\n") == twice {
			t.Errorf("second Ctrl-C = %t: result = %q, write error = %v; want the program to finish unless Ctrl-C is pressed twice", twice, got, err)
		}
		if !twice {
			term.exits(t, 0)
		}
	}
}
