package config

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// maxNodes bounds the expanded size of a document: aliases can make a small file huge.
const maxNodes = 1 << 20

// decode decodes a YAML document into a Kubernetes-style type with json tags. It is stricter than the usual decoders: it
// returns a Problem, with the line and a suggested fix, for each unknown field, duplicate field and value of the wrong type.
func decode(file string, doc *yaml.Node, into any) []*Problem {
	return decodeKnown(file, doc, into, nil)
}

// decodeKnown is like decode, but if the callback is not nil, unknown fields are not errors: it skips them, and passes the
// path of each to the callback.
func decodeKnown(file string, doc *yaml.Node, into any, unknown func(path string)) []*Problem {
	d := &decoder{file: file, onUnknownField: unknown}
	value := d.value(doc, reflect.TypeOf(into).Elem(), "")
	if len(d.problems) > 0 {
		return d.problems
	}
	raw, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(raw, into)
	}
	if err != nil {
		d.problem(doc, "", "%v", err)
	}
	return d.problems
}

// decoder checks a YAML document against a Go type, and converts it to a value that can be marshaled as JSON.
type decoder struct {
	file           string
	onUnknownField func(path string)
	problems       []*Problem
	nodes          int
	// anchorStack is the stack of YAML anchors whose aliases are being expanded. It detects cycles.
	anchorStack []*yaml.Node
	// fractionWarnings holds a warning for each fraction that was truncated to an integer. These are not errors, because routers
	// already run with such files.
	fractionWarnings []*Problem
}

func (d *decoder) problem(n *yaml.Node, path, format string, args ...any) {
	d.problems = append(d.problems, &Problem{File: d.file, Line: n.Line, Path: path, Message: fmt.Sprintf(format, args...)})
}

var unmarshaler = reflect.TypeFor[json.Unmarshaler]()

func (d *decoder) value(n *yaml.Node, t reflect.Type, path string) any {
	if d.nodes++; d.nodes > maxNodes {
		if d.nodes == maxNodes+1 {
			d.problem(n, path, "the document expands to more than %d values: write fewer aliases", maxNodes)
		}
		return nil
	}
	switch n.Kind {
	case yaml.DocumentNode:
		return d.value(n.Content[0], t, path)
	case yaml.AliasNode:
		return d.alias(n, t, path)
	}
	if n.Tag == "!!null" {
		return nil
	}
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if reflect.PointerTo(t).Implements(unmarshaler) {
		return d.customType(n, t, path)
	}
	switch t.Kind() {
	case reflect.Struct:
		return d.structure(n, t, path)
	case reflect.Map:
		return d.mapping(n, t, path)
	case reflect.Slice:
		return d.list(n, t, path)
	case reflect.Interface:
		return d.untyped(n, path)
	default:
		return d.scalar(n, t, path)
	}
}

// alias expands a YAML alias. It rejects a cycle, because the ever longer field paths would exhaust memory long before
// maxNodes is reached.
func (d *decoder) alias(n *yaml.Node, t reflect.Type, path string) any {
	if slices.Contains(d.anchorStack, n.Alias) {
		d.problem(n, path, "this alias refers to a value that contains it")
		return nil
	}
	d.anchorStack = append(d.anchorStack, n.Alias)
	value := d.value(n.Alias, t, path)
	d.anchorStack = d.anchorStack[:len(d.anchorStack)-1]
	return value
}

func (d *decoder) structure(n *yaml.Node, t reflect.Type, path string) any {
	if n.Kind != yaml.MappingNode {
		d.problem(n, path, "this must be a map with some of the fields %s, not %s", joinNames(fieldNames(t)), kindOf(n))
		return nil
	}
	known := fields(t)
	out := make(map[string]any, len(n.Content)/2)
	d.pairs(n, path, func(key, value *yaml.Node, at string) {
		field, ok := known[key.Value]
		if !ok && d.onUnknownField != nil {
			d.onUnknownField(at)
			return
		}
		if !ok {
			d.problem(key, at, "unknown field; %s", suggest(key.Value, fieldNames(t)))
			return
		}
		out[key.Value] = d.value(value, field, at)
	})
	return out
}

func (d *decoder) mapping(n *yaml.Node, t reflect.Type, path string) any {
	if n.Kind != yaml.MappingNode {
		d.problem(n, path, "this must be a map, not %s", kindOf(n))
		return nil
	}
	out := make(map[string]any, len(n.Content)/2)
	d.pairs(n, path, func(key, value *yaml.Node, at string) {
		out[key.Value] = d.value(value, t.Elem(), at)
	})
	return out
}

// pairs calls visit for each key and value of a YAML mapping, and records a problem for each duplicate key.
func (d *decoder) pairs(n *yaml.Node, path string, visit func(key, value *yaml.Node, at string)) {
	seen := make(map[string]int, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		at := key.Value
		if path != "" {
			at = path + "." + key.Value
		}
		if isMergeKey(key) { // the valid merge keys of a manifest are already expanded
			d.problem(key, at, "a merge key needs a map or a list of maps that do not contain it, and works only in manifests")
			continue
		}
		if key.Kind != yaml.ScalarNode || key.Tag == "!!merge" {
			d.problem(key, at, "the name of a field must be a plain word")
			continue
		}
		if first, twice := seen[key.Value]; twice {
			d.problem(key, at, "this field is already written in line %d: keep one of the two", first)
			continue
		}
		seen[key.Value] = key.Line
		visit(key, value, at)
	}
}

func (d *decoder) list(n *yaml.Node, t reflect.Type, path string) any {
	if n.Kind != yaml.SequenceNode {
		d.problem(n, path, "this must be a list (lines that begin with \"- \"), not %s", kindOf(n))
		return nil
	}
	out := make([]any, len(n.Content))
	for i, item := range n.Content {
		out[i] = d.value(item, t.Elem(), fmt.Sprintf("%s[%d]", path, i))
	}
	return out
}

func (d *decoder) scalar(n *yaml.Node, t reflect.Type, path string) any {
	wrong := func(want string) any {
		if n.Kind == yaml.ScalarNode {
			d.problem(n, path, "%q is not %s", n.Value, want)
		} else {
			d.problem(n, path, "this must be %s, not %s", want, kindOf(n))
		}
		return nil
	}
	switch t.Kind() {
	case reflect.String:
		if n.Kind != yaml.ScalarNode {
			return wrong("a text")
		}
		if n.Tag == "!!int" && slices.Contains([]string{"listen", "admin.listen", "cluster.gossip", "cluster.links"}, path) {
			return wrong(fmt.Sprintf("an address: write %q", ":"+n.Value))
		}
		if n.Tag == "!!int" || n.Tag == "!!float" || n.Tag == "!!bool" {
			return wrong(fmt.Sprintf("a text: write it in quotes, %q", n.Value))
		}
		return n.Value
	case reflect.Bool:
		var v bool
		if n.Kind != yaml.ScalarNode || n.Tag != "!!bool" || n.Decode(&v) != nil {
			return wrong("true or false")
		}
		return v
	default:
		v := reflect.New(t)
		if n.Kind != yaml.ScalarNode || (n.Tag != "!!int" && n.Tag != "!!float") || n.Decode(v.Interface()) != nil {
			return wrong(fmt.Sprintf("a number that fits here (%s)", t.Kind()))
		}
		d.noteFraction(n, v.Elem(), path)
		return v.Elem().Interface()
	}
}

func (d *decoder) noteFraction(n *yaml.Node, read reflect.Value, path string) {
	var written float64
	if n.Tag == "!!float" && !read.CanFloat() && n.Decode(&written) == nil && written != math.Trunc(written) {
		message := fmt.Sprintf("%s is not a whole number, and is read as %v", n.Value, read)
		d.fractionWarnings = append(d.fractionWarnings, &Problem{File: d.file, Line: n.Line, Path: path, Message: message})
	}
}

// slowQuantity matches a quantity with a huge exponent or very many digits, which takes minutes to parse.
var slowQuantity = regexp.MustCompile(`[eE][-+]?0*[1-9]\d{3}|\d{100}`)

// customType decodes a value whose type implements json.Unmarshaler, such as a duration or a time.
func (d *decoder) customType(n *yaml.Node, t reflect.Type, path string) any {
	if t == reflect.TypeFor[resource.Quantity]() && slowQuantity.MatchString(n.Value) {
		d.problem(n, path, "%.40q is out of range: write a quantity such as 500m or 2Gi", n.Value)
		return nil
	}
	value := d.untyped(n, path)
	raw, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(raw, reflect.New(t).Interface())
	}
	switch {
	case err == nil:
	case t == reflect.TypeFor[metav1.Duration]():
		d.problem(n, path, "%q cannot be read: write a duration with its unit, for example 30s or 500ms", n.Value)
	default:
		d.problem(n, path, "%q cannot be read: %v", n.Value, err)
	}
	return value
}

func (d *decoder) untyped(n *yaml.Node, path string) any {
	switch n.Kind {
	case yaml.MappingNode:
		return d.mapping(n, reflect.TypeFor[map[string]any](), path)
	case yaml.SequenceNode:
		return d.list(n, reflect.TypeFor[[]any](), path)
	}
	switch n.Tag {
	case "!!int", "!!float":
		if _, err := strconv.ParseFloat(n.Value, 64); err == nil {
			return json.Number(n.Value)
		}
	case "!!bool":
		var v bool
		if n.Decode(&v) == nil {
			return v
		}
	}
	return n.Value
}

func kindOf(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "a map"
	case yaml.SequenceNode:
		return "a list"
	default:
		return strconv.Quote(n.Value)
	}
}
