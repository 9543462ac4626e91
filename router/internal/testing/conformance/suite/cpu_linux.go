package suite

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// CPUTime returns the total CPU time that the routers have used since their start.
func CPUTime(t testing.TB, routers []Process) (sum time.Duration) {
	for _, r := range routers {
		clock := ^int32(r.Pid)<<3 | 2 // This is the clock ID that clock_getcpuclockid(3) returns.
		var used unix.Timespec
		must.Succeed(t, unix.ClockGettime(clock, &used))
		sum += time.Duration(used.Nano())
	}
	return sum
}
