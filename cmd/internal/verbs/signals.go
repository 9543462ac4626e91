package verbs

import (
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// fatalSignals end a Go program at once. Interrupts and SIGTERM end the commands gracefully, and are not among them.
var fatalSignals = []os.Signal{syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGILL, syscall.SIGTRAP}

// deferFatalSignals calls stop at a signal that would end the process. The returned function lets that signal take
// effect, so whatever runs before it can clean up.
//
// Until then a write to a closed standard output returns an error, and does not end the process either.
func deferFatalSignals(stop func()) (deliver func()) {
	brokenPipes := make(chan os.Signal, 1) // never read: sockets cause this signal too
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	signals := make(chan os.Signal, 1)
	for _, fatal := range fatalSignals {
		if !signal.Ignored(fatal) { // as under nohup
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
			time.Sleep(time.Second) // another thread may get the signal
		}
	}
}
