package config

import (
	"go.yaml.in/yaml/v3"

	_ "github.com/wamp-operator/wamp-operator/config/crd" // for package schemas
	"github.com/wamp-operator/wamp-operator/internal/schemas"
)

// RefusedByKubernetes returns the values in the documents that the API server would refuse, as *Problem. Earlier releases
// served such documents, so a router serves them with a warning.
func (d *Documents) RefusedByKubernetes() []error { return d.refused }

// NotServedAsWritten returns the errors of RefusedByKubernetes for values to which a router would give another meaning.
// wamp-router check -f fails for them.
func (d *Documents) NotServedAsWritten() []error { return d.misread }

// checkSchema compares a document that a router can serve with the CRD of its kind. The operator's documents
// come from the API server.
func (p *parser) checkSchema(f file, kind string, doc *yaml.Node) {
	if f.operator || len(p.found) > 0 {
		return
	}
	for _, v := range schemas.Check(kind, doc) {
		problem := &Problem{File: f.path, Line: v.Line, Path: v.Path, Message: v.Message + "; Kubernetes refuses this document"}
		p.docs.refused = append(p.docs.refused, problem)
		if v.Misread {
			p.docs.misread = append(p.docs.misread, problem)
		}
	}
}
