package clientcmd

import "syscall"

// endWithParent makes the kernel kill a child process when this process dies. After SIGKILL, this process could not do so
// itself.
func endWithParent(attributes *syscall.SysProcAttr) { attributes.Pdeathsig = syscall.SIGKILL }
