package clientcmd

import (
	"os/exec"
	"syscall"
)

// isolate puts a program in its own process group, which Ctrl-C in the console does not reach.
func isolate(program *exec.Cmd) {
	program.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
