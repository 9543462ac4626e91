//go:build unix && !linux

package clientcmd

import "syscall"

// endWithParent does nothing: only Linux can end a program when its parent is killed.
func endWithParent(*syscall.SysProcAttr) {}
