package control

import (
	"bytes"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Routers of earlier releases use the CBOR library for these messages.
func TestFrequentMessagesAreThoseOfTheLibrary(t *testing.T) {
	t.Parallel()
	for i, n := range []uint64{0, 23, 24, 255, 256, 65535, 65536, math.MaxUint32, math.MaxUint32 + 1, math.MaxUint64} {
		text := strings.Repeat("u", int(min(n, 256)))
		key := registry.RecordKey{Kind: registry.RecordKind(i % 4), Realm: "réalm", URI: text, Match: registry.Match(i % 3), Session: wamp.ID(n)}
		for _, m := range []Message{
			&ask{Ask: n, Key: key, Invoke: registry.Last},
			&grant{Ask: n, Key: key, NotOwner: i%2 == 0, Epoch: n / 2, Stamp: n / 3, Invoke: registry.First, Error: text, Text: "why"},
			&ack{Version: n},
		} {
			want, err := cbor.Marshal(m)
			if err != nil {
				t.Fatal(err)
			}
			if got, _ := appendFrequent(nil, m); !bytes.Equal(got, append([]byte{byte(m.kind())}, want...)) {
				t.Errorf("%+v is encoded as %x, want its kind and %x", m, got, want)
			}
			if got := parseFrequent(m.kind(), want); !reflect.DeepEqual(got, m) {
				t.Errorf("%+v is decoded as %+v", m, got)
			}
			expectDamageIsReadAlike(t, m, want)
		}
	}
}

// expectDamageIsReadAlike checks that parseFrequent accepts a damaged message only if the library finds the same in it.
func expectDamageIsReadAlike(t *testing.T, m Message, body []byte) {
	t.Helper()
	for at := range body {
		for _, damaged := range [][]byte{body[:at], withOctet(body, at, body[at]+1), withOctet(body, at, body[at]^0x80), withOctet(body, at, 0x1f)} {
			got := parseFrequent(m.kind(), damaged)
			if got == nil {
				continue
			}
			want := reflect.New(reflect.TypeOf(m).Elem()).Interface()
			if err := decoding.Unmarshal(damaged, want); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("%x is decoded as %+v, and by the library as %+v, %v", damaged, got, want, err)
			}
		}
	}
}

func withOctet(b []byte, at int, octet byte) []byte {
	b = bytes.Clone(b)
	b[at] = octet
	return b
}
