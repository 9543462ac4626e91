package container

import (
	"testing"
	"testing/fstest"
)

func TestKernelMemoryLowersTheUsableMemory(t *testing.T) {
	v2 := func(stat string) map[string]string {
		return map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "1200\n", "sys/fs/cgroup/memory.stat": stat}
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  uint64
	}{
		"a twentieth":          {v2("anon 900\nkernel 60\nkernel_stack 10\n"), 1200},
		"many sockets":         {v2("anon 900\nkernel_stack 10\nkernel 260\nslab 200\nsock 300\n"), 1000},
		"a kernel before 5.18": {v2("kernel_stack 10\nslab_reclaimable 50\nslab 160\n"), 1100},
		"large caches":         {v2("kernel 1100\n"), 860},
		"version 1": {map[string]string{
			"proc/self/cgroup": "4:memory:/pod/c\n0::/\n",
			"sys/fs/cgroup/memory/pod/c/memory.limit_in_bytes":    "9223372036854771712\n",
			"sys/fs/cgroup/memory/pod/memory.limit_in_bytes":      "1200\n",
			"sys/fs/cgroup/memory/pod/memory.kmem.usage_in_bytes": "260\n",
		}, 1000},
	} {
		root := fstest.MapFS{}
		for file, content := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(content)}
		}
		usable := &usableMemory{root: root, readLimit: func() (uint64, error) { return 1200, nil }}
		if got, err := usable.bytes(); got != c.want || err != nil {
			t.Errorf("%s: bytes() = %d, %v, want %d", name, got, err, c.want)
		}
	}
}
