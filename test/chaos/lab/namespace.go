package lab

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// ownNet is the network namespace of the thread that opens it.
const ownNet = "/proc/thread-self/ns/net"

// namespace is a network namespace without a name. It lasts while this process has it open, or
// another process is in it.
type namespace struct {
	// mu is held for reading while a thread enters the namespace, so that file's descriptor cannot be closed and reused meanwhile.
	mu   sync.RWMutex
	file *os.File
}

// newNamespace makes a namespace with nothing but the loopback interface.
func newNamespace() (*namespace, error) {
	n := &namespace{}
	err := onThread(func() error { return unix.Unshare(unix.CLONE_NEWNET) }, func() (err error) {
		n.file, err = os.Open(ownNet)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("making a network namespace: %w", err)
	}
	if err := n.ip("link set lo up"); err != nil {
		n.close()
		return nil, err
	}
	return n, nil
}

// do calls f on a thread in the namespace. Processes and sockets that f creates belong to the namespace.
func (n *namespace) do(f func() error) error {
	n.mu.RLock()
	defer n.mu.RUnlock()
	if n.file == nil {
		return os.ErrClosed
	}
	return onThread(func() error { return unix.Setns(int(n.file.Fd()), unix.CLONE_NEWNET) }, f)
}

// listen opens a loopback port in the namespace.
func (n *namespace) listen() (ln net.Listener, err error) {
	err = n.do(func() (err error) {
		ln, err = net.Listen("tcp", "127.0.0.1:0")
		return err
	})
	return ln, err
}

// path returns a file path by which programs such as ip and nsenter can refer to the open namespace.
func (n *namespace) path() string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), n.file.Fd()) }

// close waits for running calls of do, and then closes the namespace's file.
func (n *namespace) close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	_ = n.file.Close()
	n.file = nil
}

// ip runs the ip program in the namespace, once for each line of arguments.
func (n *namespace) ip(lines ...string) error {
	for _, line := range lines {
		err := n.do(func() error {
			said, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput()
			if err != nil {
				return fmt.Errorf("ip %s: %w: %s", line, err, strings.TrimSpace(string(said)))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// onThread locks a thread, moves it to another namespace with enter, calls f, and moves the thread back. If moving back
// fails, the thread exits, so that no other goroutine runs in the wrong namespace.
func onThread(enter, f func() error) error {
	ended := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		home, err := os.Open(ownNet)
		if err != nil {
			ended <- err
			return
		}
		defer home.Close()
		if err := enter(); err != nil {
			runtime.UnlockOSThread()
			ended <- err
			return
		}
		err = f()
		if back := unix.Setns(int(home.Fd()), unix.CLONE_NEWNET); back != nil {
			err = errors.Join(err, fmt.Errorf("leaving a network namespace: %w", back))
		} else {
			runtime.UnlockOSThread()
		}
		ended <- err
	}()
	return <-ended
}
