package wamp

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"
)

// convertGenerally is transcodeWithin without its fast paths.
func convertGenerally(to, from Format, raw []byte, limit int) ([]byte, error) {
	c := newConverter(to, from, raw)
	// For well-formed JSON, the limit applies only to the final result, after repeated keys are dropped.
	checked := from == JSON && len(raw) > 0 && (raw[0] == '[' || raw[0] == '{') && scan.JSON(raw, 0) == len(raw)
	if !checked {
		c.limit = limit
	}
	next, why := c.value(jsonStart(from, raw), MaxDepth)
	c.limit = limit
	return c.result(next, why)
}

// compareWithGeneral checks that raw gives the general converter's bytes or error in both other serializations.
func compareWithGeneral(t *testing.T, from Format, raw []byte, limit int) {
	t.Helper()
	raw = slices.Clip(raw) // so that reading beyond the end panics
	for _, to := range Formats {
		if to == from {
			continue
		}
		got, gotErr := transcodeWithin(to, from, raw, limit)
		want, wantErr := convertGenerally(to, from, raw, limit)
		if !bytes.Equal(got, want) || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			t.Fatalf("%v to %v within %d bytes: %.2000q\ngives %.2000q, %v\nwant  %.2000q, %v", from, to, limit, raw, got, gotErr, want, wantErr)
		}
	}
}

func TestFastPathsAgreeOnGeneratedValues(t *testing.T) {
	t.Parallel()
	for _, from := range Formats {
		g := newValueGenerator(t, from)
		for range testrun.ByLevel(1000, 10_000, 200_000) {
			raw := g.container(nil, 3)
			if _, err := transcode(from, from, raw); err != nil {
				t.Fatalf("the generated value %q is not valid in %v: %v", raw, from, err)
			}
			for _, input := range [][]byte{raw, g.damage(raw), raw[:g.IntN(len(raw))]} {
				compareWithGeneral(t, from, input, math.MaxInt)
				compareWithGeneral(t, from, input, g.IntN(2*len(raw)))
			}
		}
	}
}

// The fast paths report the same error as the general converter for every limit and truncation. Whether a malformed value counts as
// too large depends on the exact size of the output before the fault.
func TestFastPathsAgreeAtEachLimitAndCut(t *testing.T) {
	t.Parallel()
	const text = `[{"a":1,"bb":[true,-2,2.5],"a":{},"ü":"text"},[[]],"sixteen letters.",0]`
	for _, from := range Formats {
		raw, err := transcode(from, JSON, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		for limit := range len(text) + 2 {
			compareWithGeneral(t, from, raw, limit)
			for i := range raw {
				compareWithGeneral(t, from, raw[:i], limit)
				damaged := bytes.Clone(raw)
				damaged[i] = map[Format]byte{JSON: '?', MessagePack: 0xc1, CBOR: 0xfc}[from] // no valid value begins with this byte
				compareWithGeneral(t, from, damaged, limit)
			}
		}
	}
}

// The fast paths agree with the general converter for every type byte, followed by lengths that are small or that overflow 32 or 64
// bits.
func TestFastPathsAgreeOnEachFirstByte(t *testing.T) {
	t.Parallel()
	for _, from := range []Format{MessagePack, CBOR} {
		s := from.syntax()
		for first := range 256 {
			for _, argument := range []string{"", "\x00\x02", "\x00\x00\x00\x02", "\x40\x00\x00\x00", "\x80\x00\x00\x01", strings.Repeat("\xff", 8)} {
				value := slices.Concat([]byte{byte(first)}, []byte(argument), bytes.Repeat([]byte{1}, 50))
				for _, head := range [][]byte{s.appendArray(nil, 1), s.appendMap(nil, 1)} {
					raw := slices.Concat(head, value)
					compareWithGeneral(t, from, raw, math.MaxInt)
					// Add a text as the last element, so that the value is well-formed and far from the end of the input.
					if end, why := s.skip(raw, 0, MaxDepth); why == "" {
						raw = slices.Concat(s.appendArray(nil, 2), raw[:end], s.appendString(nil, "sixteen letters."))
						compareWithGeneral(t, from, raw, math.MaxInt)
					}
				}
			}
		}
	}
}

func TestFastPathsAgreeAtTheDeepestNesting(t *testing.T) {
	t.Parallel()
	for _, from := range []Format{MessagePack, CBOR} {
		s := from.syntax()
		for _, level := range [][]byte{s.appendArray(nil, 1), s.appendString(s.appendMap(nil, 1), "k")} {
			for _, depth := range []int{MaxDepth, MaxDepth + 1} {
				raw := s.appendString(bytes.Repeat(level, depth), "sixteen letters.")
				compareWithGeneral(t, from, raw, math.MaxInt)
			}
		}
	}
}

// The fast paths agree with the general converter on large values. That includes a map that fits its limit only because its repeated
// keys are dropped early.
func TestFastPathsAgreeOnLargeValues(t *testing.T) {
	t.Parallel()
	for _, from := range []Format{MessagePack, CBOR} {
		s := from.syntax()
		entry := s.appendUint(s.appendString(nil, "k"), 1)
		for _, n := range []int{earlyDedupEntries, 2 * earlyDedupEntries} {
			raw := append(s.appendMap(nil, n), bytes.Repeat(entry, n)...)
			for _, limit := range []int{4 * earlyDedupEntries, 7 * earlyDedupEntries, math.MaxInt} {
				compareWithGeneral(t, from, raw, limit)
			}
		}
	}
	// The strings are long enough for 32-bit length headers, and the records span several multiples of checkpointInterval.
	text := fmt.Sprintf(`[%s,"%s","\u0000%s"]`, records(2000), strings.Repeat(`a line\n`, 10_000), strings.Repeat("AQID", 25_000))
	for _, from := range Formats {
		raw, err := transcode(from, JSON, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		for _, limit := range []int{checkpointInterval + 1, len(text) - 1, len(text)} {
			compareWithGeneral(t, from, raw, limit)
		}
	}
}

func TestFastPathsAgreeOnNumbers(t *testing.T) {
	t.Parallel()
	g := newValueGenerator(t, JSON)
	numbers := []string{
		"0", "-0", "0.0", "-0.0", "0.000001", "0.0000001", "0.0000011", "99999999.9999999", "100000000.0", "99999999.99999999",
		"4611686018427387903", "4611686018427387904", "-4611686018427387903", "461168601842738790.3", "18446744073709551616",
		"9007199254740993.0", "9007199254740995.0", "9007199254740993.01", "4503599627370497.5", // halfway, or nearly halfway, between two doubles
		"0.000000000000000001", "0.0000000000000000001", "1e2", "1.5E-2",
	}
	for range testrun.ByLevel(20_000, 200_000, 5_000_000) {
		numbers = append(numbers, g.jsonNumber())
	}
	for chunk := range slices.Chunk(numbers, 10) {
		text := []byte("[" + strings.Join(chunk, ",") + "]")
		compareWithGeneral(t, JSON, text, math.MaxInt)
		for _, from := range []Format{MessagePack, CBOR} {
			raw, err := transcode(from, JSON, text)
			if err != nil {
				t.Fatal(err)
			}
			compareWithGeneral(t, from, raw, math.MaxInt)
		}
	}
}

// FuzzFastPaths looks for input that a fast path converts differently from the general converter.
func FuzzFastPaths(f *testing.F) {
	for _, format := range Formats {
		g := valueGenerator{rand.New(rand.NewPCG(1, 2)), format}
		for range 20 {
			f.Add(g.container(nil, 2), uint16(g.IntN(200)))
		}
	}
	f.Fuzz(func(t *testing.T, raw []byte, limit uint16) {
		for _, from := range Formats {
			compareWithGeneral(t, from, raw, math.MaxInt)
			compareWithGeneral(t, from, raw, int(limit))
		}
		compareEscaping(t, string(raw))
		compareUnescaping(t, string(raw))
	})
}
