package wamp

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
)

// The getters find values without decoding the dictionary, in every serialization.
func TestDictGetters(t *testing.T) {
	for _, f := range Formats {
		d := MustDict(f, map[string]any{
			"progress": true, "off": false, "timeout": 2500, "big": uint64(1 << 63), "negative": -5, "half": 0.5,
			"match": "prefix", "quoted": "a\"b", "bin": []byte{1}, "none": nil, "key \"é\"": 1,
			"sub": map[string]any{"a": []any{1}}, "list": []any{"x", 2, []any{}},
		})
		if v, ok := d.Bool("progress"); !v || !ok {
			t.Errorf("%s: progress is %v, %v, want true, true", f, v, ok)
		}
		if v, ok := d.Bool("off"); v || !ok {
			t.Errorf("%s: off is %v, %v, want false, true", f, v, ok)
		}
		if v, ok := d.Uint("timeout"); v != 2500 || !ok {
			t.Errorf("%s: timeout is %v, %v, want 2500, true", f, v, ok)
		}
		if v, ok := d.Uint("big"); v != 1<<63 || !ok {
			t.Errorf("%s: big is %v, %v, want 1<<63, true", f, v, ok)
		}
		if v, ok := d.Str("match"); v != "prefix" || !ok {
			t.Errorf("%s: match is %q, %v, want prefix, true", f, v, ok)
		}
		if v, ok := d.Str("quoted"); v != `a"b` || !ok {
			t.Errorf("%s: quoted is %q, %v, want the unescaped string", f, v, ok)
		}
		if v, ok := d.Uint(`key "é"`); v != 1 || !ok {
			t.Errorf("%s: the key with a quote is %v, %v, want 1, true", f, v, ok)
		}
		v, _ := d.Get("negative")
		if i, ok := v.Int(); i != -5 || !ok {
			t.Errorf("%s: negative is %v, %v, want -5, true", f, i, ok)
		}
		if v, ok := d.Get("none"); !ok || !v.IsNull() {
			t.Errorf("%s: none is %v, %v, want null, true", f, v, ok)
		}
		v, _ = d.Get("sub")
		if sub, ok := v.Dict(); !ok || sub.Empty() {
			t.Errorf("%s: sub is %v, %v, want a dictionary with entries", f, sub, ok)
		}
		v, _ = d.Get("list")
		if elements, ok := v.Elements(); !ok {
			t.Error("Elements() rejects a list")
		} else if list := slices.Collect(elements); len(list) != 3 || list[0].Kind() != "a string" || list[1].Kind() != "a number" || list[2].Kind() != "a list" {
			t.Errorf("%s: list is %v, want a string, a number and a list", f, list)
		}
	}
}

// A getter reports false for a missing value, and for a value of another type.
func TestDictGettersRefuse(t *testing.T) {
	for _, f := range Formats {
		d := MustDict(f, map[string]any{"a": "x", "n": -1, "h": 0.5, "l": []any{}, "m": map[string]any{}})
		for _, key := range []string{"a", "n", "h", "l", "m", "missing"} {
			if v, ok := d.Bool(key); v || ok {
				t.Errorf("%s: Bool(%q) accepted the value as %v, want it rejected", f, key, v)
			}
			if v, ok := d.Uint(key); v != 0 || ok {
				t.Errorf("%s: Uint(%q) accepted the value as %v, want it rejected", f, key, v)
			}
			if v, ok := d.Str(key); key != "a" && (v != "" || ok) {
				t.Errorf("%s: Str(%q) accepted the value as %q, want it rejected", f, key, v)
			}
		}
		for _, v := range []Value{{}, {Format: f}, {Raw: []byte("1")}} {
			_, number := v.Int()
			_, dict := v.Dict()
			if _, list := v.Elements(); list || dict || number || v.IsNull() {
				t.Errorf("the invalid value %v is read as a list, dictionary, number or null", v)
			}
		}
	}
}

func TestDictEmpty(t *testing.T) {
	for _, f := range Formats {
		empty := []Dict{{}, {Format: f}, MustDict(f, nil), MustDict(f, map[string]any{})}
		if f == CBOR {
			empty = append(empty, Dict{CBOR, []byte{0xbf, 0xff}})
		}
		for _, d := range empty {
			if m, err := d.Decode(); !d.Empty() || err != nil || m == nil || len(m) != 0 {
				t.Errorf("%s: %v is not empty: %v, %v", f, d, m, err)
			}
		}
		if MustDict(f, map[string]any{"a": nil}).Empty() {
			t.Errorf("%s: Empty() = true for {a: null}", f)
		}
	}
}

// Iterating over a dictionary must not allocate, because the router does so for the options of every call.
func TestDictAllDoesNotAllocate(t *testing.T) {
	for _, f := range Formats {
		d := MustDict(f, map[string]any{"receive_progress": true, "timeout": 100, "disclose_me": true})
		var timeout uint64
		n := testing.AllocsPerRun(100, func() {
			for k, v := range d.All() {
				if k == "timeout" {
					timeout, _ = v.Uint()
				}
			}
		})
		if n != 0 || timeout != 100 {
			t.Errorf("%s: %v allocations, timeout %d, want 0 and 100", f, n, timeout)
		}
	}
}

// Iterating over a malformed dictionary ends without a panic or an endless loop.
func TestDictBroken(t *testing.T) {
	for _, d := range []Dict{{JSON, []byte(`{"a":`)}, {JSON, []byte(`[]`)}, {MessagePack, []byte{0x82, 0xa1}}, {CBOR, []byte{0xbf}}, {7, []byte("{}")}} {
		for range d.All() {
		}
		if _, err := d.Decode(); err == nil {
			t.Errorf("the malformed dictionary %v is decoded without an error", d)
		}
	}
}

func TestDictWriter(t *testing.T) {
	for _, f := range Formats {
		for _, n := range []int{0, 1, 4, 15, 16, 17, 40} {
			want := map[string]any{}
			w := StartDict(f, []byte("before"))
			for i := range n {
				key := fmt.Sprint("key\"", i)
				switch i % 4 {
				case 0:
					w.Bool(key, i%8 == 0)
					want[key] = i%8 == 0
				case 1:
					w.Uint(key, uint64(i))
					want[key] = int64(i)
				case 2:
					w.Str(key, key)
					want[key] = key
				default:
					v, _ := MustDict(Formats[i%3], map[string]any{"v": "x"}).Get("v")
					w.Value(key, v)
					want[key] = "x"
				}
			}
			w.Value("nothing", Value{})
			got, err := w.Dict().Decode()
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %d entries: %v, %v, want %v", f, n, got, err, want)
			}
		}
		buf := make([]byte, 0, 256)
		if allocs := testing.AllocsPerRun(100, func() {
			w := StartDict(f, buf)
			w.Str("procedure", "com.example.add")
			w.Uint("caller", 1<<52)
			w.Dict()
		}); allocs != 0 {
			t.Errorf("%s: writing a dictionary made %v allocations, want 0", f, allocs)
		}
	}
}

func TestClones(t *testing.T) {
	for _, f := range Formats {
		p := MustPayload(f, []any{"a"}, map[string]any{"k": "b"})
		d := MustDict(f, map[string]any{"k": "c"})
		pc, dc := p.Clone(), d.Clone()
		clear(p.Args)
		clear(p.Kwargs)
		clear(d.Raw)
		args, kwargs, err := pc.Decode()
		if v, ok := dc.Str("k"); err != nil || args[0] != "a" || kwargs["k"] != "b" || v != "c" || !ok {
			t.Errorf("%s: the clones changed: %v %v %q %v", f, args, kwargs, v, err)
		}
		if q := (Payload{Format: f, Args: []byte("x")}).Clone(); q.Kwargs != nil || q.Size() != 1 || q.Empty() {
			t.Errorf("the clone of a payload with only Args is %v, want one byte and nil Kwargs", q)
		}
	}
}

// Copying a JSON key must not lengthen it. Routers copy client options into link frames, which have little more room than the
// largest message.
func TestCopiedKeysDoNotGrow(t *testing.T) {
	for _, key := range []string{`\"`, `\\`, `\/`, `\b`, `\f`, `\n`, `\r`, `\t`, `\u0001`, `\ud800`, "\u2028", "<"} {
		given := Dict{Format: JSON, Raw: []byte(`{"` + key + `":1}`)}
		for name, value := range given.All() {
			w := StartDict(JSON, nil)
			w.Value(name, value)
			copied := w.Dict()
			_, found := copied.Get(name)
			if !found || len(copied.Raw) > len(given.Raw) {
				t.Errorf("%s was copied as %s, want the same key in no more bytes", given.Raw, copied.Raw)
			}
		}
	}
}
