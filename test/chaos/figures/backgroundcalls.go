package figures

import (
	"fmt"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// backgroundCalls is a background load that runs while a figure stresses the routers. Each replica has a callee, which a caller at the next
// replica calls every few milliseconds, whether or not earlier calls have been answered.
type backgroundCalls struct {
	mu             sync.Mutex
	waits          samples
	apart          samples // latencies of the calls whose caller and callee are not at the first router
	sent, answered int
	failed         map[string]int
	stop           chan struct{}
	ended          sync.WaitGroup
}

func (c *cluster) startBackgroundCalls() (*backgroundCalls, error) {
	o := &backgroundCalls{failed: map[string]int{}, stop: make(chan struct{})}
	for i := range c.Replicas {
		uri := fmt.Sprintf("figures.others.p%d", i)
		if _, err := c.callee(i, uri, "single", number(1)); err != nil {
			return nil, err
		}
		s, err := c.join((i+1)%len(c.Replicas), nil)
		if err != nil {
			return nil, err
		}
		apart := i != 0 && (i+1)%len(c.Replicas) != 0
		o.ended.Go(func() {
			tick := time.NewTicker(5 * time.Millisecond)
			defer tick.Stop()
			for {
				begun := time.Now()
				o.mu.Lock()
				o.sent++
				o.mu.Unlock()
				s.Go(c.ctx, func(r *client.Result, err error) { o.note(begun, apart, replied(r, err)) }, uri)
				select {
				case <-o.stop:
					return
				case <-c.ctx.Done():
					return
				case <-tick.C:
				}
			}
		})
	}
	return o, nil
}

func (o *backgroundCalls) note(begun time.Time, apart bool, r reply) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.answered++
	o.waits = append(o.waits, time.Since(begun))
	if apart {
		o.apart = append(o.apart, time.Since(begun))
	}
	if r.err != nil {
		o.failed[r.err.Error()]++
	}
}

// stopCalls stops the calls and returns their latencies. The error describes the calls that did not end in a result.
func (o *backgroundCalls) stopCalls(c *cluster, b *Bench) (samples, error) {
	close(o.stop)
	o.ended.Wait()
	open := func() int {
		o.mu.Lock()
		defer o.mu.Unlock()
		return o.sent - o.answered
	}
	for deadline := time.Now().Add(answerTimeout); open() > 0 && time.Now().Before(deadline); {
		if err := c.pause(time.Millisecond); err != nil {
			return nil, err
		}
	}
	b.answered(int64(o.sent), int64(open()))
	o.mu.Lock()
	defer o.mu.Unlock()
	for what, n := range o.failed {
		return o.waits, fmt.Errorf("%d background calls ended in %s", n, what)
	}
	if o.sent > o.answered {
		return o.waits, fmt.Errorf("%d background calls were not answered", o.sent-o.answered)
	}
	return o.waits, nil
}
