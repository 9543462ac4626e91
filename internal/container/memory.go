package container

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/wamp-operator/wamp-operator/internal/timegrid"
)

const (
	// limitInterval is how often the container's memory limit is reread, because a running pod can be resized.
	limitInterval = time.Minute
	// kernelInterval is how often the kernel's memory is reread. It is short, because thousands of clients connect in a second.
	kernelInterval = 200 * time.Millisecond
	// noLimitV1 is below the value with which version 1 of control groups shows that there is no memory limit.
	noLimitV1 = 1 << 62
)

// BoundMemory sets Go's soft memory limit to 90 % of the container's limit, so that the process is not OOM-killed for memory that
// the GC could free. The limit is lower while the kernel needs much of the container's memory for the process's sockets.
// BoundMemory returns the limit, which is math.MaxInt64 if the container has none. It changes nothing if GOMEMLIMIT is set.
//
// follow keeps the limit up to date until ctx ends. It is valid even after an error.
func BoundMemory() (limit int64, follow func(ctx context.Context, grid timegrid.Grid), err error) {
	usable := &usableMemory{root: os.DirFS("/"), readLimit: memlimit.FromCgroup}
	provider := memlimit.WithProvider(usable.bytes)
	limit, err = memlimit.Set(provider)
	return limit, func(ctx context.Context, grid timegrid.Grid) {
		for {
			select {
			case <-ctx.Done():
				return
			case <-grid.Next(kernelInterval):
				_, _ = memlimit.Set(provider) // after an error, the previous limit stays
			}
		}
	}, err
}

// usableMemory finds the part of the container's memory limit that the kernel leaves to the process. It is not safe for
// concurrent use.
type usableMemory struct {
	root      fs.FS
	readLimit memlimit.Provider

	readAt   time.Time // when the following fields were set
	limit    uint64
	err      error
	group    Cgroup
	hasGroup bool
}

func (u *usableMemory) bytes() (uint64, error) {
	if time.Since(u.readAt) >= limitInterval {
		u.readAt = time.Now()
		u.limit, u.err = u.readLimit()
		u.group, u.hasGroup = FindCgroup(u.root, "memory", Cgroup.limitsMemory)
	}
	if u.err != nil || !u.hasGroup {
		return u.limit, u.err
	}
	// Sockets take at most a third. More than that is caches, which the kernel can free.
	kernel := min(uint64(u.group.kernelMemory()), u.limit/3)
	// The tenth that Go's limit leaves free covers the kernel's first twentieth.
	return u.limit - (kernel - min(kernel, u.limit/20)), nil
}

func (c Cgroup) limitsMemory() bool {
	limit := ParseNumber(cmp.Or(c.Read("memory.max"), c.Read("memory.limit_in_bytes")))
	return limit > 0 && limit < noLimitV1
}

// kernelMemory returns the bytes that the kernel's own structures take of the group's limit, without the data in sockets.
func (c Cgroup) kernelMemory() int64 {
	if v1 := c.Read("memory.kmem.usage_in_bytes"); v1 != "" {
		return ParseNumber(v1)
	}
	if all := c.Statistic("memory.stat", "kernel"); all > 0 {
		return all
	}
	return c.Statistic("memory.stat", "slab") // Linux before 5.18 has no total
}
