package clientcmd

import (
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// fatalSignals end a Go program at once. Interrupts and SIGTERM end the commands gracefully, and are not among them.
var fatalSignals = []os.Signal{syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGILL, syscall.SIGTRAP}

// deferFatalSignals intercepts the signals that would end the process, and calls stop when one arrives. The returned
// function raises that signal again, so the caller can clean up before calling it.
//
// Until deliver is called, a write to a closed standard output returns an error instead of ending the process with SIGPIPE.
func deferFatalSignals(stop func()) (deliver func()) {
	brokenPipes := make(chan os.Signal, 1) // never read, because writes to sockets raise SIGPIPE too
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	signals := make(chan os.Signal, 1)
	for _, fatal := range fatalSignals {
		if !signal.Ignored(fatal) { // an ignored signal, such as SIGHUP under nohup, stays ignored
			signal.Notify(signals, fatal)
		}
	}
	var received os.Signal
	var watching sync.WaitGroup
	watching.Go(func() {
		received = <-signals
		if received != nil {
			stop()
		}
	})
	return func() {
		signal.Stop(brokenPipes)
		signal.Stop(signals)
		close(signals)
		watching.Wait()
		if received == nil {
			return
		}
		self, err := os.FindProcess(os.Getpid())
		if err == nil && self.Signal(received) == nil {
			// Wait for the process to die: the signal may be delivered to another thread.
			time.Sleep(time.Second)
		}
	}
}
