//go:build unix && !linux

package verbs

import "syscall"

// endWithParent does nothing: only Linux can end a program when its parent is killed.
func endWithParent(*syscall.SysProcAttr) {}
