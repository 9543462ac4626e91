package verbs

import "syscall"

// endWithParent makes the kernel kill a program when the command is killed, which it cannot notice itself.
func endWithParent(attributes *syscall.SysProcAttr) { attributes.Pdeathsig = syscall.SIGKILL }
