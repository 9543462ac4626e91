package registry

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// If several declarations match a URI, the longest hold applies.
func TestLongestHoldCounts(t *testing.T) {
	declared := map[ProcedureKey]*Declaration{
		{Realm: "r", URI: "a.b"}:                       {Hold: time.Second},
		{Realm: "r", Match: wamp.Prefix, URI: "a."}:    {Hold: 3 * time.Second},
		{Realm: "r", Match: wamp.Wildcard, URI: "a."}:  {Hold: 2 * time.Second},
		{Realm: "r", Match: wamp.Prefix, URI: "a.b.c"}: {},
	}
	h := NewCallLimits(declared)
	for uri, want := range map[string]time.Duration{"a.b": 3 * time.Second, "a.b.c": 3 * time.Second, "b.a": 0} {
		if got := h.Hold("r", uri); got != want {
			t.Errorf("Hold(%s) = %v, want %v", uri, got, want)
		}
	}
	if got := h.Hold("other", "a.b"); got != 0 {
		t.Errorf("Hold in another realm = %v, want 0", got)
	}
	var none *CallLimits
	if none.Hold("r", "a.b") != 0 {
		t.Error("Hold without declarations is not 0")
	}
}
