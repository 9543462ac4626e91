package config

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// kindList is the kind of the wrapper object that "kubectl get -o yaml" prints around several objects.
const kindList = "List"

// list reads each item of a List as a document. An empty List gets a warning, because kubectl prints one for a wrong
// namespace.
func (p *parser) list(f file, doc *yaml.Node) {
	// Items behind an alias or a merge key are not read, since they could make a List contain itself.
	var found []*yaml.Node
	for i := 0; i+1 < len(doc.Content); i += 2 {
		if doc.Content[i].Value == "items" {
			found = append(found, doc.Content[i+1])
		}
	}
	if len(found) != 1 || found[0].Kind != yaml.SequenceNode {
		p.problems = append(p.problems, &Problem{File: f.path, Line: doc.Line, Message: "a List needs one field items with a list of documents"})
		return
	}
	items := found[0].Content
	if len(items) == 0 {
		p.docs.advice = append(p.docs.advice, fmt.Sprintf("%s:%d: this List has no items", f.path, doc.Line))
	}
	for _, item := range items {
		p.document(f, item)
	}
}
