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

// sandboxPID returns the host PID of the init process of the cluster's namespaces, or 0 if it is not running. It searches
// /proc, because a PID file could be deleted, or be left from before a reboot.
func sandboxPID(l layout) int {
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return 0
	}
	for _, dir := range dirs {
		cmdline, err := os.ReadFile(filepath.Join(dir, "cmdline"))
		if err != nil || !strings.HasSuffix(string(cmdline), "\x00"+sandboxCommand+"\x00"+l.RunDir()+"\x00") {
			continue
		}
		if pid, err := strconv.Atoi(filepath.Base(dir)); err == nil && startTime(pid) != "" {
			return pid
		}
	}
	return 0
}

// startTime returns when a process started, in clock ticks since boot (proc(5), stat field 22). It returns "" if the process
// has exited or is a zombie.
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
