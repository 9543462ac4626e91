package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	sandboxCommand   = "sandbox-init"
	superviseCommand = "supervise"
)

// sandboxPID returns the process id of the running sandbox, or 0 when there is none. It looks for the
// process itself: a file that had its id could be gone, or be of another boot.
func sandboxPID(l layout) int {
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return 0
	}
	for _, dir := range dirs {
		cmdline, err := os.ReadFile(filepath.Join(dir, "cmdline"))
		if err != nil || !strings.HasSuffix(string(cmdline), "\x00"+sandboxCommand+"\x00"+l.Run()+"\x00") {
			continue
		}
		if pid, err := strconv.Atoi(filepath.Base(dir)); err == nil && startTime(pid) != "" {
			return pid
		}
	}
	return 0
}

// startTime is when a process started, in clock ticks since boot (proc(5), stat field 22), or ""
// when it is gone or only waits to be reaped.
func startTime(pid int) string {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ""
	}
	// The command name, in parentheses, may hold spaces.
	_, rest, ok := strings.Cut(string(data), ") ")
	fields := strings.Fields(rest)
	if !ok || len(fields) < 20 || fields[0] == "Z" {
		return ""
	}
	return fields[19]
}
