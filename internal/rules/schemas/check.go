package schemas

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// Violation is a value that the API server refuses.
type Violation struct {
	Line    int
	Path    string
	Message string
	// Misread is true if a router would silently use a different value than the file says. That happens when it truncates a
	// fraction, reads a missing value as zero or an unknown enum value as the default, or keeps only one of two entries with
	// the same key.
	Misread bool
}

// Check returns the values in the metadata and the spec of a document that the API server refuses. It does not report
// unknown fields. The caller must have bounded the size of the document with its aliases expanded.
func Check(kind string, document *yaml.Node) []Violation {
	root := *Of(kind)
	root.Properties = map[string]*Schema{"metadata": metadataSchema, "spec": root.Properties["spec"]}
	var c checker
	c.value(document, &root, "")
	c.metadata(document)
	return c.found
}

type checker struct{ found []Violation }

func (c *checker) refuse(n *yaml.Node, path, format string, args ...any) {
	c.found = append(c.found, Violation{Line: n.Line, Path: path, Message: fmt.Sprintf(format, args...)})
}

// recordMisread records a Violation with Misread set: a router would silently use a different value than the file says.
func (c *checker) recordMisread(n *yaml.Node, path, format string, args ...any) {
	c.refuse(n, path, format, args...)
	c.found[len(c.found)-1].Misread = true
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}

// booleanWords are the unquoted scalars that are booleans in YAML 1.1, which kubectl reads, but strings in YAML 1.2.
var booleanWords = strings.Fields("y Y yes Yes YES n N no No NO on On ON off Off OFF")

// typeOf returns the type of a value in the JSON that kubectl sends for it.
func typeOf(n *yaml.Node) string {
	switch n.ShortTag() {
	case "!!map":
		return "object"
	case "!!seq":
		return "array"
	case "!!null":
		return "null"
	case "!!bool":
		return "boolean"
	case "!!int", "!!float":
		value := numberOf(n)
		if value != math.Trunc(value) || math.IsInf(value, 0) {
			return "number"
		}
		return "integer"
	}
	if n.Style == 0 && slices.Contains(booleanWords, n.Value) {
		return "boolean"
	}
	return "string"
}

func numberOf(n *yaml.Node) (value float64) {
	if n.Decode(&value) != nil {
		return math.NaN()
	}
	return value
}

var typeNames = map[string]string{
	"object": "a map", "array": "a list", "boolean": "true or false", "integer": "a whole number", "number": "a number", "string": "a text",
}

// value validates n against s. It returns the value as CEL rules see it: with defaults, and without nulls and unknown
// fields.
func (c *checker) value(n *yaml.Node, s *Schema, path string) any {
	n = resolveAlias(n)
	before := len(c.found)
	value := c.checkByType(n, s, path)
	// Skip the CEL rules after a violation. They assume valid types and limits, and would report the same error again.
	if len(c.found) == before {
		c.rules(n, s, path, value)
	}
	return value
}

func (c *checker) checkByType(n *yaml.Node, s *Schema, path string) any {
	have := typeOf(n)
	switch {
	case have == s.Type, have == "integer" && s.Type == "number", s.IntOrString && (have == "integer" || have == "string"):
	case s.IntOrString:
		c.refuse(n, path, "%q is not a whole number or a text: write it in quotes", n.Value)
		return nil
	case have == "null":
		c.recordMisread(n, path, "this is empty, and must be %s", typeNames[s.Type])
		return nil
	case s.Type == "string" && n.Kind == yaml.ScalarNode:
		c.refuse(n, path, "%s is %s for Kubernetes: write it in quotes, %q", n.Value, typeNames[have], n.Value)
		return nil
	default:
		c.recordMisread(n, path, "%q is not %s", n.Value, typeNames[s.Type])
		return nil
	}
	switch have {
	case "object":
		return c.object(n, s, path)
	case "array":
		return c.list(n, s, path)
	case "string":
		c.text(n, s, path)
		return n.Value
	case "boolean":
		var value bool
		return n.Decode(&value) == nil && value
	}
	c.number(n, s, path)
	return int64(numberOf(n)) // the CRDs have no floating-point fields
}

// fieldsOf returns the keys of a YAML map in order, and their values. It drops null fields, as the API server does.
func fieldsOf(n *yaml.Node) (names []string, values map[string]*yaml.Node) {
	values = make(map[string]*yaml.Node, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content); i += 2 {
		name := n.Content[i].Value
		value := resolveAlias(n.Content[i+1])
		if typeOf(value) != "null" {
			names = append(names, name)
			values[name] = value
		}
	}
	return names, values
}

func (c *checker) object(n *yaml.Node, s *Schema, path string) map[string]any {
	child := func(name string) string { return strings.TrimPrefix(path+"."+name, ".") }
	names, values := fieldsOf(n)
	for _, name := range s.Required {
		property := s.Properties[name]
		if values[name] == nil && property != nil && property.Default.IsZero() {
			c.recordMisread(n, child(name), "this field is required")
		}
	}
	if s.MaxProperties != nil && len(names) > *s.MaxProperties {
		c.refuse(n, path, "this has %d entries: at most %d are allowed", len(names), *s.MaxProperties)
	}
	object := make(map[string]any, len(names))
	for _, name := range names {
		switch {
		case s.Properties[name] != nil:
			object[name] = c.value(values[name], s.Properties[name], child(name))
		case s.Values != nil:
			object[name] = c.value(values[name], s.Values, child(name))
		}
	}
	for name, property := range s.Properties {
		if values[name] == nil && !property.Default.IsZero() {
			object[name] = c.value(&property.Default, property, child(name))
		}
	}
	return object
}

func (c *checker) list(n *yaml.Node, s *Schema, path string) []any {
	if len(n.Content) < s.MinItems {
		c.refuse(n, path, "this has %d entries: at least %d are required", len(n.Content), s.MinItems)
	}
	if s.MaxItems != nil && len(n.Content) > *s.MaxItems {
		c.refuse(n, path, "this has %d entries: at most %d are allowed", len(n.Content), *s.MaxItems)
	}
	items := make([]any, len(n.Content))
	seen := map[string]int{}
	for i, item := range n.Content {
		at := fmt.Sprintf("%s[%d]", path, i)
		items[i] = c.value(item, s.Items, at)
		if s.ListType != "set" && s.ListType != "map" {
			continue
		}
		key := s.keyOf(resolveAlias(item))
		first, twice := seen[key]
		switch {
		case !twice:
			seen[key] = i
		case s.ListType == "set":
			c.refuse(item, at, "this repeats the entry %d", first)
		default:
			c.recordMisread(item, at, "this repeats the entry %d", first)
		}
	}
	return items
}

// keyOf returns the key that must be unique among the items of a list whose x-kubernetes-list-type is set or map.
func (s *Schema) keyOf(item *yaml.Node) string {
	key := item.Value
	_, values := fieldsOf(item)
	for _, name := range s.ListMapKeys {
		if values[name] != nil {
			key += fmt.Sprintf("%q", values[name].Value)
		} else {
			key += fmt.Sprintf("%q", s.Items.Properties[name].Default.Value)
		}
	}
	return key
}

func (c *checker) text(n *yaml.Node, s *Schema, path string) {
	length := utf8.RuneCountInString(n.Value)
	switch {
	case s.Enum != nil && !slices.Contains(s.Enum, any(n.Value)):
		report := c.recordMisread
		if n.Value == "" { // a router treats "" as unset
			report = c.refuse
		}
		report(n, path, "%q is not one of %v", n.Value, s.Enum)
	case length < s.MinLength:
		c.refuse(n, path, "this has %d characters: at least %d are required", length, s.MinLength)
	case s.MaxLength != nil && length > *s.MaxLength:
		c.refuse(n, path, "this has %d characters: at most %d are allowed", length, *s.MaxLength)
	case s.Pattern != nil && !s.Pattern.MatchString(n.Value):
		c.refuse(n, path, "%q does not match %s", n.Value, s.Pattern)
	}
}

func (c *checker) number(n *yaml.Node, s *Schema, path string) {
	value := numberOf(n)
	if s.Minimum != nil && value < *s.Minimum {
		c.refuse(n, path, "%s is less than %v", n.Value, *s.Minimum)
	}
	if s.Maximum != nil && value > *s.Maximum {
		c.refuse(n, path, "%s is more than %v", n.Value, *s.Maximum)
	}
}
