package figures

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// spareFiles is the number of file descriptors to reserve for uses other than client connections.
const spareFiles = 1000

// descriptors returns the wanted number of clients, capped by the limit on open files. The hard limit applies to this
// process and to the router, because Go programs raise their soft limit at startup.
func descriptors(wanted int) (int, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return 0, err
	}
	return int(min(uint64(wanted), max(limit.Max, 2*spareFiles)-spareFiles)), nil
}

// processorTime returns how long the process of a replica has run on processors.
func processorTime(r *lab.Replica) (time.Duration, error) {
	var clock unix.Timespec
	// The ID of a process's CPU clock encodes its PID; see clock_getcpuclockid(3).
	err := unix.ClockGettime(int32(^r.PID()<<3|2), &clock)
	return time.Duration(clock.Nano()), err
}
