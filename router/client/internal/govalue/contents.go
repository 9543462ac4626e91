package govalue

import (
	"encoding/json"
	"reflect"
	"sync"
)

// contents describes what the values of a type can hold, at any depth. Each function for special values slows json/v2 down, so
// it gets only those that a type needs.
type contents struct {
	binary bool
	// special is true for interfaces, json.Number and errors.
	special bool
	float   bool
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
	c.binary = c.binary || isByteSlice(t)
	c.special = c.special || t == reflect.TypeFor[json.Number]() || reflect.PointerTo(t).Implements(reflect.TypeFor[error]())
	switch t.Kind() {
	case reflect.Interface:
		c.binary = true
		c.special = true
	case reflect.Float32, reflect.Float64:
		c.float = true
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		c.add(t.Elem(), visited)
	case reflect.Struct:
		for field := range t.Fields() {
			if field.IsExported() || field.Anonymous {
				c.add(field.Type, visited)
			}
		}
	}
}
