package broker

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A broker retains the last event for each audience, regardless of the order and the serialization in which events arrive.
func TestRetainedEventReplacesThatOfItsAudience(t *testing.T) {
	// Each row lists publish options that select the same audience.
	audiences := [][]map[string]any{
		{{"eligible_tenant": []any{"a"}, verifiedOption: "tenant"}},
		{{"eligible_tenant": []any{"a"}}, {"eligible_tenant": []any{"a"}, publisherOption: 7}},
		{{"exclude_tenant": []any{"a"}}},
		{{"eligible_region": []any{"a"}}},
		{{"eligible_tenant": []any{"ab"}}},
		{{"eligible_tenant": []any{"a", "b"}}, {"eligible_tenant": []any{"b", "a", "b"}}},
		{{"eligible_tenant": []any{"a"}, "eligible_region": []any{"b"}}},
		{{"eligible_tenant": []any{"a"}, "eligible": []any{}, originalEligibleOption: []any{1}}},
		{{"eligible_tenant": []any{"a"}, "eligible_authid": []any{}}},
		{{"eligible_authid": []any{"a"}}},
		{{"eligible_authrole": []any{"a"}}},
		{{"exclude_authid": []any{"a"}}},
		{{"exclude_authrole": []any{"a"}}},
		{{"eligible": []any{1, 2}}, {"eligible": []any{2, 1}}},
		{{"exclude": []any{1, 2}}},
	}
	rnd := rand.New(rand.NewPCG(1, 0))
	published := []*events.Event{{Topic: topicURI, Stamp: 1, Options: wamp.MustDict(wamp.CBOR, retain)}}
	want := published[:1:1]
	for _, spellings := range audiences {
		for i := range maxPerTopic + 1 {
			options := spellings[i%len(spellings)]
			format := wamp.Formats[i%len(wamp.Formats)]
			keys := slices.Sorted(maps.Keys(options))
			w := wamp.StartDict(format, nil)
			w.Bool("retain", true)
			for _, k := range rnd.Perm(len(keys)) {
				value, _ := wamp.MustDict(format, options).Get(keys[k])
				w.Value(keys[k], value)
			}
			published = append(published, &events.Event{Topic: topicURI, Stamp: uint64(len(published) + 1), Options: w.Dict()})
		}
		want = append(want, published[len(published)-1])
	}
	for round := range 3 {
		b := newBroker(&realm{})
		for _, e := range published {
			b.Keep(e)
		}
		if kept := b.retained.all(); slices.CompareFunc(kept, want, compareEvents) != 0 {
			t.Fatalf("round %d: %d events are kept, want the last of %d audiences", round, len(kept), len(want))
		}
		b.Forget()
		if left := len(b.retained.byAudience); left != 0 {
			t.Errorf("%d audiences are left after Forget, want 0", left)
		}
		rnd.Shuffle(len(published), func(i, j int) { published[i], published[j] = published[j], published[i] })
	}
}
