package router

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

func files(content map[string]string) fstest.MapFS {
	root := fstest.MapFS{}
	for name, text := range content {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return root
}

func TestLimitIsFound(t *testing.T) {
	for name, test := range map[string]struct {
		files map[string]string
		want  int64
	}{
		"cgroup v2":                  {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/cpu.max": "10000 100000\n"}, 100},
		"cgroup v2 without a limit":  {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/cpu.max": "max 100000\n"}, 0},
		"limit of the parent cgroup": {map[string]string{"proc/self/cgroup": "0::/pod/c\n", "sys/fs/cgroup/pod/cpu.max": "200000 100000\n"}, 2000},
		"cgroup v1 in a container": {map[string]string{
			"proc/self/cgroup":                    "5:cpuset:/x\n4:cpu,cpuacct:/kubepods/c\n",
			"sys/fs/cgroup/cpu/cpu.cfs_quota_us":  "25000\n",
			"sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
		}, 250},
		"cgroup v1 without a limit": {map[string]string{
			"proc/self/cgroup":                    "1:cpu:/\n",
			"sys/fs/cgroup/cpu/cpu.cfs_quota_us":  "-1\n",
			"sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
		}, 0},
		"not Linux": {nil, 0},
	} {
		var got int64
		if group, found := findCgroup(files(test.files)); found {
			got = group.millicores()
		}
		if got != test.want {
			t.Errorf("%s: %d millicores, want %d", name, got, test.want)
		}
	}
}

func TestShortage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := files(map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/cpu.max": "10000 100000\n"})
		m := newCPUMonitor(root)
		total := 500 // the process was already throttled for 500 periods before the monitor started
		// run advances the clock in steps. In each step, the process is throttled for the given number of CFS periods.
		run := func(steps int, step time.Duration, periods int) {
			for range steps {
				time.Sleep(step)
				total += periods
				root["sys/fs/cgroup/cpu.stat"] = &fstest.MapFile{Data: fmt.Appendf(nil, "nr_periods 9999\nnr_throttled %d\n", total)}
				m.Throttled()
			}
		}
		expect := func(when string, throttled, short bool) {
			t.Helper()
			if m.Throttled() != throttled || strings.Contains(m.LowLimitWarning(), "CPU limit of 100m") != short {
				t.Errorf("%s: Throttled() = %v, LowLimitWarning() = %q, want %v and a warning: %v", when, m.Throttled(), m.LowLimitWarning(), throttled, short)
			}
		}
		const period = 100 * time.Millisecond
		run(10, period, 0)
		expect("at rest", false, false)
		run(5, period, 1)
		expect("after a short burst", true, false)
		run(40, period, 0)
		expect("later", false, false)
		run(1, time.Minute, 1)
		expect("after a pause", true, false)
		run(25, period, 1)
		expect("after a long burst", true, true)
		run(9, time.Minute, 0)
		expect("nine minutes later", false, true)
		run(2, time.Minute, 0)
		expect("eleven minutes later", false, false)
		run(1, 6*period, 6)
		expect("after a long stall", true, true)
	})
}
