package config

import "slices"

// kindList is the kind of the wrapper object that "kubectl get -o yaml" prints around several objects.
const kindList = "List"

// list reads each item of a List as a document. An empty List gets a warning, because kubectl prints one for a wrong
// namespace.
func (p *parser) list(f file, doc *document) {
	if problem := doc.convert(); problem != nil {
		p.problems = append(p.problems, problem)
		return
	}
	written := 0
	for pair := range slices.Chunk(doc.Content, 2) {
		if pair[0].Value == "items" {
			written++
		}
	}
	nodes := valueOf(doc.Node, "items").Content
	items, isList := doc.object["items"].([]any)
	if written > 1 || !isList || len(items) != len(nodes) {
		p.problems = append(p.problems, doc.problem("", "a List needs one field items with a list of documents"))
		return
	}
	if len(items) == 0 {
		p.docs.advice = append(p.docs.advice, doc.problem("", "this List has no items").Error())
	}
	for i, item := range items {
		object, _ := item.(map[string]any)
		p.document(f, &document{Node: resolveAlias(nodes[i]), file: doc.file, object: object})
	}
}
