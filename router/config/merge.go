package config

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// mergeExpander replaces YAML's merge keys ("<<: *anchor") with the fields that they name, so that the decoder and the schema
// check need not know them. The zero value is ready to use, for the documents of one file.
//
// The precedence is that of kubectl, which differs from the YAML specification: a merge key overrides the fields above it,
// and the fields below it override the merge key. In a list of maps, the first one wins.
type mergeExpander struct {
	// ancestors is the set of nodes that contain the node being expanded. Merging one of them would never end.
	ancestors map[*yaml.Node]bool
	// merged counts the fields that were copied from other maps. Expansion stops once it exceeds maxNodes.
	merged int
}

// expand replaces the merge keys in n and below it. It leaves an invalid merge key in place for the decoder to report, so
// that a document of a skipped kind causes no error. It returns false if the file merges more than maxNodes fields.
//
// It does not follow aliases: an anchor precedes its aliases, so its node is already expanded or is an ancestor.
func (e *mergeExpander) expand(n *yaml.Node) bool {
	if len(n.Content) == 0 {
		return true
	}
	if e.ancestors == nil {
		e.ancestors = map[*yaml.Node]bool{}
	}
	e.ancestors[n] = true
	defer delete(e.ancestors, n)
	for _, child := range n.Content {
		if !e.expand(child) {
			return false
		}
	}
	if n.Kind != yaml.MappingNode || !slices.ContainsFunc(n.Content, isMergeKey) {
		return true
	}
	return e.expandMap(n)
}

// mapField is a field of a map, or of a map that is merged into it.
type mapField struct {
	key, value *yaml.Node
	// source is 0 for a map's own fields. Each merged map has another number.
	source int
}

// expandMap replaces the merge keys among the fields of the map n. It returns false if the limit is exceeded.
func (e *mergeExpander) expandMap(n *yaml.Node) bool {
	var fields []mapField // in ascending order of precedence
	source := 0
	for pair := range slices.Chunk(n.Content, 2) {
		mergedMaps, ok := e.mapsToMerge(pair[0], pair[1])
		if !ok {
			fields = append(fields, mapField{key: pair[0], value: pair[1]})
			continue
		}
		for _, from := range slices.Backward(mergedMaps) {
			e.merged += len(from.Content) / 2
			if e.merged > maxNodes {
				return false
			}
			source++
			for merged := range slices.Chunk(from.Content, 2) {
				fields = append(fields, mapField{key: merged[0], value: referenceTo(merged[1]), source: source})
			}
		}
	}
	n.Content = withoutOverridden(fields)
	return true
}

// mapsToMerge returns the maps that a field merges. ok is false unless the field is a valid merge key.
func (e *mergeExpander) mapsToMerge(key, value *yaml.Node) (found []*yaml.Node, ok bool) {
	if !isMergeKey(key) {
		return nil, false
	}
	items := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode {
		items = value.Content
	}
	for _, item := range items {
		if item.Kind == yaml.AliasNode {
			item = item.Alias
		}
		if item.Kind != yaml.MappingNode || e.ancestors[item] {
			return nil, false
		}
		found = append(found, item)
	}
	return found, true
}

// withoutOverridden returns the keys and values of the fields that no later source overrides. It keeps a field that one map
// has twice, which the decoder reports.
func withoutOverridden(fields []mapField) []*yaml.Node {
	lastSource := make(map[string]int, len(fields))
	for _, f := range fields {
		lastSource[f.key.Value] = f.source
	}
	var content []*yaml.Node
	for _, f := range fields {
		if f.source == lastSource[f.key.Value] {
			content = append(content, f.key, f.value)
		}
	}
	return content
}

// referenceTo returns an alias for a map or a list, so that the limits on aliases apply to it. It returns other nodes
// unchanged.
func referenceTo(n *yaml.Node) *yaml.Node {
	if n.Kind != yaml.MappingNode && n.Kind != yaml.SequenceNode {
		return n
	}
	return &yaml.Node{Kind: yaml.AliasNode, Alias: n, Line: n.Line, Column: n.Column}
}

func isMergeKey(n *yaml.Node) bool { return n.Tag == "!!merge" && n.Value == "<<" }
