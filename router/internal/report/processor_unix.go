//go:build unix

package report

import (
	"syscall"
	"time"
)

// processorTime returns the processor time of the process, or 0 if it is not known.
func processorTime() time.Duration {
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) != nil {
		return 0
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
