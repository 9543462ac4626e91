package convert

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Limits on the number of values and the nesting depth of an input file, after its YAML aliases are expanded.
const (
	maxValues = 1 << 20
	maxDepth  = 200
)

// value is a node of the parsed input file: a map, a list or a scalar. Its methods treat a nil receiver as empty. They
// record which fields were read, so that unconverted fields can be reported.
type value struct {
	path    string
	line    int
	kind    yaml.Kind
	tag     string
	text    string
	names   []string // field names, in the order of the file
	fields  map[string]*value
	items   []*value
	read    map[string]bool
	ignored bool     // true if unread fields below it are not reported
	errs    *[]error // validation errors, shared by all values of the file
	file    string
}

// builder converts a tree of YAML nodes to a tree of values, expanding aliases and merge keys.
type builder struct {
	name           string
	values         int
	err            error
	validationErrs []error
}

func (b *builder) value(n *yaml.Node, path string, depth int) *value {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	v := &value{path: path, line: n.Line, kind: n.Kind, tag: n.Tag, text: n.Value, errs: &b.validationErrs, file: b.name}
	if b.values++; b.values > maxValues || depth > maxDepth {
		b.err = fmt.Errorf("%s:%d: the file has too many values, or too many inside one another", b.name, n.Line)
	}
	if b.err != nil {
		return v
	}
	switch n.Kind {
	case yaml.SequenceNode:
		for i, item := range n.Content {
			v.items = append(v.items, b.value(item, fmt.Sprintf("%s[%d]", path, i), depth+1))
		}
	case yaml.MappingNode:
		v.fields, v.read = map[string]*value{}, map[string]bool{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			key := n.Content[i]
			if key.Tag == "!!merge" {
				b.merge(v, n.Content[i+1], depth)
				continue
			}
			b.field(v, key.Value, b.value(n.Content[i+1], strings.TrimPrefix(path+"."+key.Value, "."), depth+1))
		}
	}
	return v
}

// field sets a field of v. If a name is repeated, the last value wins, as in the parsers of Crossbar.io, nexus and Bondy.
func (b *builder) field(v *value, name string, field *value) {
	if _, repeated := v.fields[name]; !repeated {
		v.names = append(v.names, name)
	}
	v.fields[name] = field
}

// merge implements the YAML merge key "<<": it copies to v the fields of the referenced maps that v lacks.
func (b *builder) merge(v *value, from *yaml.Node, depth int) {
	others := b.value(from, v.path, depth+1)
	for _, other := range append([]*value{others}, others.items...) {
		for _, name := range other.names {
			if _, ok := v.fields[name]; !ok {
				b.field(v, name, other.fields[name])
			}
		}
	}
}

// field returns the named field and marks it as read. It returns nil if the field is missing or null.
func (v *value) field(name string) *value {
	if v == nil || v.fields[name] == nil {
		return nil
	}
	v.read[name] = true
	if field := v.fields[name]; field.tag != "!!null" {
		return field
	}
	return nil
}

// skip excludes the named fields from the report of unconverted fields. Without names, it excludes all of v.
func (v *value) skip(names ...string) {
	if v == nil {
		return
	}
	v.ignored = v.ignored || len(names) == 0
	for _, name := range names {
		if field := v.fields[name]; field != nil {
			v.read[name], field.ignored = true, true
		}
	}
}

// expect returns v if it is of the given kind. Otherwise it records a validation error, unless v is nil, and returns nil.
func (v *value) expect(kind yaml.Kind, what string) *value {
	if v == nil || v.kind == kind {
		return v
	}
	*v.errs = append(*v.errs, fmt.Errorf("%s:%d: %s has to be %s", v.file, v.line, v.path, what))
	return nil
}

func (v *value) object(name string) *value {
	return v.field(name).expect(yaml.MappingNode, "an object")
}

func (v *value) list(name string) []*value {
	if list := v.field(name).expect(yaml.SequenceNode, "a list"); list != nil {
		return list.items
	}
	return nil
}

// objects returns the items of the named list field. It records an error for each item that is not an object.
func (v *value) objects(name string) (all []*value) {
	for _, item := range v.list(name) {
		if item = item.expect(yaml.MappingNode, "an object"); item != nil {
			all = append(all, item)
		}
	}
	return all
}

// objectFields returns the names and values of v's fields, which must be objects, in the order of the file.
func (v *value) objectFields() (names []string, objects []*value) {
	if v == nil {
		return nil, nil
	}
	for _, name := range v.names {
		if object := v.object(name); object != nil {
			names, objects = append(names, name), append(objects, object)
		}
	}
	return names, objects
}

// stringField returns the text of the named scalar field, or "" if it is missing.
func (v *value) stringField(name string) string {
	if text := v.field(name).expect(yaml.ScalarNode, "a text"); text != nil {
		return text.text
	}
	return ""
}

// required returns the named string field, and records an error if it is missing or empty.
func (v *value) required(name string) string {
	text := v.stringField(name)
	if v != nil && text == "" {
		*v.errs = append(*v.errs, fmt.Errorf("%s:%d: %s has no %s", v.file, v.line, v.path, name))
	}
	return text
}

// stringList returns the strings in the named list field. A single string is accepted in place of a list.
func (v *value) stringList(name string) (all []string) {
	field := v.field(name)
	if field != nil && field.kind == yaml.ScalarNode && field.text != "" {
		return []string{field.text}
	}
	for _, item := range v.list(name) {
		if item = item.expect(yaml.ScalarNode, "a text"); item != nil {
			all = append(all, item.text)
		}
	}
	return all
}

// number returns the named numeric field, and false if it is missing or invalid.
func (v *value) number(name string) (float64, bool) {
	text := v.field(name).expect(yaml.ScalarNode, "a number")
	if text == nil {
		return 0, false
	}
	n, err := strconv.ParseFloat(text.text, 64)
	if err != nil || n != n {
		*v.errs = append(*v.errs, fmt.Errorf("%s:%d: %s has to be a number", v.file, text.line, text.path))
		return 0, false
	}
	return n, true
}

// isTrue reports whether the named field is true. Crossbar.io reads YAML 1.1, where "yes" and "on" are true as well.
func (v *value) isTrue(name string) bool {
	switch strings.ToLower(v.stringField(name)) {
	case "true", "yes", "on":
		return true
	}
	return false
}

// isFalse reports whether the named field is set and not true.
func (v *value) isFalse(name string) bool { return v.field(name) != nil && !v.isTrue(name) }

// match returns the field "match", and records an error if it is not a known match policy.
func (v *value) match() string {
	text := v.stringField("match")
	if !slices.Contains([]string{"", "exact", "prefix", "wildcard"}, text) {
		*v.errs = append(*v.errs, fmt.Errorf("%s:%d: %s.match has to be exact, prefix or wildcard", v.file, v.field("match").line, v.path))
	}
	return text
}

// equal reports whether two values have the same content.
func (v *value) equal(other *value) bool {
	if v == nil || other == nil {
		return v == other
	}
	return v.text == other.text && slices.EqualFunc(v.items, other.items, (*value).equal) && maps.EqualFunc(v.fields, other.fields, (*value).equal)
}

// unreadRecursive returns the sorted names of the fields in v and its descendants that were neither read nor skipped.
func (v *value) unreadRecursive() (names []string) {
	if v == nil || v.ignored {
		return nil
	}
	for _, item := range v.items {
		names = append(names, item.unreadRecursive()...)
	}
	for _, name := range v.names {
		if v.read[name] {
			names = append(names, v.fields[name].unreadRecursive()...)
		} else if field := v.fields[name]; field.kind != yaml.ScalarNode || field.text != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// unread returns the names of v's own fields that were not read, except for those in known.
func (v *value) unread(known ...string) (names []string) {
	if v != nil {
		for _, name := range v.names {
			if !v.read[name] && !slices.Contains(known, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// err joins the distinct validation errors that were recorded while reading the file, or returns nil.
func (v *value) err() error {
	var errs []error
	for _, err := range *v.errs {
		if !slices.ContainsFunc(errs, func(other error) bool { return other.Error() == err.Error() }) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
