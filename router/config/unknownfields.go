package config

import (
	"cmp"
	"fmt"

	"go.yaml.in/yaml/v3"
)

// unknownFields collects the fields of procedures and services in the operator's snapshot that this router does not support.
// During an upgrade some routers are older than the operator, and one new field must not invalidate the whole snapshot. In
// users' manifests an unknown field is an error, because it is a mistake there. Unknown fields of realms, Secrets and the
// cluster are always errors, because they may restrict access.
type unknownFields struct {
	fields []*unknownField
	byPath map[string]*unknownField
}

type unknownField struct {
	path      string
	first     string // first resource with the field, such as "service shop/orders"
	resources int
}

// recorderFor returns a callback that records the unknown fields of doc. It returns nil for a user's manifest, in which
// unknown fields are errors. noun is the word for doc's kind in warnings.
func (u *unknownFields) recorderFor(f file, doc *document, noun string) func(path string) {
	if !f.fromOperator {
		return nil
	}
	return func(path string) {
		known := u.byPath[path]
		if known == nil {
			if u.byPath == nil {
				u.byPath = map[string]*unknownField{}
			}
			known = &unknownField{path: path, first: noun + " " + nameOf(doc.Node)}
			u.byPath[path] = known
			u.fields = append(u.fields, known)
		}
		known.resources++
	}
}

// warnings returns one warning for each unknown field, regardless of how many resources set it.
func (u *unknownFields) warnings() []string {
	var all []string
	for _, f := range u.fields {
		who := f.first
		switch {
		case f.resources == 2:
			who += " and one more"
		case f.resources > 2:
			who += fmt.Sprintf(" and %d more", f.resources-1)
		}
		all = append(all, fmt.Sprintf("%s of %s is not known to this version of the router and has no effect: upgrade the router", f.path, who))
	}
	return all
}

// nameOf returns a resource's namespace/name, or only its name if it has no namespace.
func nameOf(doc *yaml.Node) string {
	metadata := valueOf(doc, "metadata")
	name := cmp.Or(valueOf(metadata, "name").Value, "without a name")
	if namespace := valueOf(metadata, "namespace").Value; namespace != "" {
		return namespace + "/" + name
	}
	return name
}
