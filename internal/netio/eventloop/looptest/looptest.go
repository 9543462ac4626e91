// Package looptest finds code that waits inside an event loop, for tests.
package looptest

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop"
)

// Enabled reports whether the servers of tests use an event loop. ROUTER_TEST_EVENT_LOOP=off runs the
// tests without one.
func Enabled() bool { return eventloop.Supported && os.Getenv("ROUTER_TEST_EVENT_LOOP") != "off" }

// checkEvery is how often the event loops are checked for blocked goroutines. Shorter blocking is missed.
const checkEvery = 20 * time.Millisecond

// blockedStackPattern matches the stack of a goroutine that waits for something other than a lock or a processor.
var blockedStackPattern = regexp.MustCompile(`^goroutine \d+ \[(select|chan |sleep|IO wait|sync\.Cond|sync\.WaitGroup)`)

var (
	runners       sync.Map // a set with keys of type *runner
	mu            sync.Mutex
	blockedStacks []string
)

type runner struct {
	name []byte // the prefix of the goroutine's stack trace, such as "goroutine 7 "
	work *atomic.Uint64
	last uint64
}

// Main wraps a testing.M. It fails the run and prints the stacks if code has blocked inside an event loop.
type Main struct{ M *testing.M }

// Run runs the tests while it watches the event loops, and returns the exit code.
func (m Main) Run() int {
	eventloop.ObserveRunner = observe
	stop := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for pause := checkEvery; ; {
			select {
			case <-time.After(pause):
				// Dumping all stacks pauses every goroutine, so checks may take at most a tenth of the time.
				began := time.Now()
				check()
				pause = max(checkEvery, 10*time.Since(began))
			case <-stop:
				return
			}
		}
	})
	code := m.M.Run()
	close(stop)
	wg.Wait()
	for _, stack := range TakeWaits() {
		fmt.Fprintf(os.Stderr, "FAIL: wait inside an event loop; call Via.BeforeWait first:\n%s\n\n", stack)
		code = 1
	}
	return code
}

// TakeWaits returns the stacks of the goroutines that were found blocked inside an event loop since its last call.
func TakeWaits() []string {
	mu.Lock()
	defer mu.Unlock()
	stacks := blockedStacks
	blockedStacks = nil
	return stacks
}

func observe(work *atomic.Uint64) (ended func()) {
	head := make([]byte, 64)
	name, _, _ := bytes.Cut(head[:runtime.Stack(head, false)], []byte("["))
	r := &runner{name: name, work: work}
	runners.Store(r, nil)
	return func() { runners.Delete(r) }
}

// check records the stack of each event loop goroutine that is blocked, and has been in the same step or flush since the
// last check.
func check() {
	for key := range runners.Range {
		r := key.(*runner)
		work := r.work.Load()
		if work != r.last || work%2 == 0 {
			r.last = work
			continue
		}
		if stack := stackOf(r.name); blockedStackPattern.Match(stack) && r.work.Load() == work {
			runners.Delete(r)
			mu.Lock()
			blockedStacks = append(blockedStacks, string(stack))
			mu.Unlock()
		}
	}
}

func stackOf(name []byte) []byte {
	all := make([]byte, runtime.NumGoroutine()*(4<<10))
	for stack := range bytes.SplitSeq(all[:runtime.Stack(all, true)], []byte("\n\n")) {
		if bytes.HasPrefix(stack, name) {
			return stack
		}
	}
	return nil
}
