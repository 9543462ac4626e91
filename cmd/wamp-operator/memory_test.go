package main

import (
	"context"
	"os"
	"runtime/debug"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/go-logr/logr"
)

// The operator sets Go's memory limit below the container's limit, unless GOMEMLIMIT is set.
func TestMemoryStaysBelowTheLimit(t *testing.T) {
	before := debug.SetMemoryLimit(-1)
	defer debug.SetMemoryLimit(before)
	const container = 512 << 20
	bound := func() int64 {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		setMemoryLimit(ctx, logr.Discard(), memlimit.WithProvider(memlimit.Limit(container)))
		return debug.SetMemoryLimit(-1)
	}
	t.Setenv("GOMEMLIMIT", "300MiB")
	if have := bound(); have != before {
		t.Errorf("memory limit with GOMEMLIMIT set = %d, want the unchanged %d", have, before)
	}
	if err := os.Unsetenv("GOMEMLIMIT"); err != nil { // t.Setenv restores the variable
		t.Fatal(err)
	}
	if have := bound(); have < container/2 || have > container/10*9+1 {
		t.Errorf("memory limit = %d, want 50 to 90 percent of the container's %d bytes", have, container)
	}
}
