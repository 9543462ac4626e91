package govalue

import (
	"reflect"
	"sync"
)

// contents describes what the values of a type can hold, at any depth. A function for special values slows the library down
// wherever it may apply, so a type gets only those that it needs.
type contents struct {
	float bool
	// float32 is true for floats of that size, and for all interfaces.
	float32 bool
	// namedBytes is true for byte slices other than []byte, such as ed25519.PublicKey. It is also true for the interfaces that
	// checkDynamicType and checkDictionary do not see: those other than any, and those in maps other than map[string]any.
	namedBytes bool
	// namedString is true for string types other than string, and for all interfaces.
	namedString bool
	// unmarshaler is true for types that decode themselves, and for all interfaces.
	unmarshaler bool
}

// contentsByType caches the results of contentsOf by reflect.Type.
var contentsByType sync.Map

func contentsOf(t reflect.Type) contents {
	if known, ok := contentsByType.Load(t); ok {
		return known.(contents)
	}
	var c contents
	c.add(t, map[reflect.Type]bool{})
	contentsByType.Store(t, c)
	return c
}

// add includes the type t, unless it is nil or in visited.
func (c *contents) add(t reflect.Type, visited map[reflect.Type]bool) {
	if t == nil || visited[t] {
		return
	}
	visited[t] = true
	c.namedBytes = c.namedBytes || isByteSlice(t) && t != reflect.TypeFor[[]byte]()
	c.unmarshaler = c.unmarshaler || decodesItself(t)
	switch t.Kind() {
	case reflect.Interface:
		c.unmarshaler = true
		c.float = true
		c.float32 = true
		c.namedString = true
		c.namedBytes = c.namedBytes || t != reflect.TypeFor[any]()
	case reflect.String:
		c.namedString = c.namedString || t != reflect.TypeFor[string]()
	case reflect.Float32, reflect.Float64:
		c.float = true
		c.float32 = c.float32 || t.Kind() == reflect.Float32
	case reflect.Map:
		c.namedBytes = c.namedBytes || t.Elem().Kind() == reflect.Interface && t != reflect.TypeFor[map[string]any]()
		c.add(t.Key(), visited)
		c.add(t.Elem(), visited)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		c.add(t.Elem(), visited)
	case reflect.Struct:
		for field := range t.Fields() {
			if field.IsExported() || field.Anonymous {
				c.add(field.Type, visited)
			}
		}
	}
}
