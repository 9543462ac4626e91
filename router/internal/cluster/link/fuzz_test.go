package link

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// Parsing an arbitrary hello does not panic, and never yields a protocol version that the hello did not offer.
func FuzzLinkHello(f *testing.F) {
	for _, h := range []Hello{
		{Least: 3, Most: 4, Cluster: "test", From: "a.1", Replica: "a", To: "b.1", Link: 1, Calls: true},
		{Least: 2, Most: 2, Relay: "c.1", RelayedBy: "c", Move: true},
	} {
		b, err := cbor.Marshal(h)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var h Hello
		s := &stream{in: frameReader{conn: bytes.NewReader(b), max: maxControl}}
		if readHandshake(s, &h) != nil {
			return
		}
		ours := member.Versions{Least: leastTested, Most: mostTested}
		if version, ok := ours.Common(h.versions()); ok && (version < h.Least || version > max(h.Least, h.Most)) {
			t.Fatalf("version %d was chosen for %+v, want a version that the hello offers", version, h)
		}
	})
}
