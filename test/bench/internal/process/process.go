// Package process starts the servers, and reads the CPU and memory use of processes.
package process

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// CPU returns the total user and system time of processes, with nanosecond resolution. A process that has exited counts as 0.
func CPU(pids ...int) time.Duration {
	var sum time.Duration
	for _, pid := range pids {
		// The id of a process's CPU clock encodes its pid: see clock_getcpuclockid(3). The clock has nanosecond resolution, while
		// /proc/PID/stat has only hundredths of a second.
		sum += clock(int32(^pid<<3 | 2))
	}
	return sum
}

// Own returns the CPU time of this process.
func Own() time.Duration { return clock(unix.CLOCK_PROCESS_CPUTIME_ID) }

func clock(id int32) time.Duration {
	var t unix.Timespec
	if unix.ClockGettime(id, &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// Writes is how many times processes wrote to a socket or a file (syscw in proc(5)).
func Writes(pids ...int) uint64 { return sumCounters("/proc/%d/io", "syscw:", pids) }

// WakeUps returns how many times the threads of processes have slept (voluntary_ctxt_switches in proc(5)).
func WakeUps(pids ...int) uint64 {
	return sumCounters("/proc/%d/task/*/status", "voluntary_ctxt_switches:", pids)
}

// sumCounters adds up the numbers that follow key in the files that match pattern for each process.
func sumCounters(pattern, key string, pids []int) (sum uint64) {
	for _, pid := range pids {
		files, _ := filepath.Glob(fmt.Sprintf(pattern, pid))
		for _, file := range files {
			content, _ := os.ReadFile(file) // a thread that has ended counts as 0
			for line := range strings.Lines(string(content)) {
				if text, ok := strings.CutPrefix(line, key); ok {
					n, _ := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
					sum += n
				}
			}
		}
	}
	return sum
}

// Memory returns the resident set size of a process, in bytes.
func Memory(pid int) (int64, error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0, err
	}
	words := strings.Fields(string(content))
	if len(words) < 2 {
		return 0, fmt.Errorf("/proc/%d/statm holds %q", pid, content)
	}
	pages, err := strconv.ParseInt(words[1], 10, 64)
	return pages * int64(os.Getpagesize()), err
}

// Peak returns the peak resident set size of a process, in bytes.
func Peak(pid int) (int64, error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(content)) {
		if text, ok := strings.CutPrefix(line, "VmHWM:"); ok {
			kib, err := strconv.ParseInt(strings.Fields(text)[0], 10, 64)
			return kib << 10, err
		}
	}
	return 0, fmt.Errorf("process %d has ended", pid)
}
