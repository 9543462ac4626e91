package calls

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A routing key has the same hash in all serializations, and different keys have different hashes.
func TestKeyHash(t *testing.T) {
	t.Parallel()
	seen := map[uint64]any{}
	for _, key := range []any{
		"customer-7", "", "7", int64(7), int64(-7), uint64(1<<63 + 5), 7.5, true, false, []byte("customer-7"), "ä\u0000",
	} {
		var first uint64
		for _, f := range []wamp.Format{wamp.JSON, wamp.MessagePack, wamp.CBOR} {
			p := wamp.MustPayload(f, []any{nil, key}, map[string]any{"other": 1, "who": key})
			hash := KeyHash(keyIn(p, registry.KeySource{Argument: 2}))
			if byName := KeyHash(keyIn(p, registry.KeySource{Keyword: "who"})); hash == 0 || byName != hash {
				t.Errorf("hash of %#v in %v: %x by position, %x by keyword; want equal and nonzero", key, f, hash, byName)
			}
			if first == 0 {
				first = hash
			}
			if hash != first {
				t.Errorf("%#v has the hash %x in %v, and %x in JSON", key, hash, f, first)
			}
		}
		if other, ok := seen[first]; ok {
			t.Errorf("%#v and %#v have the same hash, want different hashes", key, other)
		}
		seen[first] = key
	}
	whole := wamp.MustPayload(wamp.CBOR, []any{7.0}, nil)
	if KeyHash(keyIn(whole, registry.KeySource{Argument: 1})) != KeyHash(keyIn(wamp.MustPayload(wamp.JSON, []any{7}, nil), registry.KeySource{Argument: 1})) {
		t.Error("7.0 and 7 have different hashes, want the same")
	}
	none := wamp.MustPayload(wamp.JSON, []any{nil, []any{1}, map[string]any{"a": 1}}, nil)
	for at := range 5 {
		if hash := KeyHash(keyIn(none, registry.KeySource{Argument: at})); hash != 0 {
			t.Errorf("argument %d of %s has a key hash, want 0", at, none.Args)
		}
	}
}
