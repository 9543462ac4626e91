//go:build !linux

package main

import (
	"errors"
	"syscall"
)

// Other systems only build the programs, for envtest and the chart's tests.

var errNotLinux = errors.New("the development cluster runs on Linux only")

func trySandbox() error { return errNotLinux }

func spawnSandbox(layout) (pid int, release func() error, err error) { return 0, nil, errNotLinux }

func sandboxInit(layout) error { return errNotLinux }

func interruptedWithParent() *syscall.SysProcAttr { return nil }
