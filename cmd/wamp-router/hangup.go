package main

import (
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/term"
)

// ignoreHangupWithoutTerminal makes the process ignore SIGHUP, unless it runs at a terminal. Hooks for renewed certificates
// send that signal because other servers reload their files at it, which routers do by themselves. At a terminal, the signal
// means that the terminal was closed, and must end the process.
func ignoreHangupWithoutTerminal() {
	if !runsAtTerminal() {
		signal.Ignore(syscall.SIGHUP)
	}
}

// runsAtTerminal reports whether the process has a controlling terminal, or a standard stream at a terminal. A shell can
// redirect all streams, and a wrapper that starts the process in a new session leaves it only the streams.
func runsAtTerminal() bool {
	terminal, err := os.Open("/dev/tty")
	if err == nil {
		_ = terminal.Close()
		return true
	}
	isTerminal := func(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }
	return slices.ContainsFunc([]*os.File{os.Stdin, os.Stdout, os.Stderr}, isTerminal)
}
