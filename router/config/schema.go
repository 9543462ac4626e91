package config

import (
	"go.yaml.in/yaml/v3"

	_ "github.com/wamp-operator/wamp-operator/config/crd" // for package schemas
	"github.com/wamp-operator/wamp-operator/internal/hidden"
	"github.com/wamp-operator/wamp-operator/internal/schemas"
)

// refusedByKubernetes are the values in the documents that the API server would refuse, as *Problem. Earlier releases
// served such documents, so a router serves them with a warning. wamp-router check -f fails.
type refusedByKubernetes = hidden.Field[[]error] //nolint:unused // read through hidden.Of

// checkSchema compares a document that a router can serve with the CRD of its kind. The operator's documents
// come from the API server.
func (p *parser) checkSchema(f file, kind string, doc *yaml.Node) {
	if f.operator || len(p.found) > 0 {
		return
	}
	refused := hidden.Of(p.docs)
	for _, v := range schemas.Check(kind, doc) {
		*refused = append(*refused, &Problem{File: f.path, Line: v.Line, Path: v.Path, Message: v.Message + "; Kubernetes refuses this document"})
	}
}
