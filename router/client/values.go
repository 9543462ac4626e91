package client

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var errTooDeep = errors.New("value is cyclic or nested too deeply")

// isEncodable reports whether package wamp can encode v without conversion. depth is the number of containers around v.
func isEncodable(v any, depth int) bool {
	if depth > wamp.MaxDepth {
		return false
	}
	switch v := v.(type) {
	case nil, bool, string, int, int8, int16, int32, int64, uint, uint8, uint16, uint32, uint64, float32, float64, []byte,
		[]string, []int, []int64, []float64, wamp.Value:
		return true
	case []any:
		for _, e := range v {
			if !isEncodable(e, depth+1) {
				return false
			}
		}
		return true
	case map[string]any:
		for _, e := range v {
			if !isEncodable(e, depth+1) {
				return false
			}
		}
		return true
	}
	return false
}

// toEncodable converts v to a value that package wamp can encode. Slices and maps are converted element by element, so that
// a []byte stays binary whatever the other elements are. Everything else goes through encoding/json.
func toEncodable(v any, depth int) (_ any, err error) {
	if depth > wamp.MaxDepth {
		return nil, errTooDeep
	}
	if isEncodable(v, depth) {
		return v, nil
	}
	switch r := reflect.ValueOf(v); {
	case !isContainer(r.Type()) || !isContainer(r.Type().Elem()) && r.Type().Elem().Kind() != reflect.Interface || r.IsNil():
		text, err := json.Marshal(v)
		if err != nil {
			return nil, fmt.Errorf("a value of type %T: %w", v, err)
		}
		if !utf8.Valid(text) { // encoding/json does not check the UTF-8 that a MarshalJSON method returns
			return nil, fmt.Errorf("a value of type %T: %w: its JSON is not valid UTF-8", v, wamp.ErrUnrepresentable)
		}
		return wamp.Value{Format: wamp.JSON, Raw: text}, nil
	case r.Kind() == reflect.Slice:
		list := make([]any, r.Len())
		for i := range list {
			if list[i], err = toEncodable(r.Index(i).Interface(), depth+1); err != nil {
				return nil, err
			}
		}
		return list, nil
	default:
		dict := make(map[string]any, r.Len())
		for key, e := range r.Seq2() {
			if dict[key.String()], err = toEncodable(e.Interface(), depth+1); err != nil {
				return nil, err
			}
		}
		return dict, nil
	}
}

// isContainer reports whether t is a slice, or a map with string keys, that has no encoding of its own.
func isContainer(t reflect.Type) bool {
	if t.Kind() != reflect.Slice && (t.Kind() != reflect.Map || t.Key().Kind() != reflect.String) {
		return false
	}
	p := reflect.PointerTo(t)
	return !p.Implements(reflect.TypeFor[json.Marshaler]()) && !p.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// checkNull returns an error if into points to a number, string or bool. encoding/json would ignore a
// null there, and the application would go on with a zero that was never sent.
func checkNull(into any) error {
	t := reflect.TypeOf(into)
	if _, custom := into.(json.Unmarshaler); custom || t == nil || t.Kind() != reflect.Pointer {
		return nil
	}
	if k := t.Elem().Kind(); k == reflect.String || k >= reflect.Bool && k <= reflect.Float64 {
		return fmt.Errorf("cannot decode null into %s", t.Elem())
	}
	return nil
}
