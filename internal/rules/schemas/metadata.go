package schemas

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/validation"
	metav1validation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// metadataSchema describes the metadata fields that users write. CRDs contain no schema for them, because the API server
// validates metadata itself.
var metadataSchema = &Schema{Type: "object", Properties: map[string]*Schema{
	"name":        {Type: "string"},
	"namespace":   {Type: "string"},
	"labels":      {Type: "object", Values: &Schema{Type: "string"}},
	"annotations": {Type: "object", Values: &Schema{Type: "string"}},
}}

// metadata validates an object's name, namespace, labels and annotations as the API server does.
func (c *checker) metadata(metadata map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(metadata)) {
		value := metadata[name]
		text, _ := value.(string)
		path := field.NewPath("metadata", name)
		var messages []string
		var errs field.ErrorList
		switch {
		case name == "name" && value != nil:
			messages = validation.NameIsDNSSubdomain(text, false)
		case name == "namespace" && text != "":
			messages = validation.ValidateNamespaceName(text, false)
		case name == "labels":
			errs = metav1validation.ValidateLabels(textsOf(value), path)
		case name == "annotations":
			errs = validation.ValidateAnnotations(textsOf(value), path)
		}
		for i, message := range messages {
			messages[i] = fmt.Sprintf("%q is not valid: %s", text, message)
		}
		for _, err := range errs {
			messages = append(messages, err.ErrorBody())
		}
		slices.Sort(messages) // errors about labels and annotations come in random order
		for _, message := range messages {
			c.refuse(path.String(), "%s", message)
		}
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
