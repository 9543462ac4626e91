package main

import (
	"os"
	"os/signal"
	"syscall"
)

// ignoreHangupWithoutTerminal makes the process ignore SIGHUP, unless it has a controlling terminal. Hooks for renewed
// certificates send that signal because other servers reload their files at it, which routers do by themselves. At a
// terminal, the signal means that the terminal was closed, and must end the process even if all its streams are redirected.
func ignoreHangupWithoutTerminal() {
	terminal, err := os.Open("/dev/tty")
	if err != nil {
		signal.Ignore(syscall.SIGHUP)
		return
	}
	_ = terminal.Close()
}
