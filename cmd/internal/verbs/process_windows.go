package verbs

import (
	"os/exec"
	"syscall"
)

// isolate gives a program its own process group, which Ctrl-C in the console does not reach.
func isolate(program *exec.Cmd) {
	program.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
