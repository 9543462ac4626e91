package config

import (
	"encoding/json"
	"errors"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation/field"
	kubejson "sigs.k8s.io/json"
	kubeyaml "sigs.k8s.io/yaml"
)

// convert sets d.object to the value that kubectl would send for the document, which must be a map.
func (d *document) convert() *Problem {
	if d.source == nil {
		return nil
	}
	text := d.source
	var err error
	if !d.isJSON {
		if object, isPlain := d.plainObject(); isPlain {
			d.object = object
			d.source = nil
			return nil
		}
		text, err = kubeyaml.YAMLToJSON(d.source)
	}
	if err == nil {
		err = kubejson.UnmarshalCaseSensitivePreserveInts(text, &d.object)
	}
	if err != nil {
		return d.problem("", "the document that begins here cannot be read: %s", conversionCause.FindStringSubmatch(err.Error())[1])
	}
	d.source = nil
	return nil
}

// conversionCause matches an error of the conversion to JSON up to the value that it quotes, which may be a password.
var conversionCause = regexp.MustCompile("^(?:yaml: |json: )?([^:`]*)")

// slowQuantity matches a quantity with a huge exponent or very many digits, which takes minutes to parse. It gives up at the
// first lowercase letter other than e, which no number has, because every text of a document is matched against it.
var slowQuantity = regexp.MustCompile(`^[^a-df-z]*(?:[eE][-+]?0*[1-9]\d{3}|\d{100})`)

// decode decodes the document into a Kubernetes-style type with json tags, as kubectl and the API server do with strict
// validation. Each Problem has a line and a suggested fix. If unknown is not nil, unknown fields are not errors: it is called
// with the path of each.
func (d *document) decode(into any, unknown func(path string)) []*Problem {
	if problem := d.checkKeys(d.Node, nil); problem != nil {
		return []*Problem{problem}
	}
	if problem := d.convert(); problem != nil {
		return []*Problem{problem}
	}
	root := leaf{value: d.object, goType: reflect.TypeOf(into)}
	if problem := d.checkQuantities(root); problem != nil {
		return []*Problem{problem}
	}
	unknownFields, err := decodeStrictly(d.object, into)
	if err == nil && len(unknownFields) == 0 {
		return nil
	}
	found := d.explain(appendLeaves(nil, root), unknown)
	if unknown == nil {
		err = errors.Join(err, errors.Join(unknownFields...))
	}
	if err != nil && len(found) == 0 {
		return []*Problem{d.problem("", "%v", err)}
	}
	return found
}

// checkQuantities returns the first quantity below root that matches slowQuantity. Finding the type of each value is slow, so
// it looks at the texts first.
func (d *document) checkQuantities(root leaf) *Problem {
	if !hasSlowText(root.value) {
		return nil
	}
	for _, l := range appendLeaves(nil, root) {
		if text, _ := l.value.(string); l.goType == reflect.TypeFor[resource.Quantity]() && slowQuantity.MatchString(text) {
			return d.problem(l.path.String(), "%.40q is out of range: write a quantity such as 500m or 2Gi", text)
		}
	}
	return nil
}

// hasSlowText reports whether a text in a JSON value matches slowQuantity.
func hasSlowText(value any) bool {
	switch value := value.(type) {
	case string:
		return slowQuantity.MatchString(value)
	case []any:
		return slices.ContainsFunc(value, hasSlowText)
	case map[string]any:
		for _, entry := range value {
			if hasSlowText(entry) {
				return true
			}
		}
	}
	return false
}

func decodeStrictly(value, into any) (unknownFields []error, err error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	return kubejson.UnmarshalStrict(text, into, kubejson.DisallowUnknownFields)
}

// checkKeys returns the first key below n that the conversion to JSON would drop or rename, or refuse without a line.
func (d *document) checkKeys(n *yaml.Node, path *field.Path) *Problem {
	n = resolveAlias(n)
	if n.Kind == yaml.SequenceNode {
		for i, item := range n.Content {
			if problem := d.checkKeys(item, path.Index(i)); problem != nil {
				return problem
			}
		}
		return nil
	}
	lines := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		key := resolveAlias(pair[0])
		at := path.Child(key.Value)
		problem := &Problem{File: d.file, Line: key.Line}
		switch {
		case key.Tag == mergeTag:
			at = path
		case key.Kind != yaml.ScalarNode:
			at = path
			problem.Message = "the name of a field must be a plain word: write a text that begins with { in quotes"
		case lines[key.Value] != 0:
			problem.Message = "this field is already written in line " + strconv.Itoa(lines[key.Value]) + ": keep one of the two"
		case isRenamed(key):
			problem.Message = "this name is not a text: write it in quotes, " + strconv.Quote(key.Value)
		}
		if problem.Message != "" {
			problem.Path = at.String()
			return problem
		}
		lines[key.Value] = key.Line
		if problem := d.checkKeys(pair[1], at); problem != nil {
			return problem
		}
	}
	return nil
}

// booleanWords are the unquoted scalars that are booleans in YAML 1.1, which kubectl reads, but strings in YAML 1.2.
var booleanWords = strings.Fields("y Y yes Yes YES n N no No NO on On ON off Off OFF")

// isRenamed reports whether kubectl reads a key as another name, such as no as "false", or 007 as "7".
func isRenamed(key *yaml.Node) bool {
	if key.Style != 0 || key.Tag == "!!str" && !slices.Contains(booleanWords, key.Value) {
		return false
	}
	var read map[string]any
	err := kubeyaml.Unmarshal([]byte(key.Value+": 0"), &read)
	return err != nil || read[key.Value] == nil
}
