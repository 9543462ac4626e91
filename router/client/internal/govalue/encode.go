package govalue

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	errTooDeep = errors.New("the value is cyclic or nested too deeply")
	errNotUTF8 = errors.New("a string is not valid UTF-8; send it as []byte, or use strings.ToValidUTF8")
)

// notFiniteError is the error for NaN or infinity, which JSON lacks.
type notFiniteError float64

func (e notFiniteError) Error() string {
	name := strings.NewReplacer("+Inf", "Infinity", "-Inf", "-Infinity").Replace(fmt.Sprint(float64(e)))
	return name + " is not a finite number"
}

// IsEncodable reports whether package wamp encodes v faithfully without the help of Encodable.
func IsEncodable(v any) bool { return isEncodable(v, 0) }

// isEncodable implements IsEncodable. depth is the number of containers around v.
func isEncodable(v any, depth int) bool {
	if depth > wamp.MaxDepth {
		return false
	}
	switch v := v.(type) {
	case nil, bool, int, int8, int16, int32, int64, uint, uint8, uint16, uint32, uint64, []byte, []int, []int64, wamp.Value:
		return true
	case string:
		return utf8.ValidString(v)
	case float32:
		return !isNotFinite(float64(v))
	case float64:
		return !isNotFinite(v)
	case []string:
		return !slices.ContainsFunc(v, isNotUTF8)
	case []float64:
		return !slices.ContainsFunc(v, isNotFinite)
	case []any:
		for _, e := range v {
			if !isEncodable(e, depth+1) {
				return false
			}
		}
		return true
	case map[string]any:
		for key, e := range v {
			if isNotUTF8(key) || !isEncodable(e, depth+1) {
				return false
			}
		}
		return true
	}
	return false
}

func isNotFinite(f float64) bool { return math.IsNaN(f) || math.IsInf(f, 0) }
func isNotUTF8(s string) bool    { return !utf8.ValidString(s) }

// Encodable converts v to a value that package wamp can encode.
func Encodable(v any) (any, error) {
	converted, err := encodable(v, 0)
	if errors.Is(err, errTooDeep) {
		return nil, errTooDeep // the place would repeat the cycle
	}
	return converted, err
}

// encodable converts slices and maps of arbitrary values element by element, since those may be encoded already.
func encodable(v any, depth int) (_ any, err error) {
	if depth > wamp.MaxDepth {
		return nil, errTooDeep
	}
	if isEncodable(v, depth) {
		return v, nil
	}
	switch r := reflect.ValueOf(v); {
	case !isContainer(r.Type()) || !isContainer(r.Type().Elem()) && r.Type().Elem().Kind() != reflect.Interface || r.IsNil():
		return marshal(v)
	case r.Kind() == reflect.Slice:
		list := make([]any, r.Len())
		for i := range list {
			if list[i], err = encodable(r.Index(i).Interface(), depth+1); err != nil {
				return nil, At(IndexPath(i), err)
			}
		}
		return list, nil
	default:
		dict := make(map[string]any, r.Len())
		for key, e := range r.Seq2() {
			name := key.String()
			if isNotUTF8(name) {
				return nil, At(KeyPath(name), errNotUTF8)
			}
			if dict[name], err = encodable(e.Interface(), depth+1); err != nil {
				return nil, At(KeyPath(name), err)
			}
		}
		return dict, nil
	}
}

// isContainer reports whether t is a slice, or a map with string keys, that has no encoding of its own.
func isContainer(t reflect.Type) bool {
	return (t.Kind() == reflect.Slice || t.Kind() == reflect.Map && t.Key().Kind() == reflect.String) && !encodesItself(t)
}
