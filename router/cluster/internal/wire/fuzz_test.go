package wire

import (
	"bytes"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// What other replicas send is read without a crash, whatever it is, and what is read is
// written again as it was.
func FuzzFrame(f *testing.F) {
	f.Add(Append(nil, &Frame{Kind: KindCall, Call: 1, Procedure: 2, Stamp: 3}))
	f.Add(Append(nil, &Frame{
		Kind: KindAnswer, Text: "com.example.error", Progress: true,
		Details: wamp.Dict{Format: wamp.JSON, Raw: []byte("{}")},
		Payload: wamp.Payload{Format: wamp.JSON, Args: []byte("[1]"), Kwargs: []byte(`{"a":1}`)},
	}))
	f.Fuzz(func(t *testing.T, b []byte) {
		var x, y Frame
		if Parse(b, &x) != nil {
			return
		}
		again := Append(nil, &x)
		if err := Parse(again, &y); err != nil {
			t.Fatalf("%x was read as %+v, which cannot be read again: %v", b, x, err)
		}
		if !bytes.Equal(again, Append(nil, &y)) {
			t.Fatalf("%x was read as %+v, written and read as %+v", b, x, y)
		}
	})
}
