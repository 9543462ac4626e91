//go:build unix

package goclient_test

import (
	"context"
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// runGateway runs a service without procedures at a router in the same process, so all costs include the router's.
func runGateway(b *testing.B) *client.Service {
	address := raw(start(b, 1).Routers[0])
	service := client.NewService(func(cfg *client.Config) { cfg.Addresses = []string{address} })
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- service.Run(ctx) }()
	b.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			b.Error(err)
		}
	})
	receive(b, service.Ready())
	return service
}

// addAndRemove adds n procedures, waits until all are registered, and removes them.
func addAndRemove(b *testing.B, service *client.Service, first, n int) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	added := make([]*client.ServiceRegistration, n)
	for i := range added {
		added[i] = addProcedure(b, service, fmt.Sprintf("com.devices.d%d", first+i), echo)
	}
	for _, r := range added {
		if err := r.Ready(ctx); err != nil {
			b.Fatal(err)
		}
	}
	for _, r := range added {
		r.Unregister()
	}
	// The router answers this call after the removals.
	if _, err := service.Call(ctx, "wamp.session.count"); err != nil {
		b.Fatal(err)
	}
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkRegisterScaling fails if 5,000 procedures cost more than 12 times the CPU time of 500.
func BenchmarkRegisterScaling(b *testing.B) {
	service := runGateway(b)
	addAndRemove(b, service, 0, 5000)
	// Both sizes handle the same number of procedures in turn, so that they see the same noise and garbage collections.
	const total = 10_000
	spent := map[int]time.Duration{}
	for b.Loop() {
		for range 5 {
			for _, size := range []int{500, 5000} {
				before := cpuTime(b)
				for first := 0; first < total; first += size {
					addAndRemove(b, service, first, size)
				}
				spent[size] += cpuTime(b) - before
			}
		}
	}
	ratio := 10 * float64(spent[5000]) / float64(spent[500])
	b.ReportMetric(ratio, "cpu5000/cpu500")
	if ratio > 12 {
		b.Errorf("5,000 procedures cost %.1f times the CPU time of 500, want at most 12", ratio)
	}
}

// BenchmarkRegisterChurn fails if 100,000 additions and removals of different URIs leave memory behind.
func BenchmarkRegisterChurn(b *testing.B) {
	const changes, batch = 100_000, 500
	// tolerance is the variation of the buffers and pools, in bytes. A leak of one pointer for each change exceeds it.
	const tolerance = 512 << 10
	service := runGateway(b)
	next := 0
	churn := func() (liveBytes int64) {
		for end := next + changes; next < end; next += batch {
			addAndRemove(b, service, next, batch)
		}
		runtime.GC()
		runtime.GC() // the second collection empties each sync.Pool
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc + stats.StackInuse)
	}
	before := churn() // the router's bounded histories fill up
	var left int64
	for b.Loop() {
		left = churn() - before
	}
	b.ReportMetric(float64(left), "B-left")
	if left > tolerance {
		b.Errorf("%d additions and removals left %d bytes, want at most %d", changes, left, tolerance)
	}
}
