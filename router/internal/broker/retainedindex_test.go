package broker

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// randomAudience returns publish options that retain an event for a random choice of the readers.
func randomAudience(random *rand.Rand, readers []*joined) map[string]any {
	options := map[string]any{"retain": true}
	for name, of := range []func(*joined) any{
		func(j *joined) any { return uint64(j.session.ID) },
		func(j *joined) any { return j.session.Identity.AuthID },
		func(j *joined) any { return j.session.Identity.Role.Name },
		func(j *joined) any { return j.session.Attribute("region") },
	} {
		if random.IntN(4) > 0 {
			continue
		}
		list := []any{}
		for range []int{0, 1, 1, 2, 3, maxRecipients + 1}[random.IntN(6)] {
			list = append(list, of(readers[random.IntN(len(readers))]))
		}
		verb := []string{"eligible", "eligible", "exclude"}[random.IntN(3)]
		options[verb+[]string{"", "_authid", "_authrole", "_region"}[name]] = list
	}
	return options
}

func TestIndexFindsTheSameRetainedEventsAsAScan(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	patterns := []topicName{
		{wamp.Prefix, ""}, {wamp.Prefix, "a."}, {wamp.Prefix, "a.n1"}, {wamp.Prefix, "b.n1.x"}, {wamp.Prefix, "c"},
		{wamp.Wildcard, "a..x"}, {wamp.Wildcard, "a.n1."}, {wamp.Wildcard, ".n2."}, {wamp.Wildcard, ".."}, {wamp.Wildcard, "a.n1.y"},
	}
	for seed := range uint64(4) {
		random := rand.New(rand.NewPCG(seed, 0))
		memory := budget.New(0, nil)
		limit := []int{50, 4 * minSortedEvents}[seed%2]
		b := New(Config{Name: "realm1", Realm: &realm{}, Limits: Limits{Retained: limit, Store: NewStore(memory)}})
		var readers []*joined
		for i := range 4 {
			conn := wamptest.NewConn(wamp.JSON)
			hello := wamptest.HelloWith("realm1", wamp.JSON, map[string]any{"region": fmt.Sprint("region", i%2)})
			readers = append(readers, joinOver(t, b, conn, conn, hello, role(fmt.Sprint("role", i%3))))
		}
		publisher := join(t, b, wamp.Formats[seed%3])
		for range 2 * limit {
			topic := fmt.Sprintf("%c.n%d.%c", "ab"[random.IntN(2)], random.IntN(limit/4), "xy"[random.IntN(2)])
			publisher.publish(topic, randomAudience(random, readers))
		}
		for _, reader := range readers {
			for _, p := range patterns {
				selected := func(events []*events.Event) []wamp.ID {
					return publications(reader.selectRetained(events, nil, nil))
				}
				got := selected(b.retained.candidates(reader.session, p.match, p.uri))
				want := selected(b.retained.matching(p.match, p.uri))
				if !slices.Equal(got, want) {
					t.Errorf("seed %d, %v: the index finds the events %v, want %v", seed, p, got, want)
				}
			}
		}
		if index := memory.Used() - int64(b.Stats().RetainedBytes); index < int64(b.retained.index.entries.Len()*retainedEntrySize) {
			t.Errorf("seed %d: %d bytes are charged for %d entries of the index, want at least retainedEntrySize for each",
				seed, index, b.retained.index.entries.Len())
		}
		b.Forget()
		if x := &b.retained.index; memory.Used() != 0 || x.entries.Len() != 0 || len(x.attributes) != 0 {
			t.Errorf("seed %d: %d bytes, %d entries and the attributes %v are left, want none", seed, memory.Used(), x.entries.Len(), x.attributes)
		}
	}
}

func TestIndexFindsRetainedEventsByAVerifiedAttribute(t *testing.T) {
	b := newBroker(&realm{})
	for i, tenant := range []string{"acme", "other"} {
		e := retainedEvent("state."+tenant, uint64(i+1))
		e.Options = wamp.MustDict(wamp.JSON, map[string]any{"retain": true, "eligible_tenant": []any{tenant}, verifiedOption: "tenant"})
		b.Keep(e)
	}
	reader := join(t, b, wamp.JSON)
	reader.session.Identity.Attributes = auth.NewAttributeSet(map[string]string{"tenant": "acme"})
	if got := publications(b.retained.candidates(reader.session, wamp.Prefix, "state.")); !slices.Equal(got, []wamp.ID{1}) {
		t.Errorf("the index finds the events %v, want only event 1 of the reader's tenant", got)
	}
}
