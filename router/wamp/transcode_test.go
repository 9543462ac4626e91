package wamp

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"math"
	"math/big"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// encoded returns the bytes of s. After the prefix "x:", s is read as hexadecimal.
func encoded(s string) []byte {
	if rest, ok := strings.CutPrefix(s, "x:"); ok {
		b, err := hex.DecodeString(strings.ReplaceAll(rest, " ", ""))
		if err != nil {
			panic(err)
		}
		return b
	}
	return []byte(s)
}

// Each kind of value converts between serializations as the table in docs/wamp.md says.
func TestValuesBetweenSerializations(t *testing.T) {
	digits := strings.Repeat("7", maxDigits+1)
	for _, c := range []struct {
		what string
		from Format
		raw  string
		want map[Format]string
	}{
		{"a date", MessagePack, "x:d6ff6553f100", map[Format]string{JSON: `"2023-11-14T22:13:20Z"`, CBOR: "x:c074" + hex.EncodeToString([]byte("2023-11-14T22:13:20Z"))}},
		{"a date with milliseconds", MessagePack, "x:d7ff1d5353006553f100", map[Format]string{JSON: `"2023-11-14T22:13:20.123Z"`}},
		{"a date before 1970", MessagePack, "x:c70cff00000001ffffffffffffffff", map[Format]string{JSON: `"1969-12-31T23:59:59.000000001Z"`}},
		{"a date after the year 9999", MessagePack, "x:c70cff000000000000010000000000", map[Format]string{JSON: `1099511627776`, CBOR: "x:1b0000010000000000"}},
		{"a date after the year 9999 with a fraction", MessagePack, "x:c70cff1dcd65000000010000000000", map[Format]string{JSON: `1099511627776.500000000`, CBOR: "x:fb4270000000000800"}},
		{"an invalid date of JavaScript", MessagePack, "x:d4ffff", map[Format]string{JSON: `null`, CBOR: "x:f6"}},
		{"a date with too many nanoseconds", MessagePack, "x:d7ffffffffff00000000", map[Format]string{JSON: `"\u0000/////wAAAAA="`}},
		{"a date in seconds", CBOR, "x:c11a6553f100", map[Format]string{JSON: `"2023-11-14T22:13:20Z"`, MessagePack: "x:d6ff6553f100"}},
		{"a date in milliseconds", CBOR, "x:c1fb41d954fc4007df3b", map[Format]string{JSON: `"2023-11-14T22:13:20.123Z"`, MessagePack: "x:d7ff1d5353006553f100"}},
		{"a date before 1970 in seconds", CBOR, "x:c1fbbfe0000000000000", map[Format]string{JSON: `"1969-12-31T23:59:59.5Z"`, MessagePack: "x:c70cff1dcd6500ffffffffffffffff"}},
		{"text that is no date", CBOR, "x:c06161", map[Format]string{JSON: `"a"`, MessagePack: "x:a161"}},
		{"a date with a time zone", CBOR, "x:c07819" + hex.EncodeToString([]byte("2023-11-15T00:13:20+02:00")), map[Format]string{JSON: `"2023-11-15T00:13:20+02:00"`, MessagePack: "x:d6ff6553f100"}},
		{"a date after 2106", CBOR, "x:c11b0000000100000000", map[Format]string{MessagePack: "x:d7ff0000000100000000"}},
		{"an invalid date in seconds", CBOR, "x:c1f97e00", map[Format]string{JSON: `null`, MessagePack: "x:c0"}},

		{"undefined of msgpackr", MessagePack, "x:d40000", map[Format]string{JSON: `null`, CBOR: "x:f6"}},
		{"undefined", CBOR, "x:f7", map[Format]string{JSON: `null`, MessagePack: "x:c0"}},
		{"a simple value", CBOR, "x:f0", map[Format]string{JSON: `null`, MessagePack: "x:c0"}},
		{"a long simple value", CBOR, "x:f8ff", map[Format]string{JSON: `null`, MessagePack: "x:c0"}},

		{"NaN", MessagePack, "x:cb7ff8000000000000", map[Format]string{JSON: `null`, CBOR: "x:fb7ff8000000000000"}},
		{"a half-precision NaN", CBOR, "x:f97e00", map[Format]string{JSON: `null`, MessagePack: "x:cb7ff8000000000000"}},
		{"-infinity", CBOR, "x:f9fc00", map[Format]string{JSON: `null`, MessagePack: "x:cbfff0000000000000"}},
		{"a half float", CBOR, "x:f93e00", map[Format]string{JSON: `1.5`, MessagePack: "x:cb3ff8000000000000"}},
		{"a single float", MessagePack, "x:ca3dcccccd", map[Format]string{JSON: `0.10000000149011612`}},
		{"a whole double", CBOR, "x:fb4202a05f20000000", map[Format]string{JSON: `10000000000.0`, MessagePack: "x:cb4202a05f20000000"}},
		{"-0", CBOR, "x:f98000", map[Format]string{JSON: `-0.0`, MessagePack: "x:cb8000000000000000"}},
		{"-0 in JSON", JSON, "-0", map[Format]string{MessagePack: "x:cb8000000000000000"}},
		{"an exponent", JSON, "1E2", map[Format]string{MessagePack: "x:cb4059000000000000", CBOR: "x:fb4059000000000000"}},
		{"a small double", MessagePack, "x:cb3e112e0be826d695", map[Format]string{JSON: `1e-9`}},
		{"a number beyond doubles", JSON, "-1e999", map[Format]string{MessagePack: "x:cbfff0000000000000", CBOR: "x:fbfff0000000000000"}},

		{"the largest integer", JSON, "18446744073709551615", map[Format]string{MessagePack: "x:cfffffffffffffffff", CBOR: "x:1bffffffffffffffff"}},
		{"the smallest integer", JSON, "-9223372036854775808", map[Format]string{MessagePack: "x:d38000000000000000", CBOR: "x:3b7fffffffffffffff"}},
		{"an integer below the range of int64", JSON, "-18446744073709551616", map[Format]string{MessagePack: "x:cbc3f0000000000000", CBOR: "x:3bffffffffffffffff"}},
		{"2^70", CBOR, "x:c249400000000000000000", map[Format]string{JSON: "1180591620717411303424", MessagePack: "x:cb4450000000000000"}},
		{"-2^70", CBOR, "x:c3493fffffffffffffffff", map[Format]string{JSON: "-1180591620717411303424", MessagePack: "x:cbc450000000000000"}},
		{"2^70 of JSON", JSON, "1180591620717411303424", map[Format]string{CBOR: "x:c249400000000000000000", MessagePack: "x:cb4450000000000000"}},
		{"2^70+1", CBOR, "x:c249400000000000000001", map[Format]string{JSON: "1180591620717411303425", MessagePack: "x:b6" + hex.EncodeToString([]byte("1180591620717411303425"))}},
		{"a double as JavaScript writes it into JSON", JSON, "123456789012345680000", map[Format]string{MessagePack: "x:cb441ac53a7e04bcda"}},
		{"a round integer that no double holds", JSON, "100000000000000000000000", map[Format]string{MessagePack: "x:b831" + strings.Repeat("30", 23)}},
		{"a small big integer", CBOR, "x:c243010000", map[Format]string{JSON: "65536", MessagePack: "x:ce00010000"}},
		{"2^1024", CBOR, "x:c2588101" + strings.Repeat("00", 128), map[Format]string{JSON: `"` + new(big.Int).Lsh(big.NewInt(1), 1024).String() + `"`}},
		{"an integer with more than maxDigits digits", JSON, digits, map[Format]string{CBOR: "x:7910cd" + hex.EncodeToString([]byte(digits))}},
		{"an integer of 2048 octets", CBOR, "x:c2590800" + strings.Repeat("ab", 2048), map[Format]string{JSON: `"0x` + strings.Repeat("ab", 2048) + `"`}},

		{"a decimal fraction", CBOR, "x:c48221193039", map[Format]string{JSON: "123.45", MessagePack: "x:cb405edccccccccccd"}},
		{"a negative decimal fraction", CBOR, "x:c4822120", map[Format]string{JSON: "-0.01"}},
		{"a decimal fraction with trailing zeros", CBOR, "x:c48221192710", map[Format]string{JSON: "100.00"}},
		{"a tiny decimal fraction", CBOR, "x:c4823831190bb8", map[Format]string{JSON: "3.000E-47"}},
		{"a huge decimal fraction", CBOR, "x:c4821907d001", map[Format]string{JSON: `"1E+2000"`, MessagePack: "x:a7" + hex.EncodeToString([]byte("1E+2000"))}},
		{"a decimal fraction with many digits", CBOR, "x:c48221c249400000000000000001", map[Format]string{JSON: "11805916207174113034.25", MessagePack: "x:b7" + hex.EncodeToString([]byte("11805916207174113034.25"))}},
		{"a malformed decimal fraction of three numbers", CBOR, "x:c483010203", map[Format]string{JSON: "[1,2,3]"}},
		{"a binary fraction", CBOR, "x:c5822003", map[Format]string{JSON: "1.5", MessagePack: "x:cb3ff8000000000000"}},
		{"a binary fraction that is a whole number", CBOR, "x:c5820203", map[Format]string{JSON: "12.0"}},
		{"a binary fraction with 65 bits", CBOR, "x:c58220c249010000000000000001", map[Format]string{JSON: "9223372036854775808.5", MessagePack: "x:b5" + hex.EncodeToString([]byte("9223372036854775808.5"))}},
		{"a binary fraction below the range of doubles", CBOR, "x:c5823904ff03", map[Format]string{JSON: "[-1280,3]"}},
		{"a binary fraction with a huge exponent", CBOR, "x:c5821b7fffffffffffffff03", map[Format]string{JSON: "[9223372036854775807,3]"}},

		{"binary data", CBOR, "x:420102", map[Format]string{JSON: `"\u0000AQI="`, MessagePack: "x:c4020102"}},
		{"binary data in JSON", JSON, `"\u0000AQI="`, map[Format]string{MessagePack: "x:c4020102", CBOR: "x:420102"}},
		{"an extension", MessagePack, "x:d50701ff", map[Format]string{JSON: `"\u0000Af8="`, CBOR: "x:4201ff"}},
		{"a UUID", CBOR, "x:d825500123456789abcdef0123456789abcdef", map[Format]string{JSON: `"01234567-89ab-cdef-0123-456789abcdef"`}},
		{"a set", CBOR, "x:d90102820102", map[Format]string{JSON: "[1,2]", MessagePack: "x:920102"}},
		{"an unpaired surrogate", JSON, `"\ud800"`, map[Format]string{MessagePack: "x:a3efbfbd", CBOR: "x:63efbfbd"}},
		{"text in chunks", CBOR, "x:7f61616162ff", map[Format]string{JSON: `"ab"`}},

		{"keys of all kinds", CBOR, "x:ad 0100 2000 f500 f600 fb3ff800000000000000 f97e0000 fb4202a05f2000000000 41ff00 8201616100 a1016161 00 c11a6553f10000 c2494000000000000000 0000 c4822119303900",
			map[Format]string{JSON: `{"1":0,"-1":0,"true":0,"null":0,"1.5":0,"NaN":0,"10000000000":0,"\u0000/w==":0,"[1,\"a\"]":0,"{\"1\":\"a\"}":0,"2023-11-14T22:13:20Z":0,"1180591620717411303424":0,"123.45":0}`}},
		{"a number as key", MessagePack, "x:8101a161", map[Format]string{CBOR: "x:a161316161", JSON: `{"1":"a"}`}},
		{"keys that become the same", MessagePack, "x:83 01a161 a161a162 a131a163", map[Format]string{CBOR: "x:a2 6161 6162 6131 6163", JSON: `{"a":"b","1":"c"}`}},
		{"duplicate keys", JSON, `{"a":1,"b":2,"a":3}`, map[Format]string{CBOR: "x:a2 616202 616103", MessagePack: "x:82 a16202 a16103"}},
	} {
		raw := encoded(c.raw)
		for to, want := range c.want {
			got, err := transcode(to, c.from, raw)
			if err != nil || !bytes.Equal(got, encoded(want)) {
				show := string(got)
				if to != JSON {
					show = hex.EncodeToString(got)
				}
				t.Errorf("%s, %s to %s: %s, %v, want %s", c.what, c.from, to, show, err, want)
			}
		}
	}
}

// Decode repairs values that some encoders write although their serialization forbids them, such as NaN in JSON. The session stays
// open, and receivers get valid data.
func TestDecodeMends(t *testing.T) {
	for _, c := range []struct {
		what   string
		format Format
		frame  string
		want   map[Format]string // the encoded keyword arguments if there are any, and otherwise the positional arguments
	}{
		{"NaN of Python", JSON, `[16,1,{},"a",[NaN,1.5,"NaN"]]`, map[Format]string{JSON: `[null,1.5,"NaN"]`, MessagePack: "x:93cb7ff8000000000000cb3ff8000000000000a34e614e"}},
		{"infinities of Python", JSON, `[16,1,{},"a",[Infinity, -Infinity , 1]]`, map[Format]string{JSON: `[null,null,1]`, CBOR: "x:83fb7ff0000000000000fbfff000000000000001"}},
		{"NaN in keyword arguments", JSON, `[16,1,{},"a",[1],{"x":[NaN]}]`, map[Format]string{JSON: `{"x":[null]}`, MessagePack: "x:81a17891cb7ff8000000000000"}},
		{"infinity in keyword arguments without positional arguments", JSON, `[16,1,{},"a",null,{"x":{"y":-Infinity}}]`, map[Format]string{JSON: `{"x":{"y":null}}`}},
		{"text that is not UTF-8", MessagePack, "x:95100180a161" + "92a1ff01", map[Format]string{JSON: `["\u0000/w==",1]`, MessagePack: "x:92c401ff01"}},
		{"unpaired surrogates", CBOR, "x:85100 1a06161 82 63eda080 d9010281 01", map[Format]string{JSON: `["�",[1]]`, CBOR: "x:8263efbfbdd901028101"}},
		{"keywords that are numbers", MessagePack, "x:96100180a161" + "90" + "8101a0", map[Format]string{JSON: `{"1":""}`, MessagePack: "x:81a131a0"}},
		{"keywords with a tag", CBOR, "x:861001a06161" + "80" + "a1d90102810160", map[Format]string{JSON: `{"[1]":""}`, CBOR: "x:a1635b315d60"}},
	} {
		var m Message
		if err := Decode(c.format, encoded(c.frame), &m); err != nil {
			t.Errorf("decoding %s: %v", c.what, err)
			continue
		}
		for to, want := range c.want {
			p, err := m.Payload.In(to)
			got := p.Args
			if p.Kwargs != nil {
				got = p.Kwargs
			}
			if err != nil || !bytes.Equal(got, encoded(want)) {
				t.Errorf("%s to %s: %q, %v, want %q", c.what, to, got, err, encoded(want))
			}
			var n Message
			if err := Decode(to, Append(nil, to, &m), &n); err != nil || n.Payload.Format != to {
				t.Errorf("%s: the message written in %s is invalid or needs a repair (error: %v)", c.what, to, err)
			}
		}
	}
	var m Message
	if err := Decode(JSON, []byte(`[16,1,{"a":NaN,"acknowledge":true},"a"]`), &m); err != nil {
		t.Error(err)
	}
	if ack, _ := m.Dict.Bool("acknowledge"); !ack {
		t.Errorf("options %+v, want acknowledge to be true", m.Dict)
	}
	for _, bad := range []string{
		`[16,1,{},"a",[NaN,]]`, `[16,1,{},"a",[NaNs]]`, `[16,1,{},"a",[Inf]]`, `[16,1,{},"a",[+Infinity]]`, `[16,1,{},"a",[NaN],NaN]`,
		`[16,1,{},"a",NaN]`, `[16,NaN,{},"a"]`, `[16,1,NaN,"a"]`, `[16,1,{NaN:1},"a"]`, `[16,1,{},"a",[NaN,tru]]`, `[16,1,{},"a",[NaN]`,
		`[16,1,{},"a",[NaN],{},1]`, `[16,1,{},"a",[NaN` + strings.Repeat(",[", MaxDepth) + strings.Repeat("]", MaxDepth) + `]]`,
	} {
		if err := Decode(JSON, []byte(bad), &m); err == nil {
			t.Errorf("the invalid frame %s is accepted", bad)
		}
	}
}

// anyBinaryValue generates values of a binary serialization, including all kinds that JSON lacks.
func anyBinaryValue(f Format) *rapid.Generator[[]byte] {
	leaves := map[Format][]string{
		MessagePack: {"00", "ff", "c0", "c3", "d40000", "d6ff6553f100", "d4ffff", "cb7ff8000000000000", "ca3dcccccd", "c402ffff", "d50701ff", "a161", "a131", "a1ff", "cfffffffffffffffff", "d38000000000000000", "c70cff000000000000010000000000"},
		CBOR:        {"00", "20", "f6", "f7", "f0", "f5", "c11a6553f100", "c1f97e00", "f97e00", "fa3dcccccd", "42ffff", "6161", "6131", "63eda080", "c249400000000000000001", "c3493fffffffffffffffff", "c48221193039", "c5822003", "d825420102", "3bffffffffffffffff", "c06161"},
	}[f]
	s := f.syntax()
	var tree func(depth int) *rapid.Generator[[]byte]
	tree = func(depth int) *rapid.Generator[[]byte] {
		leaf := rapid.Map(rapid.SampledFrom(leaves), func(h string) []byte { return encoded("x:" + h) })
		if depth == 0 {
			return leaf
		}
		sub := tree(depth - 1)
		return rapid.OneOf(leaf,
			rapid.Map(rapid.SliceOfN(sub, 0, 30), func(all [][]byte) []byte {
				return append(s.appendArray(nil, len(all)), bytes.Join(all, nil)...)
			}),
			rapid.Map(rapid.SliceOfN(sub, 0, 30), func(all [][]byte) []byte {
				return append(s.appendMap(nil, len(all)/2), bytes.Join(all[:len(all)/2*2], nil)...)
			}))
	}
	return tree(3)
}

// Every value of a binary serialization converts to a well-formed value in the others. Its JSON form survives a round trip.
func TestEveryValueHasAForm(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from := rapid.SampledFrom([]Format{MessagePack, CBOR}).Draw(t, "from")
		raw := append(from.syntax().appendArray(nil, 1), anyBinaryValue(from).Draw(t, "value")...)
		for _, to := range Formats {
			if to == from {
				continue
			}
			got, err := transcode(to, from, raw)
			if err != nil {
				t.Fatalf("converting %x to %s: %v", raw, to, err)
			}
			if end, why := to.syntax().skip(got, 0, MaxDepth); why != "" || end != len(got) {
				t.Fatalf("%x becomes %q, which is malformed in %s: %s", raw, got, to, why)
			}
			if to == JSON && !json.Valid(got) || to == CBOR && wellFormed.Wellformed(got) != nil {
				t.Fatalf("%x becomes %q, which the %s library rejects", raw, got, to)
			}
			there, err := transcode(from, to, got)
			if err != nil {
				t.Fatal(err)
			}
			if again, err := transcode(to, from, there); err != nil || !bytes.Equal(again, got) && to == JSON {
				t.Fatalf("%x becomes %q in %s, but %q, %v after a round trip", raw, got, to, again, err)
			}
		}
	})
}

// Maps nested as keys of maps convert to JSON without growing exponentially with their depth.
func TestKeysInKeysStaySmall(t *testing.T) {
	for f, open := range map[Format]string{MessagePack: "\x81", CBOR: "\xa1"} {
		raw := []byte(strings.Repeat(open, MaxDepth-1) + "\x01" + strings.Repeat("\x02", MaxDepth-1))
		got, err := transcode(JSON, f, raw)
		if err != nil || len(got) > 4*len(raw) {
			t.Errorf("%s: %d bytes became %d, %v, want at most four times the size", f, len(raw), len(got), err)
		}
	}
}

// Repeated keys are dropped in both small and large maps, which use different algorithms to find them.
func TestRepeatedKeys(t *testing.T) {
	for _, n := range []int{2, maxPairwiseEntries, maxPairwiseEntries + 1, 1000} {
		in := MustDict(MessagePack, map[string]any{"a": 1}).Raw[1:]
		raw := append(msgpackSyntax{}.appendMap(nil, n), bytes.Repeat(in, n)...)
		for _, to := range []Format{JSON, CBOR} {
			got, err := transcode(to, MessagePack, raw)
			if want := MustDict(to, map[string]any{"a": 1}).Raw; err != nil || !bytes.Equal(got, want) {
				t.Errorf("a key repeated %d times, converted to %s: %q, %v, want %q", n, to, got, err, want)
			}
		}
	}
}

// Value.Any also decodes CBOR that only other clients write, such as tags and keys that are not strings.
func TestGoValuesOfForeignValues(t *testing.T) {
	v, err := Value{Format: CBOR, Raw: encoded("x:a6 01c11a6553f100 8101c48221193039 6161f7 6162f97e00 41ff4101 6163d9ffff01")}.Any()
	if err != nil {
		t.Fatal(err)
	}
	m := v.(map[string]any)
	if f, _ := m["b"].(float64); !math.IsNaN(f) {
		t.Errorf("NaN is decoded as %v", m["b"])
	}
	delete(m, "b")
	want := map[string]any{"1": "2023-11-14T22:13:20Z", "[1]": 123.45, "a": nil, "\x00/w==": []byte{1}, "c": int64(1)}
	if !reflect.DeepEqual(m, want) {
		t.Errorf("Any() = %#v, want %#v", m, want)
	}
}
