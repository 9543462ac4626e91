package wamp

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"pgregory.net/rapid"
)

// Values survive conversion between any two serializations. Integers stay exact, and doubles, text and binary data keep their types.
func TestValuesKeepTheirMeaning(t *testing.T) {
	values := []any{
		nil, true, false, "", "text", "ünïcödé 😀", "quote \" slash \\ \u2028 <&>", "tab\tnull\u0001",
		int64(0), int64(-1), int64(127), int64(128), int64(-32769), int64(1 << 53), int64(1<<53 + 1),
		int64(math.MaxInt64), int64(math.MinInt64), uint64(math.MaxUint64), uint64(1 << 63),
		0.0, 1.0, -1.5, 1e300, 5e-324, 0.1, math.MaxFloat64, math.Copysign(0, -1), 1e21, 123456789.0,
		[]byte{}, []byte{0, 1, 0xff}, []byte("text"),
		[]any{}, map[string]any{}, []any{[]any{nil}, map[string]any{"": []byte{0}, "a.b": []any{1.0}}},
	}
	for _, from := range Formats {
		for _, to := range Formats {
			p, err := NewPayload(from, values, map[string]any{"k": values})
			if err != nil {
				t.Fatal(err)
			}
			q, err := p.In(to)
			if err != nil {
				t.Fatalf("converting %s to %s: %v", from, to, err)
			}
			args, kwargs, err := q.Decode()
			if err != nil {
				t.Fatal(err)
			}
			for i, v := range args {
				if !reflect.DeepEqual(v, values[i]) || fmt.Sprintf("%#v", v) != fmt.Sprintf("%#v", values[i]) {
					t.Errorf("%s to %s: %#v became %#v", from, to, values[i], v)
				}
			}
			if !reflect.DeepEqual(kwargs["k"], any(args)) {
				t.Errorf("%s to %s: keywords differ from arguments", from, to)
			}
		}
	}
}

// Values that exist in only one serialization are converted to the expected forms.
func TestForeignValues(t *testing.T) {
	for _, c := range []struct {
		format Format
		args   string // hexadecimal for the binary serializations
		want   any
	}{
		{JSON, `["\u0000AP8="]`, []byte{0, 0xff}},
		{JSON, `["\u0000"]`, []byte{}},
		{JSON, `["\u0000not base64"]`, "\x00not base64"},
		{JSON, `[123456789012345678901234567890]`, 123456789012345678901234567890.0},
		{JSON, `[1e2]`, 100.0},
		{JSON, `["\ud800"]`, "\ufffd"},
		{MessagePack, "91ca3fc00000", 1.5},
		{MessagePack, "91ceffffffff", int64(math.MaxUint32)},
		{CBOR, "81f93e00", 1.5},
		{CBOR, "81f7", nil},
		{CBOR, "81c243010000", int64(65536)},
		{CBOR, "81c249010000000000000000", 18446744073709551616.0},
		{CBOR, "81d9d9f701", int64(1)},
		{CBOR, "819f01ff", []any{int64(1)}},
		{CBOR, "815f41004101ff", []byte{0, 1}},
	} {
		raw := []byte(c.args)
		if c.format != JSON {
			raw, _ = hex.DecodeString(c.args)
		}
		args, _, err := Payload{Format: c.format, Args: raw}.Decode()
		if err != nil || !reflect.DeepEqual(args[0], c.want) {
			t.Errorf("%s %s: %#v, %v, want %#v", c.format, c.args, args, err, c.want)
		}
	}
}

func TestGoValues(t *testing.T) {
	type name string
	five := 5
	in := map[string]any{
		"id": ID(7), "int": 3, "u8": uint8(9), "f32": float32(0.5), "name": name("n"), "ptr": &five,
		"nilptr": (*int)(nil), "strings": []string{"a", "b"}, "map": map[string]int{"x": 1}, "raw": json.RawMessage("xy"),
	}
	want := map[string]any{
		"id": int64(7), "int": int64(3), "u8": int64(9), "f32": 0.5, "name": "n", "ptr": int64(5),
		"nilptr": nil, "strings": []any{"a", "b"}, "map": map[string]any{"x": int64(1)}, "raw": []byte("xy"),
	}
	for _, f := range Formats {
		d, err := NewDict(f, in)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := d.Decode(); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: Decode() = %#v, %v, want %#v", f, got, err, want)
		}
		for _, bad := range []any{make(chan int), func() {}, map[int]int{1: 1}, struct{}{}} {
			if _, err := NewDict(f, map[string]any{"x": bad}); err == nil {
				t.Errorf("%s: NewDict accepts a %T, want an error", f, bad)
			}
		}
	}
	loop := []any{nil}
	loop[0] = loop
	if _, err := NewPayload(JSON, loop, nil); err == nil {
		t.Error("a list that holds itself is allowed")
	}
}

// anyValue generates nested values of the types that all serializations support.
func anyValue() *rapid.Generator[any] {
	leaf := rapid.OneOf(
		rapid.Just[any](nil), rapid.Bool().AsAny(), rapid.Int64().AsAny(),
		rapid.Uint64Range(1<<63, math.MaxUint64).AsAny(),
		rapid.Float64().AsAny(), rapid.StringMatching(`[^\x00]*`).AsAny(),
		rapid.SliceOf(rapid.Byte()).AsAny(),
	)
	var tree func(depth int) *rapid.Generator[any]
	tree = func(depth int) *rapid.Generator[any] {
		if depth == 0 {
			return leaf
		}
		sub := tree(depth - 1)
		return rapid.OneOf(leaf, rapid.SliceOfN(sub, 0, 20).AsAny(),
			rapid.MapOfN(rapid.String(), sub, 0, 20).AsAny())
	}
	return tree(3)
}

// Any tree of values survives conversion to any other serialization.
func TestRoundTrips(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		args := []any{anyValue().Draw(t, "value")}
		f, via := rapid.SampledFrom(Formats[:]).Draw(t, "f"), rapid.SampledFrom(Formats[:]).Draw(t, "via")
		p, err := NewPayload(f, args, nil)
		if err != nil {
			t.Fatal(err)
		}
		m := Message{Type: Call, Request: 1, URI: rapid.String().Draw(t, "uri"), Payload: p}
		var n Message
		if err := Decode(via, Append(nil, via, &m), &n); err != nil {
			t.Fatal(err)
		}
		got, _, err := n.Payload.Decode()
		if err != nil || !reflect.DeepEqual(got, args) || n.URI != m.URI {
			t.Fatalf("%#v became %#v, %v", args, got, err)
		}
	})
}

// The skip methods agree with the JSON and CBOR libraries on which input is well-formed.
func TestSkipAgreesWithLibraries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := rapid.SampledFrom([]Format{JSON, CBOR}).Draw(t, "f")
		p, err := NewPayload(f, []any{anyValue().Draw(t, "value")}, nil)
		if err != nil {
			t.Fatal(err)
		}
		raw := p.Args
		for range rapid.IntRange(0, 3).Draw(t, "faults") {
			raw[rapid.IntRange(0, len(raw)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		}
		checkSkipAgrees(t, f, raw)
	})
}

type fataler interface{ Fatalf(string, ...any) }

// checkSkipAgrees checks that skip and the format's library agree on whether raw is well-formed. It ignores invalid UTF-8 and
// excessive depth, which the libraries treat differently.
func checkSkipAgrees(t fataler, f Format, raw []byte) {
	if f == JSON {
		raw = bytes.TrimSpace(raw)
	}
	end, why := f.syntax().skip(raw, 0, MaxDepth)
	ours := why == "" && end == len(raw)
	if why == whyUTF8 || why == whyDeep {
		return
	}
	switch f {
	case JSON:
		if theirs := json.Valid(raw); ours != theirs {
			t.Fatalf("%q: ours %v (%s at %d), encoding/json %v", raw, ours, why, end, theirs)
		}
	case CBOR:
		if theirs := wellFormed.Wellformed(raw); ours != (theirs == nil) {
			t.Fatalf("%x: ours %v (%s at %d), the library %v", raw, ours, why, end, theirs)
		}
	}
}

var wellFormed, _ = cbor.DecOptions{
	MaxNestedLevels: 1000, MaxArrayElements: math.MaxInt32, MaxMapPairs: math.MaxInt32,
}.DecMode()
