package container

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

func TestOnlyASmallHeapGrowsByMoreThanItsSize(t *testing.T) {
	const mebi, none = 1 << 20, math.MaxInt64
	for _, c := range []struct {
		live, limit int64
		want        int
	}{
		{0, none, 400}, {4 * mebi, none, 400}, {6 * mebi, none, 250}, {16 * mebi, none, 100}, {1000 * mebi, none, 100},
		{4 * mebi, 256 * mebi, 400}, {4 * mebi, 128 * mebi, 200}, {4 * mebi, 32 * mebi, 100},
	} {
		if got := gcPercent(c.live, c.limit); got != c.want {
			t.Errorf("gcPercent(%d, %d) = %d, want %d", c.live, c.limit, got, c.want)
		}
	}
}

// This test changes the process's GC settings, so it must not run in parallel.
func TestGCPercentageFollowsTheLiveHeap(t *testing.T) {
	t.Setenv("GOGC", "") // makes the test restore GOGC when it ends
	_ = os.Unsetenv("GOGC")
	debug.SetGCPercent(defaultGCPercent)
	KeepMinimumHeap()
	awaitPercent := func(what string, want uint64) {
		t.Helper()
		testwait.Until(t, time.Minute, what, func() bool {
			runtime.GC()
			samples := []metrics.Sample{{Name: "/gc/gogc:percent"}}
			metrics.Read(samples)
			return samples[0].Value.Uint64() == want
		})
	}
	awaitPercent("a high percentage for a small heap", maxGCPercent)
	large := make([]byte, 2*minHeapGrowth)
	awaitPercent("the default percentage for a large heap", defaultGCPercent)
	runtime.KeepAlive(large)
	awaitPercent("a high percentage after the heap has shrunk", maxGCPercent)
}
