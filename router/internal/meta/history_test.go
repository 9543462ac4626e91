package meta

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The details of a stored event stay encoded. The publisher controls some of them, and decoded they could take 60 times their size.
func TestStoredDetailsAreNotDecoded(t *testing.T) {
	e := &events.Event{Topic: "a", Details: wamp.MustDict(wamp.JSON, map[string]any{
		"publisher": 7, "enc_key": slices.Repeat([]any{map[string]any{"": 0}}, 10_000),
	})}
	for name, describe := range map[string]func(){
		"WAMP":     func() { eventArgument(e, 1, wamp.Prefix) },
		"Crossbar": func() { crossbarEvent(e, "realm1") },
	} {
		if n := testing.AllocsPerRun(1, describe); n > 1000 {
			t.Errorf("%s: %.0f allocations, want at most 1000", name, n)
		}
	}
}
