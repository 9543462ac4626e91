//go:build !linux

package testproc

import "os"

// awaitStop returns at once, because only Linux shows the state of a process's threads.
func awaitStop(int, os.Signal) {}
