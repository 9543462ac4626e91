package schemas

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/api/validation"
)

// metadataSchema describes the metadata fields that users write. CRDs contain no schema for them, because the API server
// validates metadata itself.
var metadataSchema = &Schema{Type: "object", Properties: map[string]*Schema{
	"name":        {Type: "string"},
	"namespace":   {Type: "string"},
	"labels":      {Type: "object", Values: &Schema{Type: "string"}},
	"annotations": {Type: "object", Values: &Schema{Type: "string"}},
}}

// These messages replace the API server's own, which quote regular expressions.
const (
	nameForm      = "must have 1 to 253 lower-case letters, digits, '-' and '.', with a letter or digit first, last and around each dot, for example my-name"
	namespaceForm = "must have 1 to 63 lower-case letters, digits and '-', with a letter or digit first and last, for example my-shop"
	labelForm     = "must have at most 63 letters, digits, '-', '_' and '.', with a letter or digit first and last"
	keyForm       = "a name " + labelForm + ", and may follow a domain and '/', for example example.com/team"
)

// metadata validates an object's name, namespace, labels and annotations as the API server does.
func (c *checker) metadata(metadata map[string]any) {
	if name, isSet := metadata["name"].(string); isSet && len(validation.NameIsDNSSubdomain(name, false)) > 0 {
		c.invalid("metadata.name", name, nameForm)
	}
	if namespace, _ := metadata["namespace"].(string); namespace != "" && len(validation.ValidateNamespaceName(namespace, false)) > 0 {
		c.invalid("metadata.namespace", namespace, namespaceForm)
	}
	labels := textsOf(metadata["labels"])
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if len(content.IsLabelKey(key)) > 0 {
			c.invalid("metadata.labels."+key, key, keyForm)
		}
		if len(content.IsLabelValue(labels[key])) > 0 {
			c.invalid("metadata.labels."+key, labels[key], labelForm)
		}
	}
	annotations := textsOf(metadata["annotations"])
	for _, key := range slices.Sorted(maps.Keys(annotations)) {
		if len(content.IsLabelKey(strings.ToLower(key))) > 0 {
			c.invalid("metadata.annotations."+key, key, keyForm)
		}
	}
	if err := validation.ValidateAnnotationsSize(annotations); err != nil {
		c.refuse("metadata.annotations", "%v", err)
	}
}

func textsOf(value any) map[string]string {
	entries, _ := value.(map[string]any)
	texts := make(map[string]string, len(entries))
	for name, entry := range entries {
		texts[name], _ = entry.(string)
	}
	return texts
}
