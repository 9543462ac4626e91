//go:build unix

package routerproc

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"time"
)

// Signal sends a signal to any process. After SIGSTOP it waits up to 10 s until the process has stopped. That happens only
// when the thread that gets the signal runs, and until then the other threads can answer calls.
func Signal(process *os.Process, s syscall.Signal) error {
	if err := process.Signal(s); err != nil {
		return err
	}
	deadline := time.Now().Add(10 * time.Second)
	for s == syscall.SIGSTOP && !stopped(process.Pid) && time.Now().Before(deadline) {
		time.Sleep(time.Millisecond)
	}
	return nil
}

// stoppedOrDead matches the status of a thread that does not run.
var stoppedOrDead = regexp.MustCompile(`State:\t[TZX]`)

// stopped reports whether all threads of a process have stopped. It is true on a system without /proc.
func stopped(pid int) bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid))
	for _, thread := range threads {
		status, err := os.ReadFile(thread)
		if err == nil && !stoppedOrDead.Match(status) {
			return false
		}
	}
	return true
}
