package main

import (
	"context"
	"math"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/go-logr/logr"
)

// setMemoryLimit sets the Go runtime's soft memory limit to 90% of the container's limit, so that uncollected garbage does
// not get the operator OOM-killed. It follows changes of the container's limit while the pod runs. It does nothing if the
// container has no limit or GOMEMLIMIT is set.
func setMemoryLimit(ctx context.Context, log logr.Logger, options ...memlimit.Option) {
	limit, err := memlimit.Set(append(options, memlimit.WithRefreshInterval(ctx, time.Minute))...)
	switch {
	case err != nil:
		log.V(1).Info("cannot read the memory limit of the container", "error", err.Error())
	case limit != math.MaxInt64:
		log.Info("set the memory limit", "bytes", limit)
	}
}
