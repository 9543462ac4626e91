package main

import (
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/term"
)

// ignoreHangupWithoutTerminal makes the process ignore SIGHUP, unless one of its standard streams is a terminal. Hooks for
// renewed certificates send that signal because other servers reload their files at it, which routers do by themselves. At a
// terminal, the signal means that the terminal was closed, and must end the process even if its log goes through a pipe.
func ignoreHangupWithoutTerminal() {
	isTerminal := func(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }
	if !slices.ContainsFunc([]*os.File{os.Stdin, os.Stdout, os.Stderr}, isTerminal) {
		signal.Ignore(syscall.SIGHUP)
	}
}
