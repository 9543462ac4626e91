package config

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file finds fields in the syntax tree of a document. The tree must have passed an aliasMeter.

const (
	nullTag  = "!!null"
	mergeTag = "!!merge"
)

func resolveAlias(n *yaml.Node) *yaml.Node { return cmp.Or(n.Alias, n) }

// fieldsOf yields the keys and values of the map n, with those of the maps that it merges. Of two equal keys, kubectl uses
// the later one.
func fieldsOf(n *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(key, value *yaml.Node) bool) { yieldFields(n, yield) }
}

func yieldFields(n *yaml.Node, yield func(key, value *yaml.Node) bool) bool {
	if n.Kind != yaml.MappingNode {
		return true
	}
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := resolveAlias(pair[0]), resolveAlias(pair[1])
		merged := []*yaml.Node{value}
		switch {
		case key.Tag != mergeTag:
			if !yield(key, value) {
				return false
			}
			continue
		case value.Kind == yaml.SequenceNode:
			merged = value.Content
		}
		for _, from := range slices.Backward(merged) {
			if !yieldFields(resolveAlias(from), yield) {
				return false
			}
		}
	}
	return true
}

// valueOf returns the value of a field of the map n, or an empty node.
func valueOf(n *yaml.Node, name string) *yaml.Node {
	_, value := locate(n, name)
	return value
}

// topLevelField returns the value and line of a top-level scalar field of doc. If the field is missing, it returns "" and
// the line of doc.
func topLevelField(doc *yaml.Node, name string) (string, int) {
	line, value := locate(doc, name)
	return value.Value, line
}

// locate returns the line and the value of the field at a path such as spec.roles[0].name. For a missing field, it returns
// the line of the closest parent and an empty node.
func locate(n *yaml.Node, path string) (line int, value *yaml.Node) {
	line = n.Line
	for path != "" {
		var step string
		var next *yaml.Node
		if n.Kind == yaml.SequenceNode {
			step, _, _ = strings.Cut(path, "]")
			if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(n.Content) {
				line = n.Content[i].Line
				next = resolveAlias(n.Content[i])
			}
		}
		// A name may contain dots, as that of a label does, so the longest one that fits is the step.
		for key, value := range fieldsOf(n) {
			rest, fits := strings.CutPrefix(path, key.Value)
			if fits && key.Value != "" && len(key.Value) >= len(step) && (rest == "" || strings.Contains(".[]", rest[:1])) {
				step = key.Value
				line = key.Line
				next = value
			}
		}
		if next == nil {
			return line, &yaml.Node{}
		}
		n = next
		path = strings.TrimLeft(path[len(step):], ".[]")
	}
	return line, n
}
