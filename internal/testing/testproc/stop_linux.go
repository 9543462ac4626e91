package testproc

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"time"
)

// awaitStop waits up to 10 s after SIGSTOP until the process has stopped. That happens only when the thread that gets the signal
// runs, and until then the other threads can answer calls.
func awaitStop(pid int, sent os.Signal) {
	deadline := time.Now().Add(10 * time.Second)
	for sent == syscall.SIGSTOP && !stopped(pid) && time.Now().Before(deadline) {
		time.Sleep(time.Millisecond)
	}
}

// stoppedOrDead matches the status of a thread that does not run.
var stoppedOrDead = regexp.MustCompile(`State:\t[TZX]`)

// stopped reports whether all threads of a process have stopped.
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
