package schemas

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Violation is a value that the API server refuses.
type Violation struct {
	Path    string
	Message string
	// Misread is true if a router would silently use a different value than the file says. That happens when it reads a
	// missing value as zero or an unknown enum value as the default, or keeps only one of two entries with the same key.
	Misread bool
}

// Check returns the values in the metadata and the spec of an object that the API server refuses. It does not report
// unknown fields. The object is decoded JSON, with numbers as int64 or float64.
func Check(kind string, object map[string]any) []Violation {
	root := *Of(kind)
	root.Properties = map[string]*Schema{"metadata": metadataSchema, "spec": root.Properties["spec"]}
	var c checker
	c.value(object, &root, "")
	metadata, _ := object["metadata"].(map[string]any)
	c.metadata(metadata)
	return c.found
}

type checker struct{ found []Violation }

func (c *checker) refuse(path, format string, args ...any) {
	c.found = append(c.found, Violation{Path: path, Message: fmt.Sprintf(format, args...)})
}

// recordMisread records a Violation with Misread set: a router would silently use a different value than the file says.
func (c *checker) recordMisread(path, format string, args ...any) {
	c.refuse(path, format, args...)
	c.found[len(c.found)-1].Misread = true
}

func quote(value any) string { return strconv.Quote(fmt.Sprint(value)) }

// typeOf returns the OpenAPI type of a value.
func typeOf(value any) string {
	switch value.(type) {
	case map[string]any:
		return "object"
	case []any:
		return "array"
	case string:
		return "string"
	case bool:
		return "boolean"
	case int64:
		return "integer"
	case float64:
		return "number"
	}
	return "null"
}

var typeNames = map[string]string{
	"object": "a map", "array": "a list", "boolean": "true or false", "integer": "a whole number", "number": "a number", "string": "a text",
}

// value validates a value against s. It returns the value as CEL rules see it: with defaults, and without nulls and unknown
// fields.
func (c *checker) value(value any, s *Schema, path string) any {
	if number, ok := value.(float64); ok && number == float64(int64(number)) { // JSON may write 1 as 1.0
		value = int64(number)
	}
	before := len(c.found)
	value = c.checkByType(value, s, path)
	// Skip the CEL rules after a violation. They assume valid types and limits, and would report the same error again.
	if len(c.found) == before {
		c.rules(value, s, path)
	}
	return value
}

func (c *checker) checkByType(value any, s *Schema, path string) any {
	switch have := typeOf(value); {
	case have == s.Type, have == "integer" && s.Type == "number", s.IntOrString && (have == "integer" || have == "string"):
	case s.IntOrString:
		c.refuse(path, "%s is not a whole number or a text: write it in quotes", quote(value))
		return nil
	case have == "null":
		c.recordMisread(path, "this is empty, and must be %s", typeNames[s.Type])
		return nil
	default:
		c.recordMisread(path, "%s is not %s", quote(value), typeNames[s.Type])
		return nil
	}
	switch value := value.(type) {
	case map[string]any:
		return c.object(value, s, path)
	case []any:
		return c.list(value, s, path)
	case string:
		c.text(value, s, path)
	case int64: // the CRDs have no floating-point fields
		c.number(value, s, path)
	}
	return value
}

func (c *checker) object(written map[string]any, s *Schema, path string) map[string]any {
	child := func(name string) string { return strings.TrimPrefix(path+"."+name, ".") }
	object := maps.Clone(written)
	maps.DeleteFunc(object, func(name string, value any) bool { return value == nil || cmp.Or(s.Properties[name], s.Values) == nil })
	for name, property := range s.Properties {
		if object[name] == nil && property.Default.Value != nil {
			object[name] = property.Default.Value
		}
	}
	for _, name := range s.Required {
		if object[name] == nil && s.Properties[name] != nil {
			c.recordMisread(child(name), "this field is required")
		}
	}
	if s.MaxProperties != nil && len(object) > *s.MaxProperties {
		c.refuse(path, "this has %d entries: at most %d are allowed", len(object), *s.MaxProperties)
	}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		object[name] = c.value(object[name], cmp.Or(s.Properties[name], s.Values), child(name))
	}
	return object
}

func (c *checker) list(written []any, s *Schema, path string) []any {
	if len(written) < s.MinItems {
		c.refuse(path, "this has %d entries: at least %d are required", len(written), s.MinItems)
	}
	if s.MaxItems != nil && len(written) > *s.MaxItems {
		c.refuse(path, "this has %d entries: at most %d are allowed", len(written), *s.MaxItems)
	}
	items := make([]any, len(written))
	seen := map[string]int{}
	for i, item := range written {
		at := fmt.Sprintf("%s[%d]", path, i)
		items[i] = c.value(item, s.Items, at)
		if s.ListType != "set" && s.ListType != "map" {
			continue
		}
		key := s.keyOf(items[i])
		first, twice := seen[key]
		switch {
		case !twice:
			seen[key] = i
		case s.ListType == "set":
			c.refuse(at, "this repeats the entry %d", first)
		default:
			c.recordMisread(at, "this repeats the entry %d", first)
		}
	}
	return items
}

// keyOf returns the key that must be unique among the items of a list whose x-kubernetes-list-type is set or map. The item
// must have its defaults.
func (s *Schema) keyOf(item any) string {
	if s.ListType == "set" {
		return quote(item)
	}
	fields, _ := item.(map[string]any)
	var key string
	for _, name := range s.ListMapKeys {
		key += quote(fields[name])
	}
	return key
}

func (c *checker) text(text string, s *Schema, path string) {
	length := utf8.RuneCountInString(text)
	switch {
	case s.Enum != nil && !slices.Contains(s.Enum, any(text)):
		report := c.recordMisread
		if text == "" { // a router treats "" as unset
			report = c.refuse
		}
		report(path, "%q is not one of %v", text, s.Enum)
	case length < s.MinLength:
		c.refuse(path, "this has %d characters: at least %d are required", length, s.MinLength)
	case s.MaxLength != nil && length > *s.MaxLength:
		c.refuse(path, "this has %d characters: at most %d are allowed", length, *s.MaxLength)
	case s.Pattern != nil && !s.Pattern.MatchString(text):
		c.refuse(path, "%q does not match %s", text, s.Pattern)
	}
}

func (c *checker) number(value int64, s *Schema, path string) {
	if s.Minimum != nil && float64(value) < *s.Minimum {
		c.refuse(path, "%d is less than %v", value, *s.Minimum)
	}
	if s.Maximum != nil && float64(value) > *s.Maximum {
		c.refuse(path, "%d is more than %v", value, *s.Maximum)
	}
}
