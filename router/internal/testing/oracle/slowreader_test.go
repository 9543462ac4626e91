package oracle

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	downloadURI = "files.download"
	// downloadSize is the largest size of a download. It exceeds the default outboundHard, so a router cannot buffer the
	// download instead of slowing it down. A download that is slowed down ends sooner, to save CPU time: see serve.
	downloadSize = 80 << 20
	// slowReading is how long a caller reads at its low rate, before it reads the rest at full speed.
	slowReading = 45 * time.Second
)

// downloadPlan describes a stream whose callee and caller use their connections for nothing else. The caller stays within
// the limits of docs/calling.md#backpressure-and-large-downloads.
type downloadPlan struct {
	calleeAt, callerAt int
	itemSize           int
	// timeout is the call's timeout, or 0.
	timeout time.Duration
	// rate is the number of bytes per second that the caller reads at first. It is 0 for a caller that pauses instead.
	rate int
	// The caller reads nothing for the duration pause, after the item with the index pauseAfter.
	pause      time.Duration
	pauseAfter int
}

func generateDownload(seed uint64) downloadPlan {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 11))}
	p := downloadPlan{
		calleeAt: g.rng.IntN(2), callerAt: g.rng.IntN(2),
		itemSize: pick(g, 16<<10, 64<<10, 256<<10, 1<<20, 4<<20),
		timeout:  pick(g, 0, 2*time.Second, 10*time.Second),
	}
	if seed%2 == 0 {
		p.rate = pick(g, 100_000, 100_000, 250_000)
		return p
	}
	p.pause = pick(g, 20*time.Second, g.between(6*time.Second, 20*time.Second))
	p.pauseAfter = g.rng.IntN(p.items() / 20)
	return p
}

func (p downloadPlan) items() int { return downloadSize / p.itemSize }

// slowAt reports whether the caller reads slowly or has yet to pause, when it gets an item at the time elapsed.
func (p downloadPlan) slowAt(item int, elapsed time.Duration) bool {
	if p.rate > 0 {
		return elapsed < slowReading
	}
	return item <= p.pauseAfter
}

// readingTime returns how long the caller spends on the item with the given index, which it got at the time elapsed.
func (p downloadPlan) readingTime(item int, elapsed time.Duration) time.Duration {
	switch {
	case p.rate > 0 && p.slowAt(item, elapsed):
		return time.Duration(p.itemSize) * time.Second / time.Duration(p.rate)
	case item == p.pauseAfter:
		return p.pause
	}
	return 0
}

// download is the state that the callee and the caller of a downloadPlan share.
type download struct {
	sent        atomic.Int64 // the number of items that the callee has sent
	atFullSpeed atomic.Bool  // the caller's slow reading or pause is over
}

func TestSlowReaderGetsItsWholeStream(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 2, 4, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			p := generateDownload(seed)
			routertest.Run(t, routertest.Config{Replicas: 2, Seed: seed}, func(t *testing.T, c *routertest.Cluster) {
				var d download
				p.serve(t, c.Dial(p.calleeAt, wamp.MessagePack), &d)
				inOrder, err := p.read(c.Join(p.callerAt), &d)
				if sent := int(d.sent.Load()); err != nil || inOrder != sent {
					t.Errorf("%d of %d items arrived in order, and the error is %v; %s\n%+v", inOrder, sent, err, testrun.Replay(t, seed), p)
				}
			})
		})
	}
}

// serve registers the download, whose items are sent as fast as the router reads them. The last item is the first that is
// sent while the caller reads at full speed.
func (p downloadPlan) serve(t *testing.T, conn transport.Conn, d *download) {
	callee := must.Value(wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, conn.Format()), nil))
	conn.Liveness().Ping() // as the client packages do
	content := make([]byte, p.itemSize)
	must.Value(callee.Register(downloadURI, nil, func(m *wamptest.Message) {
		go func() {
			for i := range p.items() {
				if conn.WaitRoom(t.Context()) != nil {
					return // the caller reports the failure
				}
				callee.YieldOptions(m, map[string]any{"progress": true}, i, content)
				d.sent.Add(1)
				if d.atFullSpeed.Load() {
					break
				}
			}
			callee.Yield(m)
		}()
	}))
}

// read calls the download, and returns how many of its items arrived in order.
func (p downloadPlan) read(caller *wamptest.Client, d *download) (inOrder int, err error) {
	began := time.Now()
	options := map[string]any{"receive_progress": true, "timeout": p.timeout.Milliseconds()}
	_, answer := caller.StartOptions(downloadURI, options, func(m *wamptest.Message) {
		if m.Args[0] == int64(inOrder) {
			time.Sleep(p.readingTime(inOrder, time.Since(began)))
			inOrder++
			d.atFullSpeed.Store(!p.slowAt(inOrder, time.Since(began)))
		}
	})
	if p.rate > 0 {
		time.Sleep(slowReading)
	}
	_, err = caller.Await(answer)
	return inOrder, err
}
