package schemas

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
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

// metadata validates a document's name, namespace, labels and annotations as the API server does.
func (c *checker) metadata(document *yaml.Node) {
	_, top := fieldsOf(resolveAlias(document))
	if top["metadata"] == nil {
		return
	}
	names, values := fieldsOf(top["metadata"])
	for _, name := range names {
		n := values[name]
		path := field.NewPath("metadata", name)
		var messages []string
		var errs field.ErrorList
		switch {
		case name == "name":
			messages = validation.NameIsDNSSubdomain(n.Value, false)
		case name == "namespace" && n.Value != "":
			messages = validation.ValidateNamespaceName(n.Value, false)
		case name == "labels":
			errs = metav1validation.ValidateLabels(textsOf(n), path)
		case name == "annotations":
			errs = validation.ValidateAnnotations(textsOf(n), path)
		}
		for i, message := range messages {
			messages[i] = fmt.Sprintf("%q is not valid: %s", n.Value, message)
		}
		for _, err := range errs {
			messages = append(messages, err.ErrorBody())
		}
		slices.Sort(messages) // errors about labels and annotations come in random order
		for _, message := range messages {
			c.refuse(n, path.String(), "%s", message)
		}
	}
}

func textsOf(n *yaml.Node) map[string]string {
	texts := map[string]string{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		texts[n.Content[i].Value] = ""
	}
	_, values := fieldsOf(n)
	for name, value := range values {
		texts[name] = value.Value
	}
	return texts
}
