package router

import (
	"io/fs"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/container"
)

// cgroup is the control group that limits the CPU time of the process.
type cgroup struct{ container.Cgroup }

// findCgroup returns the nearest control group of the process that has a CPU limit.
func findCgroup(root fs.FS) (cgroup, bool) {
	group, found := container.FindCgroup(root, "cpu", func(c container.Cgroup) bool { return cgroup{c}.millicores() > 0 })
	return cgroup{group}, found
}

// millicores returns the CPU limit, or 0 if there is none.
func (c cgroup) millicores() int64 {
	quota, period, found := strings.Cut(c.Read("cpu.max"), " ")
	if !found {
		quota = c.Read("cpu.cfs_quota_us")
		period = c.Read("cpu.cfs_period_us")
	}
	if container.ParseNumber(period) <= 0 {
		return 0
	}
	return max(0, container.ParseNumber(quota)*1000/container.ParseNumber(period))
}

// throttledPeriods returns in how many periods of the scheduler the group has used up its limit.
func (c cgroup) throttledPeriods() int64 { return c.Statistic("cpu.stat", "nr_throttled") }
