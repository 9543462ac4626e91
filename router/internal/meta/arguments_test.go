package meta

import (
	"bytes"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// newArguments keeps only as many arguments as a meta procedure can use, because a message can hold millions of one-byte arguments.
func TestManyArgumentsCostNothing(t *testing.T) {
	args := append([]byte{0xdd, 0, 0x10, 0, 0}, bytes.Repeat([]byte{7}, 1<<20)...)
	a := newArguments(nil, "wamp.session.get", wamp.Payload{Format: wamp.MessagePack, Args: args})
	if cap(a.list) > 8 {
		t.Errorf("%d arguments are kept, want at most 8", cap(a.list))
	}
	if id, err := a.id(maxPositional-1, "session", true); id != 7 || err != nil {
		t.Errorf("the last usable argument = %d, %v, want 7", id, err)
	}
}

func TestNullMatchOfALookupIsExact(t *testing.T) {
	for _, options := range []map[string]any{{}, {"match": nil}} {
		a := newArguments(nil, "wamp.subscription.lookup", wamp.MustPayload(wamp.JSON, []any{"com.news", options}, nil))
		if match, err := a.match(1); err != nil || match != wamp.Exact {
			t.Errorf("options %v: got %v, %v, want exact", options, match, err)
		}
	}
}
