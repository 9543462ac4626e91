package router

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// cgroup is the control group of the process, in version 1 or 2.
type cgroup struct {
	root fs.FS
	dir  string
}

// findCgroup returns the nearest control group of the process that has a CPU limit.
func findCgroup(root fs.FS) (cgroup, bool) {
	for line := range strings.Lines(readText(root, "proc/self/cgroup")) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) != 3 {
			continue
		}
		mount := "sys/fs/cgroup"
		if controllers := fields[1]; controllers != "" {
			if !strings.Contains(","+controllers+",", ",cpu,") {
				continue
			}
			mount += "/cpu"
		}
		// In a container the mount begins at the container's group, so the full path may not exist.
		for own := path.Clean("/" + fields[2]); ; own = path.Dir(own) {
			group := cgroup{root: root, dir: path.Join(mount, own)}
			if group.millicores() > 0 {
				return group, true
			}
			if own == "/" {
				break
			}
		}
	}
	return cgroup{}, false
}

// millicores returns the CPU limit, or 0 if there is none.
func (c cgroup) millicores() int64 {
	quota, period, found := strings.Cut(c.read("cpu.max"), " ")
	if !found {
		quota = c.read("cpu.cfs_quota_us")
		period = c.read("cpu.cfs_period_us")
	}
	if parseIntOrZero(period) <= 0 {
		return 0
	}
	return max(0, parseIntOrZero(quota)*1000/parseIntOrZero(period))
}

// throttledPeriods returns in how many periods of the scheduler the group has used up its limit.
func (c cgroup) throttledPeriods() int64 {
	for line := range strings.Lines(c.read("cpu.stat")) {
		if value, found := strings.CutPrefix(line, "nr_throttled "); found {
			return parseIntOrZero(value)
		}
	}
	return 0
}

func (c cgroup) read(name string) string { return readText(c.root, path.Join(c.dir, name)) }

// readText returns the content of a file, or "" if it cannot be read.
func readText(root fs.FS, name string) string {
	content, _ := fs.ReadFile(root, name)
	return string(content)
}

// parseIntOrZero parses a decimal integer. It returns 0 for any other text, such as "max".
func parseIntOrZero(text string) int64 {
	n, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return n
}
