package wamp

import (
	"bytes"
	"runtime/debug"
	"strings"
	"testing"
)

// nested returns inner wrapped in n levels of a container or a CBOR tag.
func nested(open, inner, end string, n int) []byte {
	return []byte(strings.Repeat(open, n) + inner + strings.Repeat(end, n))
}

// containers are the ways to nest a value in each serialization.
var containers = []struct {
	name             string
	format           Format
	open, inner, end string
}{
	{"JSON lists", JSON, "[", "1", "]"},
	{"JSON dictionaries", JSON, `{"a":`, "1", "}"},
	{"MessagePack lists", MessagePack, "\x91", "\x01", ""},
	{"MessagePack long lists", MessagePack, "\xdd\x00\x00\x00\x01", "\x01", ""},
	{"MessagePack dictionaries", MessagePack, "\x81\xa1a", "\x01", ""},
	{"CBOR lists", CBOR, "\x81", "\x01", ""},
	{"CBOR open lists", CBOR, "\x9f", "\x01", "\xff"},
	{"CBOR dictionaries", CBOR, "\xa1\x61a", "\x01", ""},
	{"CBOR open dictionaries", CBOR, "\xbf\x61a", "\x01", "\xff"},
	{"CBOR tags", CBOR, "\xc1", "\x01", ""},
}

func walk(v Value) {
	if elements, ok := v.Elements(); ok {
		for e := range elements {
			_, _ = e.Dict()
		}
	}
}

// readers lists every way to read an encoded value. Each function returns nil if it accepts the value.
var readers = map[string]func(v Value) error{
	"Value.Any": func(v Value) error { _, err := v.Any(); return err },
	"Payload.Decode": func(v Value) error {
		_, _, err := Payload{Format: v.Format, Args: v.Raw}.Decode()
		return err
	},
	"Dict.Decode": func(v Value) error { _, err := Dict(v).Decode(); return err },
	"Payload.In": func(v Value) error {
		for _, f := range Formats {
			if _, err := (Payload{Format: v.Format, Args: v.Raw}).In(f); err != nil {
				return err
			}
		}
		return nil
	},
	"Dict.All": func(v Value) error {
		for _, e := range Dict(v).All() {
			_, _ = e.Dict()
			walk(e)
		}
		return nil
	},
	"Value.Elements": func(v Value) error { walk(v); return nil },
	"Decode": func(v Value) error {
		frame := Append(nil, v.Format, &Message{Type: Call, Request: 1, URI: "a", Dict: Dict(v), Payload: Payload{Format: v.Format, Args: v.Raw}})
		return Decode(v.Format, frame, &Message{})
	},
}

// MaxDepth bounds the stack that readers use, however deeply a sender nests a value.
func TestDeepValuesTakeNoStack(t *testing.T) {
	defer debug.SetMaxStack(debug.SetMaxStack(4 << 20)) // exceeding this limit crashes the process
	const levels = 1_000_000
	for _, c := range containers {
		for inner, raw := range map[string][]byte{
			"complete": nested(c.open, c.inner, c.end, levels), "cut off": nested(c.open, "", "", levels),
		} {
			for name, read := range readers {
				err := read(Value{Format: c.format, Raw: raw})
				if err == nil && name != "Dict.All" && name != "Value.Elements" {
					t.Errorf("%s, %s: %s accepts %d levels, want an error", c.name, inner, name, levels)
				}
			}
		}
	}
	deep := any(1)
	for range levels {
		deep = []any{deep}
	}
	for _, f := range Formats {
		if _, err := NewPayload(f, []any{deep}, nil); err == nil {
			t.Errorf("%s: Go values of %d levels are encoded, want an error", f, levels)
		}
	}
}

// A value nested MaxDepth levels deep converts between all serializations. One more level is always refused.
func TestMaxDepthIsTheSameEverywhere(t *testing.T) {
	for _, c := range containers {
		if c.name == "CBOR tags" {
			continue // tags do not survive a conversion
		}
		for _, levels := range []int{MaxDepth, MaxDepth + 1} {
			v := Value{Format: c.format, Raw: nested(c.open, c.inner, c.end, levels)}
			good := levels == MaxDepth
			if _, err := v.Any(); (err == nil) != good {
				t.Errorf("%s, %d levels: Any: %v, want accepted = %v", c.name, levels, err, good)
			}
			for _, f := range Formats {
				if f == v.Format {
					continue
				}
				raw, err := transcode(f, v.Format, v.Raw)
				if (err == nil) != good {
					t.Errorf("%s, %d levels, to %s: %v, want accepted = %v", c.name, levels, f, err, good)
				}
				if err == nil {
					if _, err := (Value{Format: f, Raw: raw}).Any(); err != nil {
						t.Errorf("%s, %d levels: decoding the value converted to %s: %v", c.name, levels, f, err)
					}
				}
			}
		}
	}
}

// Long strings are read in place, without a copy.
func TestLongStringsAreNotCopied(t *testing.T) {
	long := strings.Repeat("ü", 1<<20)
	for _, f := range Formats {
		frame := Append(nil, f, &Message{Type: Call, Request: 1, URI: long, Payload: MustPayload(f, []any{long}, map[string]any{long: long})})
		var m Message
		if n := testing.AllocsPerRun(2, func() {
			if err := Decode(f, frame, &m); err != nil {
				t.Error(err)
			}
		}); n != 0 {
			t.Errorf("%s: Decode allocates %v times, want 0", f, n)
		}
		if m.URI != long || !bytes.Contains(m.Payload.Args, []byte(long)) {
			t.Errorf("%s: the decoded string differs from the original", f)
		}
	}
}
