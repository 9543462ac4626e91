package broker

import (
	"runtime/debug"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Deeply nested options and testaments from other replicas are parsed with little stack.
func TestDeepOptionsAndTestaments(t *testing.T) {
	defer debug.SetMaxStack(debug.SetMaxStack(4 << 20)) // exceeding this limit crashes the process
	const levels = 1_000_000
	for _, key := range []string{"exclude", "eligible_authid", "retain", "ppt_scheme", "match", "topic"} {
		raw := append([]byte{0x81, byte(0xa0 | len(key))}, key...)
		d := wamp.Dict{Format: wamp.MessagePack, Raw: append(raw, strings.Repeat("\x91", levels)+"\x01"...)}
		if o, err := parseOptions(d); err == nil && o.audience != nil && o.audience.eligible != nil {
			t.Errorf("%s: parseOptions() = %+v, want an error or no eligible list", key, o)
		}
		if _, err := parseSubscribe(d); err != nil && len(err.Error()) > 200 {
			t.Errorf("%s: the error of parseSubscribe is longer than 200 bytes", key)
		}
		if e, _, ok := decodeTestament(d.Raw); ok {
			t.Errorf("%s: a testament nested %d levels deep was decoded as %.100v, want it rejected", key, levels, e)
		}
	}
}
