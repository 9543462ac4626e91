package govalue

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Decode stores v in the value that into points to.
func Decode(v wamp.Value, into any) error {
	if decodeCommon(v, into) {
		return nil
	}
	if v.IsNull() {
		if err := checkNull(into); err != nil {
			return err
		}
	}
	return unmarshal(v, into)
}

// decodeCommon decodes the most common types without JSON. It returns false, and leaves into unchanged, for other types
// and for a value that does not fit.
func decodeCommon(v wamp.Value, into any) bool {
	switch into := into.(type) {
	case *string:
		text, ok := v.Str()
		return ok && !strings.HasPrefix(text, "\x00") && store(into, strings.Clone(text))
	case *int:
		n, ok := v.Int()
		return ok && int64(int(n)) == n && store(into, int(n))
	case *int64:
		n, ok := v.Int()
		return ok && store(into, n)
	case *bool:
		b, ok := v.Bool()
		return ok && store(into, b)
	case *float64:
		return decodeScalar(v, into)
	case *[]byte:
		return decodeScalar(v, into)
	case *any:
		value, err := v.AnyExact()
		return err == nil && store(into, value)
	case *[]any:
		return into != nil && *into == nil && decodeContainer(v, into)
	case *map[string]any:
		return into != nil && *into == nil && decodeContainer(v, into)
	}
	return false
}

// decodeContainer decodes a list or dictionary of arbitrary values as unmarshalAny does.
func decodeContainer[T any](v wamp.Value, into *T) bool {
	value, err := decodeExact[T](v)
	return err == nil && store(into, withFloats(value).(T))
}

func decodeScalar[T any](v wamp.Value, into *T) bool {
	if !v.Scalar() {
		return false
	}
	value, _ := v.Any()
	typed, ok := value.(T)
	return ok && store(into, typed)
}

func store[T any](into *T, value T) bool {
	*into = value
	return true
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

// Arguments returns the positional and keyword arguments of p, as wamp.Payload.Decode does. An integer beyond 64 bits is a
// json.Number.
func Arguments(p wamp.Payload) (args []any, kwargs map[string]any, err error) {
	if p.Args != nil {
		if args, err = decodeExact[[]any](wamp.Value{Format: p.Format, Raw: p.Args}); err != nil {
			return nil, nil, err
		}
	}
	if p.Kwargs != nil {
		if kwargs, err = decodeExact[map[string]any](wamp.Value{Format: p.Format, Raw: p.Kwargs}); err != nil {
			return nil, nil, err
		}
	}
	return args, kwargs, nil
}

func decodeExact[T any](v wamp.Value) (T, error) {
	value, err := v.AnyExact()
	typed, ok := value.(T)
	if err == nil && !ok {
		err = fmt.Errorf("the arguments are %s", v.Kind())
	}
	return typed, err
}
