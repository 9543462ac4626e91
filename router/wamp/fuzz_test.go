package wamp

import (
	"bytes"
	"errors"
	"testing"
)

func fuzzDecode(f *testing.F, format Format) {
	for i := range messages {
		f.Add(Append(nil, format, &messages[i].want))
	}
	for _, frame := range []string{
		`[16,1,{"enc_algo":"a"},"a","\u0000AQI="]`,
		`[16,1,{},"a",[NaN,-Infinity,1e999,"\u0000AQI="],{"x":123456789012345678901234567890}]`,
		"x:96100180a161 93d6ff6553f100d507a1ffa1ff 8101830102ca3dcccccd00cfffffffffffffffff00",
		"x:86100180a06161 85c11a6553f100c48221193039c3493fffffffffffffffff63eda080f97e00 a1a10102a101f7",
	} {
		f.Add(encoded(frame))
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		before := bytes.Clone(frame)
		var m, n Message
		if err := Decode(format, frame, &m); err != nil {
			var de *DecodeError
			if !errors.As(err, &de) || de.Offset < 0 || de.Offset > len(frame) || de.Error() == "" {
				t.Fatalf("Decode() = %#v, want a DecodeError with an offset within the frame", err)
			}
			return
		}
		if !bytes.Equal(frame, before) {
			t.Fatal("Decode modified its input")
		}
		again := Append(nil, format, &m)
		if err := Decode(format, again, &n); err != nil {
			t.Fatalf("%q is written as %q: %v", frame, again, err)
		}
		if n.Type != m.Type || n.Request != m.Request || n.ID != m.ID || n.URI != m.URI || n.Text != m.Text ||
			m.Payload.Format == format && (!bytes.Equal(n.Payload.Args, m.Payload.Args) && m.Payload.Args != nil || !bytes.Equal(n.Payload.Kwargs, m.Payload.Kwargs)) {
			t.Fatalf("the message %+v became %+v after encoding and decoding", m, n)
		}
		for _, v := range m.Dict.All() {
			v.Kind()
			_, _ = v.Any()
		}
		fuzzTranscode(t, &m)
	})
}

// fuzzTranscode checks that a decoded message can be encoded in every serialization, and that the result decodes without repairs.
func fuzzTranscode(t *testing.T, m *Message) {
	for _, to := range Formats {
		payload, err := m.Payload.In(to)
		if err != nil {
			t.Fatal(err)
		}
		dict, err := m.Dict.In(to)
		if err != nil {
			t.Fatal(err)
		}
		q, n := *m, Message{}
		q.Payload, q.Dict = payload, dict
		frame := Append(nil, to, &q)
		if err := Decode(to, frame, &n); err != nil {
			t.Fatalf("decoding the %s frame %q: %v", to, frame, err)
		}
		if !n.Payload.Empty() && n.Payload.Format != to || n.Dict.Raw != nil && n.Dict.Format != to {
			t.Fatalf("the %s frame %q needed a repair, want it well-formed", to, frame)
		}
	}
}

func FuzzDecodeJSON(f *testing.F)        { fuzzDecode(f, JSON) }
func FuzzDecodeMessagePack(f *testing.F) { fuzzDecode(f, MessagePack) }
func FuzzDecodeCBOR(f *testing.F)        { fuzzDecode(f, CBOR) }

// FuzzWellFormed looks for input that this package and the JSON or CBOR library disagree about accepting.
func FuzzWellFormed(f *testing.F) {
	for i := range messages {
		f.Add(Append(nil, JSON, &messages[i].want), false)
		f.Add(Append(nil, CBOR, &messages[i].want), true)
	}
	f.Fuzz(func(t *testing.T, raw []byte, binary bool) {
		if binary {
			checkSkipAgrees(t, CBOR, raw)
		} else {
			checkSkipAgrees(t, JSON, raw)
		}
	})
}
