package control

import (
	"bytes"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Data that another replica forwards from a client may be as deeply nested and as long as a message. Parsing rejects deep nesting with
// little stack, and preserves long values.
func TestDeepAndLongMessages(t *testing.T) {
	defer debug.SetMaxStack(debug.SetMaxStack(4 << 20)) // exceeding this limit crashes the process
	const levels = 1_000_000
	for _, open := range []string{"\x81", "\x9f", "\xa1\x61a", "\xc1", "\x82\x01"} {
		deep := bytes.Repeat([]byte(open), levels)
		for kind := kindGreet; kind <= kindOwnerReplaced; kind++ {
			if m, err := Parse(append([]byte{byte(kind)}, deep...)); err == nil {
				t.Errorf("Parse accepted deeply nested %q as %+v, want an error", open, m)
			}
		}
		if _, err := Parse(deep); err == nil {
			t.Errorf("Parse accepted deeply nested %q without a kind, want an error", open)
		}
	}
	pattern := strings.Repeat(".", levels)
	key := registry.RecordKey{Kind: registry.SubscriptionRecord, Realm: "realm1", URI: pattern, Match: wamp.Wildcard, Session: 7}
	sent, err := Append(nil, &RecordsChange{From: 1, To: 2, Add: []registry.Record{{Key: key}}, Remove: []registry.RecordKey{key}})
	if err != nil {
		t.Fatal(err)
	}
	m, err := Parse(sent)
	if d, ok := m.(*RecordsChange); err != nil || !ok || len(d.Add) != 1 || d.Add[0].Key != key || d.Remove[0] != key {
		t.Errorf("a pattern of %d components did not survive encoding and parsing; error: %v", levels, err)
	}
}
