package broker

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestResumingSkipsOnlyEventsOfOtherTopics(t *testing.T) {
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			withReplicas(t, 10, func(a, b, c *replica, _ *reader) {
				random := rand.New(rand.NewPCG(seed, 0))
				rules := []HistoryRule{{URI: "h.", Match: wamp.Prefix, Limit: 10 * maxScan}, {URI: "h.t", Limit: 10 * maxScan}}
				b.SetHistory(rules[:1+seed%2])
				start := b.readFrom("").at
				var want []wamp.ID
				for id := wamp.ID(1); id < 6*maxScan; id++ {
					topic := fmt.Sprint("h.other", random.IntN(50))
					if random.IntN(150) == 0 {
						topic = "h.t"
						want = append(want, id)
					}
					b.Event([]*replica{a, c}[random.IntN(2)].accept(topic, id))
				}
				whole := b.readFrom(start)
				whole.want(strings.Trim(fmt.Sprint(want), "[]"))
				for i := range want {
					b.readFrom(whole.positions[i]).want(strings.Trim(fmt.Sprint(want[i:]), "[]"))
				}
			})
		})
	}
}

// The position of a replayed event covers the earlier events of other topics, from any router. Evicting those events therefore
// causes no gap notice.
func TestDroppingSkippedEventsCausesNoGapNotice(t *testing.T) {
	withReplicas(t, 10, func(a, b, c *replica, _ *reader) {
		const limit = 3 * maxScan
		b.SetHistory([]HistoryRule{{URI: "h.", Match: wamp.Prefix, Limit: limit}})
		start := b.readFrom("").at
		publishOthers := func(events int) {
			for range events {
				b.Event(a.accept("h.other", wamp.RandomID()))
			}
		}
		publishOthers(limit - 1)
		b.Event(c.accept("h.t", 1))
		first := b.readFrom(start)
		first.want("1")
		publishOthers(maxScan) // evicts maxScan of the events that the replay skipped
		b.readFrom(first.at).want("")
	})
}

func TestIndexOfTheHistoryCountsAgainstTheMemory(t *testing.T) {
	memory := budget.New(0, nil)
	b := New(Config{Name: "realm1", Realm: &realm{}, Limits: Limits{Store: NewStore(memory)}})
	b.SetHistory([]HistoryRule{{URI: "device.", Match: wamp.Prefix, Limit: 10}})
	publisher := join(t, b, wamp.JSON)
	for i := range 30 {
		publisher.publish(fmt.Sprint("device.d", i/2), nil)
	}
	if got, want := int(memory.Used())-b.Stats().HistoryBytes, 5*topicListSize+10*topicEntrySize; got != want {
		t.Errorf("%d bytes are charged for the index of 10 events on 5 topics, want %d", got, want)
	}
	b.SetHistory(nil)
	if memory.Used() != 0 {
		t.Errorf("%d bytes are charged without a history, want 0", memory.Used())
	}
}
