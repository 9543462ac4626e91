package wamp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"strings"
	"testing"
)

// The test measures allocations, so it is not parallel.
func TestConversionTakesLittleMoreThanItsLimit(t *testing.T) {
	const n, limit = 2 << 20, 3 << 20
	large := func(head byte, count int, fill byte) []byte {
		return append(binary.BigEndian.AppendUint32([]byte{0x91, head}, uint32(count)), bytes.Repeat([]byte{fill}, n)...)
	}
	for name, c := range map[string]struct {
		args []byte
		want string // the expected JSON; empty if the result exceeds the limit
	}{
		"booleans":           {args: large(0xdd, n, 0xc2)},
		"control characters": {args: large(0xdb, n, 1)},
		"a repeated key":     {args: large(0xdf, n/2, 1), want: `[{"1":1}]`},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got, err := Payload{Format: MessagePack, Args: c.args}.InWithin(JSON, limit)
		runtime.ReadMemStats(&after)
		if string(got.Args) != c.want || errors.Is(err, ErrTooLarge) != (c.want == "") {
			t.Errorf("%s: got %.40q, %v, want %q (ErrTooLarge if empty)", name, got.Args, err, c.want)
		}
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 4*limit {
			t.Errorf("%s: %d bytes were allocated, want at most %d", name, allocated, 4*limit)
		}
	}
}

func TestEncodedValuesStopAtTheLimitOfAPayload(t *testing.T) {
	t.Parallel()
	booleans := Value{Format: MessagePack, Raw: append([]byte{0xdc, 0, 100}, bytes.Repeat([]byte{0xc2}, 100)...)}
	args := []any{map[string]any{"args": booleans}, map[string]any{"args": booleans}}
	for _, f := range []Format{JSON, MessagePack} {
		size := len(MustPayload(f, args, nil).Args)
		if p, err := NewPayloadWithin(f, args, nil, size); err != nil || len(p.Args) != size {
			t.Errorf("%v within its size of %d: %d bytes, %v, want the whole payload", f, size, len(p.Args), err)
		}
		if _, err := NewPayloadWithin(f, args, nil, size*3/4); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%v beyond the limit: %v, want ErrTooLarge", f, err)
		}
	}
}

func TestRepeatedKeysOfALargeMap(t *testing.T) {
	t.Parallel()
	const keys, rounds = 3000, 5
	raw := binary.BigEndian.AppendUint32([]byte{0xdf}, keys*rounds)
	for i := range keys * rounds {
		raw = append(binary.BigEndian.AppendUint16(append(raw, 0xcd), uint16(i%keys)), byte(i/keys))
	}
	for _, f := range []Format{JSON, CBOR} {
		d, err := Dict{Format: MessagePack, Raw: raw}.In(f)
		entries := 0
		for key := range d.All() {
			entries++
			if entries%500 != 0 {
				continue
			}
			if value, _ := d.Uint(key); value != rounds-1 {
				t.Errorf("%v: %s has the value %d, want the last one", f, key, value)
			}
		}
		if err != nil || entries != keys {
			t.Errorf("%v: %d entries, %v, want %d entries", f, entries, err, keys)
		}
	}
}

func TestJSONBeyondTheLimitIsRefused(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a", 2*longText)
	for _, args := range []string{`["` + long + `",1]`, `["` + long + `\n"]`, `["` + long + `",-1]`} {
		for _, f := range []Format{MessagePack, CBOR} {
			got, err := Payload{Format: JSON, Args: []byte(args)}.InWithin(f, longText)
			if !errors.Is(err, ErrTooLarge) {
				t.Fatalf("%s in %v: got %.40q, %v, want ErrTooLarge", args[len(long):], f, got.Args, err)
			}
		}
	}
}
