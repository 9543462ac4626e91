package openapi

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// candidate is a struct field, possibly from an embedded struct, that encoding/json may encode. Of several candidates with
// the same JSON name, at most one is encoded.
type candidate struct {
	field reflect.StructField
	// name is the field's JSON name, and options is the part of its json tag after the first comma.
	name, options string
	// tagged is true if the JSON name comes from the field's json tag.
	tagged bool
	// depth is the number of embeddings around the field.
	depth int
}

// jsonFields returns the fields of the struct t that encoding/json encodes, with embedded structs flattened. The result is
// suitable for reflect.StructOf.
func jsonFields(t reflect.Type) []reflect.StructField {
	var fields []reflect.StructField
	all := candidates(t, nil)
	for i, c := range all {
		if slices.ContainsFunc(all, c.isHiddenBy) {
			continue
		}
		// Flattened fields can share a Go name, so number them. The new json key comes first in the tag, so it overrides the
		// original.
		tag := fmt.Sprintf("json:%q %s", c.name+","+c.options, c.field.Tag)
		fields = append(fields, reflect.StructField{Name: fmt.Sprint("Field", i), Type: c.encodedType(), Tag: reflect.StructTag(tag)})
	}
	return fields
}

// candidates returns the encodable fields of the struct t and its embedded structs, in order. outer lists the structs that
// embed t, to detect cycles.
func candidates(t reflect.Type, outer []reflect.Type) []*candidate {
	if slices.Contains(outer, t) {
		return nil
	}
	var all []*candidate
	for field := range t.Fields() {
		tag := field.Tag.Get("json")
		name, options, _ := strings.Cut(tag, ",")
		embedded := field.Anonymous && pointee(field.Type).Kind() == reflect.Struct
		if embedded && name == "" {
			all = append(all, candidates(pointee(field.Type), append(outer, t))...)
		} else if tag != "-" && (embedded || field.IsExported()) {
			all = append(all, &candidate{field: field, name: cmp.Or(name, field.Name), options: options, tagged: name != "", depth: len(outer)})
		}
	}
	return all
}

// isHiddenBy reports whether json.Marshal omits c because other has the same JSON name. The least nested field wins, then
// the tagged field. In a tie, both are omitted.
func (c *candidate) isHiddenBy(other *candidate) bool {
	if other == c || other.name != c.name {
		return false
	}
	if other.depth != c.depth {
		return other.depth < c.depth
	}
	return other.tagged || !c.tagged
}

// encodedType returns the field's type, or string (*string if it can be written as null) if the json option "string" applies.
// In encoding/json, that option affects only plain numbers, strings and bools. For a type that encodes itself, such as a
// decimal, the option declares that the encoding is a string.
func (c *candidate) encodedType() reflect.Type {
	value := pointee(c.field.Type)
	options := strings.Split(c.options, ",")
	scalar := value.Kind() == reflect.String || value.Kind() >= reflect.Bool && value.Kind() <= reflect.Float64
	quotable := scalar || encodesItself(value)
	if !quotable || !slices.Contains(options, "string") {
		return c.field.Type
	}
	omitsNil := slices.Contains(options, "omitempty") || slices.Contains(options, "omitzero")
	if value != c.field.Type && !omitsNil {
		return reflect.TypeFor[*string]()
	}
	return reflect.TypeFor[string]()
}

// pointee returns T for *T, and any other type unchanged.
func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer && t.Name() == "" {
		return t.Elem()
	}
	return t
}
