//go:build unix

package clientcmd

import (
	"os/exec"
	"syscall"
)

// isolate puts a program in its own process group. Ctrl-C in the terminal then does not reach it, and
// canceling it also ends its children.
func isolate(program *exec.Cmd) {
	program.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	endWithParent(program.SysProcAttr)
	program.Cancel = func() error { return syscall.Kill(-program.Process.Pid, syscall.SIGKILL) }
}
