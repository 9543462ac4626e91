package config

import (
	"go.yaml.in/yaml/v3"

	_ "github.com/wamp-operator/wamp-operator/config/crd" // for package schemas
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas"
)

// RefusedByKubernetes returns the values in the documents that the API server would refuse, as *Problem. Stored files
// can have such values, so a router serves them with a warning.
func (d *Documents) RefusedByKubernetes() []error { return d.schemaViolations }

// NotServedAsWritten returns an error for each value that the API server would refuse and that a router would misinterpret,
// such as a fraction in an integer field. They make "wamp-router check -f" fail.
func (d *Documents) NotServedAsWritten() []error { return d.misreadValues }

// checkSchema validates an otherwise valid resource against its CRD's schema, and records the violations as warnings. It
// skips the operator's snapshot, whose resources the API server has already validated.
func (p *parser) checkSchema(f file, kind string, doc *yaml.Node) {
	if f.fromOperator || len(p.problems) > 0 {
		return
	}
	for _, v := range schemas.Check(kind, doc) {
		problem := &Problem{File: f.path, Line: v.Line, Path: v.Path, Message: v.Message + "; Kubernetes refuses this document"}
		p.docs.schemaViolations = append(p.docs.schemaViolations, problem)
		if v.Misread {
			p.docs.misreadValues = append(p.docs.misreadValues, problem)
		}
	}
}
