package wamp

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
)

// decodeValue decodes one value, nested at most MaxDepth deep, into the Go types that Payload.Decode lists.
func decodeValue(f Format, raw []byte) (any, error) { return decodeAtMost(f, raw, math.MaxInt) }

// decodeAtMost is like decodeValue, but fails if the value's lists and maps together have more than the given number of
// elements.
func decodeAtMost(f Format, raw []byte, elements int) (any, error) {
	return readGoValue(f, raw, elements, false)
}

// AnyExact is [Value.Any], except that an integer beyond 64 bits is a json.Number instead of a rounded float64.
func (v Value) AnyExact() (any, error) { return readGoValue(v.Format, v.Raw, math.MaxInt, true) }

// readGoValue decodes raw into a Go value. It fails if the lists and maps together exceed the given number of elements. If
// exact is true, an integer beyond 64 bits becomes a json.Number instead of a float64.
func readGoValue(f Format, raw []byte, elements int, exact bool) (any, error) {
	s := f.syntax()
	if s == nil {
		return nil, fmt.Errorf("no serialization %d", f)
	}
	r := goReader{syntax: s, format: f, b: raw, left: elements, exact: exact}
	v, next, why := r.value(jsonStart(f, raw), MaxDepth)
	if r.left < 0 {
		return nil, fmt.Errorf("it has more than %d values", elements)
	}
	if why == "" && s.end(raw, next) != len(raw) {
		why = whyTrailingData
	}
	if why != "" {
		return nil, fmt.Errorf("at byte %d: %s", next, why)
	}
	return v, nil
}

// goReader decodes encoded values into Go values, which do not alias the input.
type goReader struct {
	syntax
	format Format
	b      []byte
	it     item
	left   int  // elements that may still be read
	exact  bool // integers beyond 64 bits become json.Number
}

func (r *goReader) value(i, depth int) (v any, next int, why string) {
	k := r.kindAt(r.b, i)
	if k != kindArray && k != kindMap {
		if next, why = r.scalar(r.b, i, &r.it); why == "" && r.it.kind == itemUnknownTag {
			if depth <= 0 {
				return nil, i, whyDeep
			}
			return r.value(next, depth-1)
		}
		if r.exact && why == "" && r.it.kind == itemBig && r.it.big.BitLen() <= maxBits {
			return json.Number(r.it.digits()), next, ""
		}
		return r.it.goValue(), next, why
	}
	if depth <= 0 {
		return nil, i, whyDeep
	}
	i, state, why := r.enter(r.b, i, k)
	list := []any{}
	var dict map[string]any
	if k == kindMap {
		dict = map[string]any{}
	}
	for why == "" {
		var more bool
		if i, state, more, why = r.step(r.b, i, state); !more || why != "" {
			break
		}
		if r.left--; r.left < 0 {
			return nil, i, "too many values"
		}
		var key string
		if k == kindMap {
			if key, i, why = r.key(i, depth); why != "" {
				break
			}
		}
		var e any
		if e, i, why = r.value(i, depth-1); k == kindMap {
			dict[key] = e
		} else {
			list = append(list, e)
		}
	}
	if k == kindMap {
		return dict, i, why
	}
	return list, i, why
}

// key reads a map key, converts it to a string if it has another type, and advances to the key's value.
func (r *goReader) key(i, depth int) (key string, next int, why string) {
	if r.kindAt(r.b, i) == kindString {
		if key, next, why = r.str(r.b, i); why == "" {
			next, why = r.toValue(r.b, next)
			return strings.Clone(key), next, why
		}
	}
	c := converter{in: r.syntax, out: JSON.syntax(), from: r.format, to: JSON, b: r.b, limit: math.MaxInt}
	if next, why = c.key(i, depth); why != "" {
		return "", next, why
	}
	if key, _, why = c.out.str(c.dst, 0); why == "" {
		next, why = r.toValue(r.b, next)
	}
	return key, next, why
}

func (it *item) goValue() any {
	switch it.kind {
	case itemBool:
		return it.n != 0
	case itemInt:
		return int64(it.n)
	case itemUint:
		return it.n
	case itemFloat:
		return it.f
	case itemText:
		return strings.Clone(it.s)
	case itemBytes:
		return []byte(it.s)
	case itemDate:
		return strings.Clone(it.rfc3339())
	case itemBig, itemDecimal:
		f, _ := it.double()
		return f
	}
	return nil
}

// encodeValue encodes a Go value in the serialization f.
func encodeValue(f Format, v any) ([]byte, error) { return encodeWithin(f, v, 0) }

// encodeWithin is like encodeValue, but returns ErrTooLarge if an embedded Value would make the result exceed limit bytes. 0
// is no limit.
func encodeWithin(f Format, v any, limit int) ([]byte, error) {
	s := f.syntax()
	if s == nil {
		return nil, fmt.Errorf("no serialization %d", f)
	}
	w := goWriter{syntax: s, format: f, json: f == JSON, limit: limit}
	if err := w.value(v, 0); err != nil {
		return nil, err
	}
	return w.dst, nil
}

type goWriter struct {
	syntax
	format Format
	json   bool
	dst    []byte
	it     item
	// limit is the size of dst beyond which no encoded Value is added. 0 is no limit.
	limit int
}

func (w *goWriter) value(v any, depth int) error {
	switch v := v.(type) {
	case nil:
		w.it.null()
	case bool:
		w.it.bool(v)
	case int64:
		w.it.int(v)
	case uint64:
		w.it.uint(v)
	case float64:
		w.it.float(v)
	case string:
		w.it.text(strings.ToValidUTF8(v, "\uFFFD"))
	case []byte:
		w.it.bytes(unsafeString(v))
	case []any:
		return w.list(v, depth)
	case map[string]any:
		return w.dict(v, depth)
	case Value:
		return w.encoded(v)
	default:
		return w.reflected(reflect.ValueOf(v), depth)
	}
	w.dst = w.appendItem(w.dst, &w.it)
	return nil
}

// encoded appends an already encoded value, and transcodes it if necessary.
func (w *goWriter) encoded(v Value) (err error) {
	room := cmp.Or(w.limit, math.MaxInt) - len(w.dst)
	raw := v.Raw
	if v.Format != w.format {
		raw, err = transcodeWithin(w.format, v.Format, raw, room)
		if err != nil {
			return err
		}
	}
	if len(raw) > room {
		return ErrTooLarge
	}
	w.dst = append(w.dst, raw...)
	return nil
}

func (w *goWriter) list(list []any, depth int) error {
	if depth >= MaxDepth {
		return errors.New(whyDeep)
	}
	w.dst = w.appendArray(w.dst, len(list))
	for i, e := range list {
		if i > 0 {
			w.dst = appendComma(w.dst, w.json)
		}
		if err := w.value(e, depth+1); err != nil {
			return err
		}
	}
	if w.json {
		w.dst = append(w.dst, ']')
	}
	return nil
}

func (w *goWriter) dict(m map[string]any, depth int) error {
	if depth >= MaxDepth {
		return errors.New(whyDeep)
	}
	w.dst = w.appendMap(w.dst, len(m))
	for i, key := range slices.Sorted(maps.Keys(m)) {
		if i > 0 {
			w.dst = appendComma(w.dst, w.json)
		}
		w.dst = w.appendString(w.dst, strings.ToValidUTF8(key, "\uFFFD"))
		if w.json {
			w.dst = append(w.dst, ':')
		}
		if err := w.value(m[key], depth+1); err != nil {
			return err
		}
	}
	if w.json {
		w.dst = append(w.dst, '}')
	}
	return nil
}

// reflected encodes a value of a less common Go type, such as a named type or int32, by converting it to a type that w.value
// handles.
func (w *goWriter) reflected(r reflect.Value, depth int) error {
	if depth > MaxDepth {
		return errors.New(whyDeep)
	}
	switch r.Kind() {
	case reflect.Bool:
		return w.value(r.Bool(), depth)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return w.value(r.Int(), depth)
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return w.value(r.Uint(), depth)
	case reflect.Float32, reflect.Float64:
		return w.value(r.Float(), depth)
	case reflect.String:
		return w.value(r.String(), depth)
	case reflect.Pointer, reflect.Interface:
		if r.IsNil() {
			return w.value(nil, depth)
		}
		return w.value(r.Elem().Interface(), depth+1)
	case reflect.Slice, reflect.Array:
		if r.Kind() == reflect.Slice && r.Type().Elem().Kind() == reflect.Uint8 {
			return w.value(r.Bytes(), depth)
		}
		list := make([]any, r.Len())
		for i := range list {
			list[i] = r.Index(i).Interface()
		}
		return w.list(list, depth)
	case reflect.Map:
		if r.Type().Key().Kind() == reflect.String {
			m := make(map[string]any, r.Len())
			for _, k := range r.MapKeys() {
				m[k.String()] = r.MapIndex(k).Interface()
			}
			return w.dict(m, depth)
		}
	}
	return fmt.Errorf("unsupported type %s", r.Type())
}
