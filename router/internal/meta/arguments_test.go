package meta

import (
	"bytes"
	"slices"
	"strings"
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

func TestListOfStringsIsLimited(t *testing.T) {
	parse := func(items int) ([]string, error) {
		payload := wamp.MustPayload(wamp.JSON, []any{slices.Repeat([]any{"backend"}, items)}, nil)
		roles, _, err := newArguments(nil, "wamp.session.count", payload).strings(0, "filter_authroles")
		return roles, err
	}
	if roles, err := parse(maxStrings); err != nil || len(roles) != maxStrings {
		t.Errorf("at the limit: got %d roles and %v, want all", len(roles), err)
	}
	if _, err := parse(maxStrings + 1); err == nil || !strings.Contains(err.Error(), "filter_authroles must have at most 1024 items") {
		t.Errorf("beyond the limit: got %v, want an error that names the argument and the limit", err)
	}
}
