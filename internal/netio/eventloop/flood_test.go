package eventloop

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// flooders are connections that always have input left. Each of their steps lasts until the test ends it.
type flooders struct {
	loop     Loop
	readers  []*flooder
	end      chan struct{} // each value sent ends one step; closing the channel ends all connections
	inStep   atomic.Int32
	handOver atomic.Bool // if true, each step begins by calling BeforeWait
}

type flooder struct {
	all   *flooders
	via   backlog.Via
	steps atomic.Int32
}

func (r *flooder) Via() *backlog.Via { return &r.via }

func (r *flooder) Step() NextStep {
	if r.all.handOver.Load() {
		r.via.BeforeWait()
	}
	r.steps.Add(1)
	r.all.inStep.Add(1)
	defer r.all.inStep.Add(-1)
	if _, open := <-r.all.end; !open {
		return Never
	}
	return AfterOthers
}

// startFlooders starts n flooding connections, which end with the test. It must be called in a synctest bubble.
func startFlooders(t *testing.T, n int) *flooders {
	f := &flooders{end: make(chan struct{})}
	for range n {
		r := &flooder{all: f}
		f.readers = append(f.readers, r)
		c := &Conn{loop: &f.loop, backloggedSteps: floodThreshold}
		c.Start(r, AfterOthers)
	}
	t.Cleanup(func() {
		close(f.end)
		synctest.Wait()
		if left := &f.loop.floodReaders; left.running != 0 || left.waiting.n != 0 {
			t.Errorf("%d goroutines are counted and %d connections wait after the flood, want 0 for both", left.running, left.waiting.n)
		}
	})
	return f
}

// wantAtOnce ends two steps for each connection, and checks how many steps then run at the same time.
func (f *flooders) wantAtOnce(t *testing.T, want int) {
	t.Helper()
	for range 2 * len(f.readers) {
		synctest.Wait()
		f.end <- struct{}{}
	}
	synctest.Wait()
	if got := int(f.inStep.Load()); got != want {
		t.Errorf("%d steps run at once, want %d", got, want)
	}
}

func TestFloodsUseUpToHalfOfTheProcessors(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for processors, half := range map[int]int{2: 1, 3: 1, 4: 2, 5: 2, 8: 4, 16: 8} {
		runtime.GOMAXPROCS(processors)
		for _, connections := range []int{1, 2, 3, 4, 5, 20} {
			t.Run(fmt.Sprintf("%d processors, %d connections", processors, connections), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f := startFlooders(t, connections)
					f.wantAtOnce(t, min(connections, half))
					for i, r := range f.readers {
						if r.steps.Load() == 0 {
							t.Errorf("connection %d had no step", i)
						}
					}
				})
			})
		}
	}
}

func TestFloodsFollowTheNumberOfProcessors(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	synctest.Test(t, func(t *testing.T) {
		f := startFlooders(t, 10)
		for _, processors := range []int{8, 4, 2, 8} {
			runtime.GOMAXPROCS(processors)
			f.wantAtOnce(t, processors/2)
		}
	})
}

func TestFloodStepsThatWaitDoNotCount(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(8))
	synctest.Test(t, func(t *testing.T) {
		f := startFlooders(t, 10)
		f.handOver.Store(true)
		f.wantAtOnce(t, 10)
		f.handOver.Store(false)
		f.wantAtOnce(t, 4)
	})
}
