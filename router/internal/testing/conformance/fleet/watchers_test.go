package fleet_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// watcher records what a subscriber receives.
type watcher struct {
	mu       sync.Mutex
	received received
}

type received struct {
	// states holds the first argument of each event.
	states []any
	// firstPosition is the first position in the history that the router sent, or "".
	firstPosition string
	gap           bool
}

func (r received) last() any {
	if len(r.states) == 0 {
		return nil
	}
	return r.states[len(r.states)-1]
}

func newWatcher(c *routertest.Cluster, at int, topic string, options map[string]any) *watcher {
	w := &watcher{}
	must.Value(c.Join(at).SubscribeWith(topic, options, w.record))
	return w
}

func (w *watcher) record(m *wamptest.Message) {
	w.mu.Lock()
	defer w.mu.Unlock()
	details := wamptest.Details(m)
	if w.received.firstPosition == "" {
		w.received.firstPosition, _ = details["_position"].(string)
	}
	switch details["_notice"] {
	case nil:
		w.received.states = append(w.received.states, m.Args[0])
	case "gap":
		w.received.gap = true
	}
}

// read returns what has arrived so far, after a pause for the events that are on their way.
func (w *watcher) read() received {
	time.Sleep(100 * time.Millisecond)
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.received
	r.states = slices.Clone(r.states)
	return r
}

// watch subscribes to a topic, and returns a function that returns the first arguments of the events so far.
func watch(c *routertest.Cluster, at int, topic string) func() []any {
	w := newWatcher(c, at, topic, map[string]any{"get_retained": true})
	return func() []any { return w.read().states }
}

// watchFrom subscribes to a topic from a position in its history. The empty position means from now on.
func watchFrom(c *routertest.Cluster, at int, topic, position string) *watcher {
	return newWatcher(c, at, topic, map[string]any{"_position": position})
}

// watchEverywhere subscribes to the status topic at each router, with a plain and a resuming subscriber. The realm must have
// statusHistory. The returned function checks the last event that these subscribers and new ones receive, at each router that is
// still running. A subscriber with positions may instead have a gap notice.
func watchEverywhere(t *testing.T, c *routertest.Cluster) func(want string) {
	var plain []func() []any
	var resuming []*watcher
	for i := range c.Size() {
		plain = append(plain, watch(c, i, status))
		resuming = append(resuming, watchFrom(c, i, status, ""))
	}
	return func(want string) {
		t.Helper()
		time.Sleep(6 * time.Second)
		c.Settle()
		for _, i := range c.Running() {
			connected := resuming[i].read()
			if connected.firstPosition == "" {
				t.Fatalf("the resuming subscriber at router %d got no position", i)
			}
			for who, got := range map[string]received{
				"plain subscriber":                    {states: plain[i]()},
				"new subscriber":                      {states: watch(c, i, status)()},
				"resuming subscriber":                 connected,
				"subscriber that replays the history": watchFrom(c, i, status, connected.firstPosition).read(),
			} {
				if got.last() != want && !got.gap {
					t.Errorf("the %s at router %d got %v, want %s last", who, i, got.states, want)
				}
			}
		}
	}
}
