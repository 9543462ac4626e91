package figures

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// spareFiles are the files that a process needs beside its clients.
const spareFiles = 1000

// descriptors returns how many clients this process and the router can have. Both raise the limit of open files to
// the most that is allowed, as every Go program does.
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
	// The clock of a process has its id in it: see clock_getcpuclockid(3).
	err := unix.ClockGettime(int32(^r.PID()<<3|2), &clock)
	return time.Duration(clock.Nano()), err
}
