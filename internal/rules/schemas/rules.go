package schemas

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/internal/rules/schemas/cel"
)

// Rule is a validation rule in CEL.
type Rule struct {
	Source    string `yaml:"rule"`
	Message   string `yaml:"message"`
	FieldPath string `yaml:"fieldPath"`
	// program is the compiled rule. It is nil for a transition rule (one that needs oldSelf), which does not apply to a new
	// object.
	program *cel.Program
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (r *Rule) UnmarshalYAML(n *yaml.Node) error {
	type plain Rule
	err := n.Decode((*plain)(r))
	// A file is checked as a new object, so only the rest of a rule that exempts updates decides.
	source := strings.TrimPrefix(r.Source, "oldSelf.hasValue() || ")
	if err != nil || strings.Contains(source, "oldSelf") {
		return err
	}
	program, err := cel.Compile(source)
	r.program = &program
	return err
}

func (c *checker) rules(n *yaml.Node, s *Schema, path string, value any) {
	for _, rule := range s.Rules {
		switch {
		case rule.program == nil || rule.program.Holds(value):
		case n.Kind == yaml.ScalarNode:
			c.refuse(n, path, "%q is not valid: %s", n.Value, rule.Message)
		default:
			c.refuse(n, path+rule.FieldPath, "%s", rule.Message)
		}
	}
}
