package govalue_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// boxed has the JSON methods, with a value receiver for encoding.
type boxed struct{ N int16 }

func (b boxed) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, "[ %d ]", b.N), nil }
func (b *boxed) UnmarshalJSON(text []byte) error {
	var list [1]int16
	err := json.Unmarshal(text, &list)
	b.N = list[0]
	return err
}

// addressed encodes itself only where it is addressable.
type addressed struct{ N int8 }

func (a *addressed) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, `{"n":%d,"own":1}`, a.N), nil
}

// level has the text methods, and so can be the key of a map.
type level int8

func (l level) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "L%d", l), nil }
func (l *level) UnmarshalText(text []byte) error {
	_, err := fmt.Sscanf(string(text), "L%d", (*int8)(l))
	return err
}

type (
	label string
	Base  struct {
		A      int
		Shared string
	}
	Other struct {
		B      *bool `json:"b,omitempty"`
		Shared string
	}
	// derived has a promoted, a shadowed and an ambiguous field.
	derived struct {
		Base
		*Other
		A      label
		hidden int //nolint:unused // no encoding may show it
	}
)

var (
	leafTypes = typesOf(false, 0, int8(0), int64(0), uint16(0), uint64(0), float32(0), 0.0, "", label(""), level(0), boxed{}, addressed{},
		derived{}, tree{}, time.Time{}, time.Second, json.Number(""), json.RawMessage{}, [2]byte{})
	keyTypes   = typesOf("", label(""), 0, uint8(0), level(0))
	fieldNames = []string{"", "", "a", "A", "b", "a_b", "ab", "é", "-", "<x>"}
	tagOptions = []string{"", "", "", ",omitempty", ",omitzero", ",string", ",omitempty,string"}
	texts      = []string{"", "a", "12", "true", "<é>&\u2028😀", "\"\\\n\t\x01", strings.Repeat("long ", 20)}
	// Binary data and numbers from 2^53 on in floats or interfaces differ from encoding/json on purpose, and have their own tests.
	floats   = []float64{0, 1, -2.5, 20.57, 1e-7, 123456789.125, 1 << 40, 1e-30}
	integers = []int64{0, 1, -1, 100, 1 << 31, 1<<53 + 1, math.MaxInt64, math.MinInt64}
	dynamics = []any{
		nil, true, 7, 2.5, "x", label("y"), level(1), []any{1, "a"}, dict{"k": nil}, boxed{1}, &addressed{2}, addressed{3}, Base{A: 1}, new(4), new(new("z")),
		(*int)(nil), (*boxed)(nil), (*Base)(nil), new((*int)(nil)), dict(nil), []int(nil), struct{ P *int }{}, struct{ P *int }{new(5)}, [1]*int{}, new(any(6)),
	}
)

func typesOf(values ...any) (types []reflect.Type) {
	for _, v := range values {
		types = append(types, reflect.TypeOf(v))
	}
	return types
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

func randomStruct(r *rand.Rand, depth int) reflect.Type {
	fields := make([]reflect.StructField, r.IntN(6))
	for i := range fields {
		tag := fmt.Sprintf("json:%q", pick(r, fieldNames)+pick(r, tagOptions))
		fields[i] = reflect.StructField{Name: string(rune('A' + i)), Type: randomType(r, depth-1), Tag: reflect.StructTag(tag)}
	}
	return reflect.StructOf(fields)
}

func randomType(r *rand.Rand, depth int) reflect.Type {
	if depth <= 0 {
		return pick(r, leafTypes)
	}
	switch r.IntN(10) {
	case 0:
		return reflect.PointerTo(randomType(r, depth-1))
	case 1:
		return reflect.SliceOf(randomType(r, depth-1))
	case 2:
		return reflect.ArrayOf(r.IntN(3), randomType(r, depth-1))
	case 3:
		return reflect.MapOf(pick(r, keyTypes), randomType(r, depth-1))
	case 4:
		return randomStruct(r, depth)
	case 5:
		return reflect.TypeFor[any]()
	}
	return pick(r, leafTypes)
}

// fill gives v a random value.
func fill(r *rand.Rand, v reflect.Value) {
	if !v.CanSet() || r.IntN(5) == 0 {
		return
	}
	switch target := v.Addr().Interface().(type) {
	case *time.Time:
		*target = time.Unix(r.Int64N(1<<32), r.Int64N(1e9)).UTC()
	case *json.Number:
		*target = pick(r, []json.Number{"0", "-12", "2.5"})
	case *json.RawMessage:
		*target = []byte(pick(r, []string{`1`, `{"a":[true]}`, `"x"`}))
	case *any:
		*target = pick(r, dynamics)
	default:
		fillByKind(r, v)
	}
}

func fillByKind(r *rand.Rand, v reflect.Value) {
	switch kind := v.Kind(); {
	case v.CanInt():
		v.SetInt(pick(r, integers))
	case v.CanUint():
		v.SetUint(uint64(pick(r, integers)))
	case v.CanFloat():
		v.SetFloat(pick(r, floats))
	case kind == reflect.Bool:
		v.SetBool(true)
	case kind == reflect.String:
		v.SetString(pick(r, texts))
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(r, v.Elem())
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			fill(r, field)
		}
	case kind == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for range r.IntN(3) {
			v.SetMapIndex(randomValue(r, v.Type().Key()).Elem(), randomValue(r, v.Type().Elem()).Elem())
		}
	default:
		if kind == reflect.Slice {
			n := r.IntN(3)
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for _, element := range v.Seq2() {
			fill(r, element)
		}
	}
}

// randomValue returns a pointer to a random value of type t.
func randomValue(r *rand.Rand, t reflect.Type) reflect.Value {
	pointer := reflect.New(t)
	fill(r, pointer.Elem())
	return pointer
}

// standardJSON returns the text of encoding/json for v, without its escapes for HTML.
func standardJSON(t *testing.T, v any) []byte {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	check(t, encoder.Encode(v))
	return bytes.TrimSpace(text.Bytes())
}

func TestRandomStructsFollowEncodingJSON(t *testing.T) {
	const seeds = 2000
	compared := 0
	for seed := range uint64(seeds) {
		r := rand.New(rand.NewPCG(seed, 0))
		typ := randomStruct(r, 4)
		pointer := randomValue(r, typ)
		sent := pick(r, []reflect.Value{pointer, pointer.Elem()}).Interface()
		text := standardJSON(t, sent)
		got := encode(t, wamp.JSON, sent).Raw
		// The two escape U+2028 differently, once in a string and twice with the option "string".
		unescape := strings.NewReplacer(`\\u2028`, "\u2028", `\u2028`, "\u2028").Replace
		if unescape(string(got)) != unescape(string(text)) {
			t.Fatalf("seed %d: %T is encoded as\n%s, want\n%s", seed, sent, got, text)
		}
		for _, format := range wamp.Formats {
			// Equal seeds give both decoders the same earlier content, into which they merge.
			decoded := reflect.New(typ).Interface()
			want := reflect.New(typ).Interface()
			if seed%2 == 0 && !strings.Contains(typ.String(), "interface") { // the values of dynamics are shared
				decoded = randomValue(rand.New(rand.NewPCG(seed, 1)), typ).Interface()
				want = randomValue(rand.New(rand.NewPCG(seed, 1)), typ).Interface()
			}
			if json.Unmarshal(text, want) != nil { // it cannot read its own text for a number with MarshalText and the option "string"
				continue
			}
			compared++
			err := govalue.Decode(encode(t, format, sent), decoded)
			if err != nil || !reflect.DeepEqual(decoded, want) {
				t.Fatalf("seed %d, %v: %s is decoded into %T as\n%+v, %v; want\n%+v", seed, format, text, want, decoded, err, want)
			}
		}
	}
	if compared < seeds*len(wamp.Formats)*9/10 {
		t.Errorf("only %d values were compared after decoding", compared)
	}
}
