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
	"a cgroup with the memory controller, below which TestFlood confines the router: /sys/fs/cgroup, or with v1 /sys/fs/cgroup/memory")

// confine moves the router into a new cgroup with floodMemory and no swap, so that the kernel kills it as in a container.
func confine(t *testing.T, r *suite.Process) {
	t.Helper()
	if *floodCgroup == "" {
		return
	}
	dir, err := os.MkdirTemp(*floodCgroup, "wamp-flood-")
	if err != nil {
		t.Fatalf("creating a cgroup, which needs root: %v", err)
	}
	t.Cleanup(func() {
		_ = r.Kill() // only an empty cgroup can be removed
		<-r.Exited
		if err := os.Remove(dir); err != nil {
			t.Error(err)
		}
	})
	write := func(file string, value int) error {
		return os.WriteFile(filepath.Join(dir, file), []byte(strconv.Itoa(value)), 0o600)
	}
	if write("memory.max", floodMemory) == nil {
		_ = write("memory.swap.max", 0) // the file is missing without swap
	} else if err := write("memory.limit_in_bytes", floodMemory); err == nil {
		_ = write("memory.memsw.limit_in_bytes", floodMemory)
	} else {
		t.Fatalf("%s has no memory controller: %v", *floodCgroup, err)
	}
	if err := write("cgroup.procs", r.Pid); err != nil {
		t.Fatal(err)
	}
}
