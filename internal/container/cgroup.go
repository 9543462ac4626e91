// Package container reads the limits of the process's container, and fits Go's memory limit to them.
package container

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// Cgroup is a control group, in version 1 or 2.
type Cgroup struct {
	// Root is the root of the file system, and Dir the group's directory in it.
	Root fs.FS
	Dir  string
}

// FindCgroup returns the nearest control group of the process for which hasLimit is true. controller is "cpu" or "memory".
func FindCgroup(root fs.FS, controller string, hasLimit func(Cgroup) bool) (Cgroup, bool) {
	for line := range strings.Lines(readText(root, "proc/self/cgroup")) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) != 3 {
			continue
		}
		mount := "sys/fs/cgroup"
		if controllers := fields[1]; controllers != "" {
			if !strings.Contains(","+controllers+",", ","+controller+",") {
				continue
			}
			mount += "/" + controller
		}
		// In a container the mount begins at the container's group, so the full path may not exist.
		for own := path.Clean("/" + fields[2]); ; own = path.Dir(own) {
			group := Cgroup{Root: root, Dir: path.Join(mount, own)}
			if hasLimit(group) {
				return group, true
			}
			if own == "/" {
				break
			}
		}
	}
	return Cgroup{}, false
}

// Read returns the content of one of the group's files, or "" if it cannot be read.
func (c Cgroup) Read(file string) string { return readText(c.Root, path.Join(c.Dir, file)) }

// Statistic returns the number that follows key in a file such as cpu.stat, or 0 if there is none.
func (c Cgroup) Statistic(file, key string) int64 {
	for line := range strings.Lines(c.Read(file)) {
		if value, found := strings.CutPrefix(line, key+" "); found {
			return ParseNumber(value)
		}
	}
	return 0
}

// ParseNumber parses a decimal integer. It returns 0 for any other text, such as "max".
func ParseNumber(text string) int64 {
	n, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return n
}

func readText(root fs.FS, name string) string {
	content, _ := fs.ReadFile(root, name)
	return string(content)
}
