package sendqueue_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When a piece of a queued progressive call is refused, the next call proceeds at once. The progressive call is queued because an
// earlier call takes a slow path through the router that owns its procedure. The test tries several URIs until it finds one that the
// slow router owns.
func TestRefusedPieceOfAQueuedCallWakesTheNextCall(t *testing.T) {
	cfg := routertest.Config{
		Replicas:  3,
		Documents: routertest.OpenRealm + routertest.Procedure("one", "enforcement: Override, invoke: first, concurrency: 1, hold: 5s"),
	}
	small := limited
	small.config.MaxMessage = 4096
	shared := map[string]any{"invoke": "roundrobin"}
	for letter := 'a'; letter <= 'z'; letter++ {
		uri := "a." + string(letter)
		queued := false
		routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
			l := &linkFixture{Cluster: c, t: t, sender: c.Join(0)}
			l.receiver = l.join(small)
			answer := func(m *wamptest.Message) { l.receiver.Yield(m) }
			l.register(l.receiver, uri, shared, answer)
			l.register(l.receiver, "one", nil, answer)
			other := c.Join(1)
			l.register(other, uri, shared, func(m *wamptest.Message) { other.Yield(m) })
			time.Sleep(time.Second)
			c.Net.SetPath(c.IP(2), c.IP(1), memnet.Path{Delay: 300 * time.Millisecond})

			l.sender.StartCall(uri)
			request, refused := l.sender.StartOptions("one", map[string]any{"progress": true}, nil)
			time.Sleep(20 * time.Millisecond)
			next := other.StartCall("one")
			began := time.Now()
			time.Sleep(10 * time.Millisecond)
			l.sender.More(request, "one", true, strings.Repeat("\x01", 3000))
			_, err := l.sender.Await(refused)
			queued = wamptest.URI(err) == wamp.ErrPayloadSizeExceeded
			_, err = other.Await(next)
			must.Succeed(l.t, err)
			if waited := time.Since(began); waited >= waiting.PollInterval {
				t.Errorf("the next call waited %v of virtual time, until its queue was polled", waited)
			}
		})
		if queued {
			return
		}
	}
	t.Error("no progressive call was queued and refused")
}
