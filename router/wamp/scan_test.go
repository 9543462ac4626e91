package wamp

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"
)

// scanners pairs each function of package scan with the complete parser.
var scanners = map[Format]struct {
	quick    func([]byte, int) int
	complete func([]byte, int, int) (int, string)
}{
	JSON:        {scan.JSON, jsonSyntax{}.parse},
	MessagePack: {scan.MessagePack, mpSkip},
	CBOR:        {scan.CBOR, cborSkip},
}

// records returns a list of n records whose values differ in length.
func records(n int) []byte {
	r := rand.New(rand.NewPCG(1, 2))
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf(`{"id":%d,"name":"pump %d","ok":%t,"temp":%.2f,"tags":["hall","east"],"at":%d}`,
			r.IntN(100_000), r.IntN(20), r.IntN(8) > 0, 40*r.Float64(), 1766637600+i)
	}
	return []byte("[" + strings.Join(list, ",") + "]")
}

func scanSamples(t testing.TB, f Format) (samples [][]byte) {
	for _, text := range []string{
		string(records(2)), `[]`, `{}`, `{"a":1,"b":{"a":2,"a":[3]},"\u0061":0.1234567890123,"\u0000":123456789012345}`, `[[],{},[{}],{"":[]}]`,
		"{ \"a\" : [ 1 , -0.5e+10 , 0 , -0 , 1E5, 300, 70000, -5000000000 ] ,\n\t\"b\\n\":\r{ } , \"ü\": [ ] }",
		`["\u00e4\"\\\/\b","größer 日本語 😀",null,false,true,"\u0000AAEC","` + strings.Repeat("long text ", 8) + `"]`,
		`[{"k":1,"eight ch":2,"fifteen letters":3,"k":4,"sixteen letters.":5},{"ü":1,"ü":2},{"eight ch1":0,"eight ch1":0},` +
			`[0,1,2,3,4,5,6,7,8,9,0,1,2,3,4],{"z":1,"z":2}]`,
		strings.Repeat("[", scan.MaxDepth) + strings.Repeat("]", scan.MaxDepth),
	} {
		p, err := Payload{Format: JSON, Args: []byte(text)}.In(f)
		if err != nil {
			t.Fatal(err)
		}
		samples = append(samples, p.Args)
	}
	return samples
}

func compareScanners(t *testing.T, f Format, b []byte) {
	if f == JSON && (len(b) == 0 || b[0] != '[' && b[0] != '{') {
		return
	}
	b = slices.Clip(b)
	got := scanners[f].quick(b, 0)
	want, why := scanners[f].complete(b, 0, scan.MaxDepth)
	if why != "" {
		want = scan.Unsure
	}
	if f == JSON && got == want {
		got = scan.PortableJSON(b, 0)
	}
	if got != want && (got != scan.Unsure || f == JSON) {
		t.Fatalf("%v %q: scan returns %d, the parser %d %s", f, b, got, want, why)
	}
	if f == JSON && got != scan.Unsure {
		to := MessagePack + Format(len(b)%2)
		general := newConverter(to, JSON, b[:got])
		_, _ = general.value(0, MaxDepth)
		if quick, err := transcode(to, JSON, b[:got]); !bytes.Equal(quick, general.dst) {
			t.Fatalf("%q in %v is %x, %v, want %x", b, to, quick, err, general.dst)
		}
	}
}

func TestScanAgreesWithTheParser(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, f := range Formats {
		for _, sample := range scanSamples(t, f) {
			if got := scanners[f].quick(sample, 0); got != len(sample) {
				t.Errorf("%v %q: scan returns %d, want %d", f, sample, got, len(sample))
			}
			for i := range sample {
				compareScanners(t, f, sample[:i])
				compareScanners(t, f, slices.Delete(bytes.Clone(sample), i, i+1))
				replaced, inserted := bytes.Clone(sample), slices.Insert(bytes.Clone(sample), i, 0)
				for c := range 256 {
					replaced[i], inserted[i] = byte(c), byte(c)
					compareScanners(t, f, replaced)
					compareScanners(t, f, inserted)
				}
			}
		}
	}
}

// Vector instructions read 64 bytes at a time, so every token and fault is tried at every offset of a block.
func TestScanAcrossBlocks(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	r := rand.New(rand.NewPCG(3, 4))
	samples := append(scanSamples(t, JSON), []byte(`{"`+strings.Repeat("k", 200)+`"`+strings.Repeat(" ", 140)+`:1`+strings.Repeat("0", 140)+`.5e1}`),
		[]byte(`[10.25,0.5,-1.5,1.5e3,"\\\\\"",{"a":{"b":[1,"c"]},"d":null}]`))
	const alphabet = `[]{},:"\ 019.-+eEtu` + "\n\x00\x80"
	for range 100_000 {
		b := bytes.Clone(samples[r.IntN(len(samples))])
		for range r.IntN(3) {
			i := r.IntN(len(b))
			b = slices.Replace(b, i, i+r.IntN(2), []byte{alphabet[r.IntN(len(alphabet))]}[:r.IntN(2)]...)
		}
		before, after := bytes.Repeat([]byte(" "), r.IntN(64)+448*r.IntN(2)), samples[0][r.IntN(len(samples[0])):]
		compareScanners(t, JSON, slices.Concat([]byte("["), before, b, []byte("]"), after))
	}
}

// The middle of a long string is skipped by a loop of its own, which must stop at each byte that ends or breaks the string.
func TestScanOfLongStrings(t *testing.T) {
	t.Parallel()
	const size = 900
	text := strings.Repeat("long text ", size/10)
	for _, part := range []string{``, `"`, `":"`, `","`, `\"`, `\\`, `\x`, `\u00e4`, "\x00", "\x1f", "\x7f", "\x80", "温"} {
		for i := 480; i < size; i++ {
			changed := text[:i] + part + text[i:]
			compareScanners(t, JSON, []byte(`["`+changed+`"]`))
			compareScanners(t, JSON, []byte(`{"`+changed+`":1}`))
			compareScanners(t, JSON, []byte(`["`+text[:i]+part))
		}
	}
}

func FuzzScan(f *testing.F) {
	for _, format := range Formats {
		for _, sample := range scanSamples(f, format) {
			f.Add(sample)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, format := range Formats {
			compareScanners(t, format, b)
		}
	})
}

// BenchmarkScan measures the validation of 45 records, by package scan and by the complete parser.
func BenchmarkScan(b *testing.B) {
	for _, f := range Formats {
		p, err := Payload{Format: JSON, Args: records(45)}.In(f)
		if err != nil {
			b.Fatal(err)
		}
		run := func(name string, skip func([]byte, int, int) (int, string)) {
			b.Run(f.String()+"/"+name, func(b *testing.B) {
				b.SetBytes(int64(len(p.Args)))
				for b.Loop() {
					if _, why := skip(p.Args, 0, MaxDepth); why != "" {
						b.Fatalf("the records are rejected: %s", why)
					}
				}
			})
		}
		run("scan", f.syntax().skip)
		if f == JSON {
			run("portable", func(b []byte, i, _ int) (int, string) { return scan.PortableJSON(b, i), "" })
		}
		run("parser", scanners[f].complete)
	}
}
