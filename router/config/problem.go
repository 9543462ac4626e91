package config

import (
	"errors"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Problem is an error in a configuration file or manifest, with its location and a message for the file's author.
type Problem struct {
	File      string
	Line      int    // starts at 1; 0 if the problem concerns the whole file
	Path      string // field path such as spec.roles[0].name; may be empty
	Message   string // describes the error and how to fix it
	temporary bool   // true if waiting will resolve it; see IsTemporary
	// refused is set if the problem is an unknown field or an invalid value; see RefusedFields.
	refused *v1alpha1.RouterRefusedField
}

func (p *Problem) Error() string {
	var b strings.Builder
	b.WriteString(p.File)
	if p.Line > 0 {
		fmt.Fprintf(&b, ":%d", p.Line)
	}
	b.WriteString(": ")
	if p.Path != "" {
		b.WriteString(p.Path)
		b.WriteString(": ")
	}
	b.WriteString(p.Message)
	return b.String()
}

// RefusedFields returns the unknown fields and invalid values among the problems that err joins.
func RefusedFields(err error) (fields []v1alpha1.RouterRefusedField) {
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) {
		for _, one := range joined.Unwrap() {
			fields = append(fields, RefusedFields(one)...)
		}
	} else if p, ok := errors.AsType[*Problem](err); ok && p.refused != nil {
		fields = append(fields, *p.refused)
	}
	return fields
}

// maxProblems is how many problems are reported at once: one mistake can cause hundreds.
const maxProblems = 20

// joinProblems joins up to maxProblems problems into one error. It returns nil if there are none.
func joinProblems(found []*Problem) error {
	var errs []error
	for i, p := range found {
		if i == maxProblems {
			errs = append(errs, fmt.Errorf("and %d more", len(found)-i))
			break
		}
		errs = append(errs, p)
	}
	return errors.Join(errs...)
}
