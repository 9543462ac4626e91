package eventloop_test

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// Flooding connections keep their order while their steps move between the loop and other goroutines. Under the race detector, the
// test also finds steps of one connection that overlap.
func TestFloodsOnManyProcessorsKeepTheirOrder(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(8))
	l := newLoop(t)
	var wg sync.WaitGroup
	for i := range 12 {
		c, peer := connect(t, l)
		steps := 0
		startEcho(c, func(via *backlog.Via) {
			steps++
			if steps%50 == 0 {
				via.BeforeWait()
			}
		})
		var text strings.Builder
		for n := range 300 {
			fmt.Fprintf(&text, "%d:%d ", i, n)
		}
		wg.Go(func() {
			for range 3 {
				send(t, peer, text.String())
				expect(t, peer, text.String())
			}
		})
	}
	wg.Wait()
}
