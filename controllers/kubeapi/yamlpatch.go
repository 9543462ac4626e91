package kubeapi

import (
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// applyPatch returns a server-side apply of object. The API server reads such a patch as YAML, which forbids or changes some
// characters that JSON leaves unescaped, such as U+007F to U+009F. Clients can put them into a status through their names.
func applyPatch(object *unstructured.Unstructured) (client.Patch, error) {
	body, err := yaml.Marshal(quoted(object.Object))
	return client.RawPatch(types.ApplyYAMLPatchType, body), err
}

// quoted returns a decoded JSON value as YAML in the style of JSON. Double quotes are the only style that preserves every
// text, and in which no text is taken for a number or a boolean.
func quoted(value any) *yaml.Node {
	node := &yaml.Node{Style: yaml.FlowStyle}
	switch value := value.(type) {
	case map[string]any:
		node.Kind = yaml.MappingNode
		for _, name := range slices.Sorted(maps.Keys(value)) {
			node.Content = append(node.Content, quoted(name), quoted(value[name]))
		}
	case []any:
		node.Kind = yaml.SequenceNode
		for _, item := range value {
			node.Content = append(node.Content, quoted(item))
		}
	case string:
		return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: value}
	case nil:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}
	default: // a number or a boolean
		return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(value)}
	}
	return node
}
