package config

import (
	"bytes"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"
)

// This file reads the values of most documents from their syntax tree. Parsing a document again with kubectl's library takes
// a third of the time of loading it, and is needed only where YAML 1.1 and 1.2 could differ.

// plainObject returns the value that kubectl would send for a YAML document, or false if only kubectl's library can tell.
func (d *document) plainObject() (map[string]any, bool) {
	// The syntax tree does not show tags, escapes and directives as they are written, and kubectl refuses tabs in more places.
	if bytes.ContainsAny(d.source, "!\\%?\t") {
		return nil, false
	}
	value, isPlain := plainValue(d.Node)
	object, isMap := value.(map[string]any)
	return object, isPlain && isMap
}

func plainValue(n *yaml.Node) (any, bool) {
	switch n.Kind {
	case yaml.ScalarNode:
		return plainScalar(n)
	case yaml.SequenceNode:
		items := make([]any, len(n.Content))
		for i, child := range n.Content {
			item, isPlain := plainValue(child)
			if !isPlain {
				return nil, false
			}
			items[i] = item
		}
		return items, true
	case yaml.MappingNode:
		object := make(map[string]any, len(n.Content)/2)
		for pair := range slices.Chunk(n.Content, 2) {
			value, isPlain := plainValue(pair[1])
			if !isPlain || !isPlainText(pair[0]) {
				return nil, false
			}
			object[pair[0].Value] = value
		}
		return object, true
	}
	return nil, false
}

func plainScalar(n *yaml.Node) (any, bool) {
	switch {
	case isPlainText(n):
		return n.Value, true
	case n.Style != 0:
		return nil, false
	case n.Value == "true", n.Value == "false":
		return n.Value == "true", true
	}
	number, err := strconv.ParseInt(n.Value, 10, 64)
	return number, err == nil && strconv.FormatInt(number, 10) == n.Value
}

// isPlainText reports whether n is a text in both versions of YAML. Their numbers and dates differ in digits, signs and
// punctuation, but none begins with a letter or ends with a unit of time.
func isPlainText(n *yaml.Node) bool {
	switch {
	case n.Kind != yaml.ScalarNode || n.Tag != "!!str":
		return false
	case n.Style == yaml.SingleQuotedStyle || n.Style == yaml.DoubleQuotedStyle:
		return true
	case n.Style != 0 || n.Value == "" || slices.Contains(booleanWords, n.Value):
		return false
	}
	first, last := n.Value[0], n.Value[len(n.Value)-1]
	return 'a' <= first && first <= 'z' || 'A' <= first && first <= 'Z' || last == 's' || last == 'm' || last == 'h'
}
