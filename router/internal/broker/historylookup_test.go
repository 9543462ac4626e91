package broker

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Publishing a testament does not scan the history. The test measures allocated bytes, because a scan would copy the history.
func TestWorkOfATestamentDoesNotGrowWithTheHistory(t *testing.T) {
	allocatedBeside := func(stored int) uint64 {
		b := newBroker(&realm{})
		b.SetHistory([]HistoryRule{{URI: "device.", Match: wamp.Prefix, Limit: stored}})
		device := join(t, b, wamp.JSON)
		b.access = device.session.Access
		for i := range stored {
			device.publish(fmt.Sprint("device.d", i), nil)
		}
		lose := func(i int) {
			e := &events.Event{Topic: fmt.Sprint("device.d", i), Publication: wamp.RandomID()}
			b.Testament(encodeTestament(e, &device.session.Identity, b.clock.next()))
		}
		lose(0)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for i := range 500 {
			lose(i)
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	short := allocatedBeside(50)
	long := allocatedBeside(5000)
	if long > 2*short {
		t.Errorf("testaments allocate %d bytes beside a short history, and %d beside a long one, want at most twice as many", short, long)
	}
}

func TestLookupAgreesWithASearchOfTheHistory(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	b := brokerWithHistory(HistoryRule{URI: "t", Match: wamp.Prefix, Limit: 8}, HistoryRule{URI: "t0", Limit: 4})
	h := b.history.Load()
	draw := func(step uint64) *events.Event {
		arrival := (1 + random.Uint64N(4)) * clockMargin / 2
		return &events.Event{
			Topic: fmt.Sprint("t", random.IntN(4)), Publication: wamp.ID(random.IntN(6)), Stamp: 1 + step + random.Uint64N(20),
			Origin: random.Uint32N(2), Previous: arrival, Options: wamp.MustDict(wamp.CBOR, map[string]any{previousOption: arrival}),
		}
	}
	for step := range uint64(5000) {
		b.addToHistory(draw(step))
		if random.IntN(5) > 0 { // query only at random steps, so that the unused lookup index is sometimes dropped
			continue
		}
		e := draw(step)
		var wantNewest, wantOwn uint64
		wantCopy := false
		for _, known := range h.all() {
			if known.Topic != e.Topic {
				continue
			}
			wantNewest = max(wantNewest, known.Stamp)
			if known.Publication == e.Publication {
				wantOwn = max(wantOwn, known.Stamp)
				near := known.Previous < e.Previous+clockMargin && e.Previous < known.Previous+clockMargin
				wantCopy = wantCopy || known.Origin == 0 && near
			}
		}
		newest, own := h.newest(e)
		if newest != wantNewest || own != wantOwn || h.hasCopy(e) != wantCopy {
			t.Fatalf("step %d: newest stamp, own stamp, hasCopy = %d, %d, %v; want %d, %d, %v", step, newest, own, h.hasCopy(e), wantNewest, wantOwn, wantCopy)
		}
	}
}
