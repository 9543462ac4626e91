package schemas

import (
	"strings"
	"sync"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types"
	"go.yaml.in/yaml/v3"
	"k8s.io/apiserver/pkg/cel/library"
)

// environment has those of the API server's CEL functions that the CRDs use.
var environment = sync.OnceValues(func() (*cel.Env, error) {
	return cel.NewEnv(cel.Variable("self", cel.DynType), library.Quantity(), library.IP(), library.CIDR(), library.URLs(), library.Lists())
})

// Rule is a validation rule in CEL.
type Rule struct {
	Source    string `yaml:"rule"`
	Message   string `yaml:"message"`
	FieldPath string `yaml:"fieldPath"`
	// program compiles the rule at its first use, since a manifest needs few of its CRD's rules. It is nil for a transition
	// rule (one that needs oldSelf), which does not apply to a new object.
	program func() (cel.Program, error)
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (r *Rule) UnmarshalYAML(n *yaml.Node) error {
	type plain Rule
	err := n.Decode((*plain)(r))
	// A file is checked as a new object, so only the rest of a rule that exempts updates decides.
	source := strings.TrimPrefix(r.Source, "oldSelf.hasValue() || ")
	if !strings.Contains(source, "oldSelf") {
		r.program = sync.OnceValues(func() (cel.Program, error) { return compile(source) })
	}
	return err
}

func compile(source string) (cel.Program, error) {
	env, err := environment()
	if err != nil {
		return nil, err
	}
	checked, issues := env.Compile(source)
	if err := issues.Err(); err != nil {
		return nil, err
	}
	return env.Program(checked)
}

// holds reports whether a new object's value passes the rule. As in the API server, a failed evaluation does not pass.
func (r *Rule) holds(self any) bool {
	if r.program == nil {
		return true
	}
	program, err := r.program()
	if err != nil {
		panic("compiling a rule of an embedded CRD: " + err.Error())
	}
	result, _, err := program.Eval(map[string]any{"self": self})
	return err == nil && result == types.True
}

func (c *checker) rules(value any, s *Schema, path string) {
	for _, rule := range s.Rules {
		switch {
		case rule.holds(value):
		case s.Type == "object", s.Type == "array":
			c.refuse(path+rule.FieldPath, "%s", rule.Message)
		default:
			c.refuse(path, "%s is not valid: %s", quote(value), rule.Message)
		}
	}
}
