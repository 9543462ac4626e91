package limits_test

import (
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

var floodCgroup = flag.String("flood.cgroup", "",
	"a cgroup with the memory controller, below which tests confine the router: /sys/fs/cgroup, or with v1 /sys/fs/cgroup/memory")

// confine moves the router into a new cgroup with floodMemory and no swap, so that the kernel kills it as in a container.
func confine(t *testing.T, r *suite.Process) {
	t.Helper()
	if *floodCgroup == "" {
		return
	}
	dir := newCgroup(t, floodMemory)
	t.Cleanup(func() {
		_ = r.Kill() // only an empty cgroup can be removed
		<-r.Exited
	})
	if err := joinCgroup(dir, r.Pid); err != nil {
		t.Fatal(err)
	}
}

// newCgroup creates a cgroup with the given memory and no swap, and removes it when the test ends.
func newCgroup(t *testing.T, memory int) (dir string) {
	t.Helper()
	dir, err := os.MkdirTemp(*floodCgroup, "wamp-flood-")
	if err != nil {
		t.Fatalf("creating a cgroup, which needs root: %v", err)
	}
	t.Cleanup(func() {
		if err := os.Remove(dir); err != nil {
			t.Error(err)
		}
	})
	if writeNumber(dir, "memory.max", memory) == nil {
		_ = writeNumber(dir, "memory.swap.max", 0) // the file is missing without swap
	} else if err := writeNumber(dir, "memory.limit_in_bytes", memory); err == nil {
		_ = writeNumber(dir, "memory.memsw.limit_in_bytes", memory)
	} else {
		t.Fatalf("%s has no memory controller: %v", *floodCgroup, err)
	}
	return dir
}

func joinCgroup(dir string, pid int) error { return writeNumber(dir, "cgroup.procs", pid) }

func writeNumber(dir, file string, value int) error {
	return os.WriteFile(filepath.Join(dir, file), []byte(strconv.Itoa(value)), 0o600)
}
