package govalue_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

type dict = map[string]any

func check(t testing.TB, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}

// encode returns v as a client sends it.
func encode(t testing.TB, format wamp.Format, v any) wamp.Value {
	v, err := govalue.Encodable(v)
	check(t, err)
	return encodeUnchecked(t, format, v)
}

func encodeUnchecked(t testing.TB, format wamp.Format, v any) wamp.Value {
	list, err := wamp.AppendList(nil, format, []any{v})
	check(t, err)
	if format == wamp.JSON {
		return wamp.Value{Format: format, Raw: list[1 : len(list)-1]}
	}
	return wamp.Value{Format: format, Raw: list[1:]}
}

type file struct {
	Data []byte `json:"data"`
}

// checkedFile decodes itself with encoding/json.
type checkedFile file

func (f *checkedFile) UnmarshalJSON(text []byte) error { return json.Unmarshal(text, (*file)(f)) }

func TestBytesAreBinaryAtAnyDepth(t *testing.T) {
	pdf := []byte("%PDF\xff\xff")
	type attachment struct {
		file
		Key    ed25519.PublicKey
		Parts  map[int][][]byte
		Any    any
		Absent []byte
		Empty  []byte
		IP     net.IP
	}
	sent := attachment{file: file{pdf}, Key: pdf, Parts: map[int][][]byte{1: {pdf}}, Any: pdf, Empty: []byte{}, IP: net.IPv4(10, 0, 0, 1)}
	want := dict{"data": pdf, "Key": pdf, "Parts": dict{"1": []any{pdf}}, "Any": pdf, "Absent": nil, "Empty": []byte{}, "IP": "10.0.0.1"}
	for _, format := range wamp.Formats {
		encoded := encode(t, format, sent)
		var generic dict
		var typed attachment
		var own checkedFile
		var raw struct{ Data json.RawMessage }
		for _, into := range []any{&generic, &typed, &own, &raw} {
			check(t, govalue.Decode(encoded, into))
		}
		forwarded, err := encode(t, format, raw).Any()
		check(t, err)
		if !reflect.DeepEqual(generic, want) || !reflect.DeepEqual(typed, sent) {
			t.Errorf("%v: decoded %#v and %#v, want %#v and %#v", format, generic, typed, want, sent)
		}
		if !bytes.Equal(own.Data, pdf) || !reflect.DeepEqual(forwarded, dict{"Data": pdf}) {
			t.Errorf("%v: UnmarshalJSON got %q, and a RawMessage sent on %q, want %q", format, own.Data, forwarded, pdf)
		}
	}
}

// Each of these types gets other options of the library, so each stands alone in its value.
func TestBinaryDataInEachKindOfField(t *testing.T) {
	data := []byte{0, 0xff}
	type stringer struct{ Data fmt.Stringer }
	for _, format := range wamp.Formats {
		for _, sent := range []any{
			struct{ Data []byte }{data},
			struct{ Data *[]byte }{&data},
			struct{ Data ed25519.PublicKey }{data},
			struct{ Data any }{data},
			struct{ Data any }{ed25519.PublicKey(data)},
			stringer{net.HardwareAddr(data)},
		} {
			got, err := encode(t, format, sent).Any()
			if err != nil || !reflect.DeepEqual(got, dict{"Data": data}) {
				t.Errorf("%v: %#v was sent as %#v, %v; want binary data", format, sent, got, err)
			}
		}
		encoded := encode(t, format, dict{"Data": data})
		for _, into := range []any{new(struct{ Data string }), new(struct{ Data label }), new(struct{ Data level }), new(map[string]string)} {
			if err := govalue.Decode(encoded, into); err == nil || !strings.Contains(err.Error(), "Data: cannot decode binary data") {
				t.Errorf("%v: binary data into %T: got the error %v, want a refusal with the place", format, into, err)
			}
		}
	}
}

func TestNamedBytesInTheMapOfAStructAreBinary(t *testing.T) {
	type attributes map[string]any
	key := ed25519.PublicKey{0, 0xff}
	want := dict{"Data": dict{"1": []byte(key)}}
	for _, sent := range []any{
		struct{ Data dict }{dict{"1": key}},
		struct{ Data any }{dict{"1": key}},
		struct{ Data attributes }{attributes{"1": key}},
		struct{ Data any }{map[label]any{"1": key}},
		struct{ Data map[int]any }{map[int]any{1: key}},
	} {
		got, err := encode(t, wamp.JSON, sent).Any()
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%#v was sent as %#v, %v; want binary data", sent, got, err)
		}
	}
}

func TestNumberCanBeTheKeyOfAMap(t *testing.T) {
	if got := encode(t, wamp.JSON, map[json.Number]json.Number{"1": "2"}).Raw; string(got) != `{"1":2}` {
		t.Errorf(`got %s, want {"1":2}`, got)
	}
}

func TestFloat32IsRoundedOnce(t *testing.T) {
	type weight float32
	type sample struct {
		Plain float32
		Named []weight
	}
	sent := sample{7.038531e-26, []weight{-7.038531e-26, 0.1}}
	for _, format := range wamp.Formats {
		var got sample
		check(t, govalue.Decode(encode(t, format, sent), &got))
		if !reflect.DeepEqual(got, sent) {
			t.Errorf("%v: got %v, want %v", format, got, sent)
		}
	}
}

func TestLargeFloatStaysAFloatAtEachOffset(t *testing.T) {
	for n := range 40 {
		sent := struct {
			Padding string
			F       any
		}{strings.Repeat("x", n/2) + strings.Repeat("1", n%16), float64(1 << 53)}
		got, err := encode(t, wamp.JSON, sent).Any()
		if err != nil || got.(dict)["F"] != sent.F {
			t.Errorf("%+v was sent as %#v, %v; want a float", sent, got, err)
		}
	}
}

func TestNumbersKeepTheirValue(t *testing.T) {
	sent := dict{"small": 7, "id": int64(1234567890123456789), "top": uint64(math.MaxUint64), "list": []any{int64(-1 << 60), 1.5}}
	want := dict{"small": 7.0, "id": int64(1234567890123456789), "top": uint64(math.MaxUint64), "list": []any{int64(-1 << 60), 1.5}}
	for _, format := range wamp.Formats {
		var generic dict
		var field struct{ Value any }
		check(t, govalue.Decode(encode(t, format, sent), &generic))
		check(t, govalue.Decode(encode(t, format, dict{"value": sent}), &field))
		if !reflect.DeepEqual(generic, want) || !reflect.DeepEqual(field.Value, want) {
			t.Errorf("%v: decoded %#v and %#v, want %#v", format, generic, field.Value, want)
		}
		large, err := encode(t, format, struct{ F float64 }{1234567890123456789}).Any()
		check(t, err)
		if !reflect.DeepEqual(large, dict{"F": 1234567890123456789.0}) {
			t.Errorf("%v: a large float was sent as %#v, want a float", format, large)
		}
	}
}

func TestStructsFollowEncodingJSON(t *testing.T) {
	type inner struct{ Depth int }
	type sample struct {
		inner
		ID       int64       `json:"id,string"`
		Large    float64     `json:"large,string"`
		Omitted  int         `json:"omitted,omitempty"`
		Odd      int         `json:"odd,omitEmpty"` //nolint:staticcheck // encoding/json tolerates a misspelled option
		Hidden   int         `json:"-"`
		Number   json.Number `json:"number"`
		Quoted   json.Number `json:"quoted,string"`
		Wait     time.Duration
		At       time.Time
		Big      *big.Int
		Hash     [2]byte
		Nil      []int
		ByNumber map[int]string
		Raw      json.RawMessage
	}
	sent := sample{
		inner: inner{2}, ID: 1 << 60, Large: 1e18, Number: "12.5", Quoted: "3", Wait: time.Second, At: time.Unix(1, 0).UTC(), Big: big.NewInt(9),
		Hash: [2]byte{1, 2}, ByNumber: map[int]string{2: "b", 1: "a"}, Raw: []byte(`{"a":1}`),
	}
	want, err := json.Marshal(sent)
	check(t, err)
	if got := encode(t, wamp.JSON, sent).Raw; !bytes.Equal(got, want) {
		t.Errorf("encoded %s, want %s", got, want)
	}
	for _, format := range wamp.Formats {
		var got sample
		check(t, govalue.Decode(encode(t, format, sent), &got))
		if !reflect.DeepEqual(got, sent) {
			t.Errorf("%v: decoded %+v, want %+v", format, got, sent)
		}
		var lenient struct {
			Count int
			Data  []byte
			Text  string
		}
		check(t, govalue.Decode(encode(t, format, dict{"COUNT": 3.0, "data": "YWJj", "text": "\x00 1.0", "unknown": 1}), &lenient))
		if lenient.Count != 3 || string(lenient.Data) != "abc" || lenient.Text != "\x00 1.0" {
			t.Errorf("%v: decoded %+v, want 3, abc and the text", format, lenient)
		}
	}
}

func TestValueThatWouldChangeIsRefusedWithItsPlace(t *testing.T) {
	type reading struct {
		Values []float32 `json:"values"`
		Name   string    `json:"name"`
	}
	type node struct{ Next *node }
	cyclic := &node{}
	cyclic.Next = cyclic
	for _, test := range []struct {
		value any
		want  string
	}{
		{math.NaN(), "NaN is not a finite number"},
		{[]float64{1, math.Inf(1)}, "[1]: Infinity is not"},
		{dict{"a": []any{reading{Values: []float32{0, float32(math.Inf(-1))}}}}, "a[0].values[1]: -Infinity is not"},
		{"caf\xe9", "UTF-8"},
		{[]any{reading{Name: "caf\xe9"}}, "[0].name: a string is not valid UTF-8"},
		{dict{"a": dict{"caf\xe9": 1}}, `a["caf\xe9"]: a string`},
		{dict{"a": make(chan int)}, "a: a value of type chan int cannot be sent"},
		{struct{ Err error }{errors.New("no luck")}, "Err: an error would arrive"},
		{cyclic, "cyclic"},
	} {
		if _, err := govalue.Encodable(test.value); err == nil || !strings.Contains(err.Error(), test.want) || len(err.Error()) > 200 {
			t.Errorf("%T: got the error %.300v, want %q", test.value, err, test.want)
		}
	}
}

func TestValueThatDoesNotFitIsRefusedWithItsPlace(t *testing.T) {
	type target struct {
		Name  string
		Count int
		Temp  float64
	}
	for _, format := range wamp.Formats {
		for _, test := range []struct {
			value, into any
			want        string
		}{
			{[]byte("abc"), new(string), "binary data into string"},
			{dict{"name": []byte("abc")}, new(target), "name: cannot decode binary data into string"},
			{dict{"count": 1.5}, new(target), "count"},
			{nil, new(int), "null into int"},
			{dict{"temp": math.NaN()}, new(target), "temp: NaN"},
		} {
			if format == wamp.JSON && strings.Contains(test.want, "NaN") {
				continue // JSON cannot carry it
			}
			err := govalue.Decode(encodeUnchecked(t, format, test.value), test.into)
			if err == nil || !strings.Contains(strings.ToLower(err.Error()), strings.ToLower(test.want)) {
				t.Errorf("%v: %v into %T: got the error %v, want %q", format, test.value, test.into, err, test.want)
			}
		}
	}
}
