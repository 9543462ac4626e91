package openapi

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// candidate is a field of a struct or of an embedded struct. Of those with one name in JSON, at most one is written.
type candidate struct {
	field reflect.StructField
	// name is the name in JSON, and options the rest of the tag.
	name, options string
	// tagged reports whether the name comes from the tag.
	tagged bool
	// depth is the number of embeddings around the field.
	depth int
}

// jsonFields returns the fields that encoding/json writes of a struct, with those of embedded structs, for reflect.StructOf.
func jsonFields(t reflect.Type) []reflect.StructField {
	var fields []reflect.StructField
	all := candidates(t, nil)
	for i, c := range all {
		if slices.ContainsFunc(all, c.isHiddenBy) {
			continue
		}
		// Names in Go can repeat, so the fields are numbered. The first entry of a tag takes precedence.
		tag := fmt.Sprintf("json:%q %s", c.name+","+c.options, c.field.Tag)
		fields = append(fields, reflect.StructField{Name: fmt.Sprint("Field", i), Type: c.encodedType(), Tag: reflect.StructTag(tag)})
	}
	return fields
}

// candidates returns the fields of a struct in their order. outer has the structs in which it is embedded.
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

// isHiddenBy applies the rule of json.Marshal: the least nested field wins, then the tagged one. Equals hide each other.
func (c *candidate) isHiddenBy(other *candidate) bool {
	if other == c || other.name != c.name {
		return false
	}
	if other.depth != c.depth {
		return other.depth < c.depth
	}
	return other.tagged || !c.tagged
}

// encodedType returns the field's type after the option "string", which applies only to plain numbers, strings and bools.
func (c *candidate) encodedType() reflect.Type {
	value := pointee(c.field.Type)
	scalar := value.Kind() == reflect.String || value.Kind() >= reflect.Bool && value.Kind() <= reflect.Float64
	if !scalar || encodesItself(value) || !slices.Contains(strings.Split(c.options, ","), "string") {
		return c.field.Type
	}
	if value != c.field.Type {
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
