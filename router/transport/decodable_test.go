package transport

import (
	"bytes"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The limit on the number of values also applies inside containers that only binary serializations have.
func TestValuesCountInEveryContainer(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		format wamp.Format
		head   string // the encoded bytes that precede the list's two-byte length
	}{
		"below a key that is a number": {wamp.MessagePack, "\x81\xa1x\x81\x01\xdc"},
		"below a tag":                  {wamp.CBOR, "\xa1\x61x\xd9\x01\x02\x99"},
	} {
		for n, fits := range map[int]bool{maxExtraValues - 2: true, maxExtraValues: false} {
			raw := append(append([]byte(c.head), byte(n>>8), byte(n)), bytes.Repeat([]byte{0}, n)...)
			if _, err := DecodeExtra(wamp.Dict{Format: c.format, Raw: raw}); (err == nil) != fits {
				t.Errorf("%d values %s: DecodeExtra() = %v, want accepted = %v", n, name, err, fits)
			}
		}
	}
}
