package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// ExplainPlaceholders returns a sentence that explains a denial, if the cause is that the client's authid or attribute does
// not fit a placeholder in the role's permissions. Otherwise it returns "". role must still have its placeholders, and
// attributes may be nil.
func ExplainPlaceholders(role *auth.Role, authID string, attributes permissions.Attributes, r Request) string {
	if attributes == nil {
		attributes = permissions.ConstantAttributes("")
	}
	return cmp.Or(explainAuthID(role, authID, attributes, r), explainAttribute(role, authID, attributes, r))
}

func allows(role *auth.Role, r Request) bool { return Decide(role, r, nil).Allows(r.Action) }

// explainAuthID returns an explanation if r is denied only because authID is not usable as a single URI component. Otherwise
// it returns "".
func explainAuthID(role *auth.Role, authID string, attributes permissions.Attributes, r Request) string {
	problem := permissions.ComponentProblem(authID)
	if authID == "" || problem == "" || !strings.Contains(r.URI, authID) {
		return ""
	}
	r.URI = strings.ReplaceAll(r.URI, authID, permissions.DummyValue)
	if allows(role.ForClient("", attributes), r) || !allows(role.ForClient(permissions.DummyValue, attributes), r) {
		return ""
	}
	return fmt.Sprintf("%s does not stand for the authid %q, because that %s", permissions.Placeholder, authID, problem)
}

// explainAttribute returns an explanation if r would be allowed with another value of the client's attribute, and otherwise
// "". The text omits the client's value, because denials are shown in the list of failed calls.
func explainAttribute(role *auth.Role, authID string, attributes permissions.Attributes, r Request) string {
	name := role.UnfilledAttribute()
	if name == "" || allows(role.ForClient(authID, attributes), r) {
		return ""
	}
	value := attributes.Get(name)
	problem := permissions.ValueProblem(value)
	others := role.AttributeValues(r.Match, r.URI)
	if problem != "" {
		others = append(others, permissions.DummyValue)
	}
	helps := func(other string) bool {
		return allows(role.ForClient(authID, permissions.ConstantAttributes(other)), r)
	}
	helped := slices.ContainsFunc(others, helps)
	if !helped && strings.Contains(value, ".") { // a value with dots spans several URI components, so try again with one that has none
		r.URI = strings.ReplaceAll(r.URI, value, permissions.DummyValue)
		helped = helps(permissions.DummyValue)
	}
	if !helped {
		return ""
	}
	return fmt.Sprintf("the permission has %s, and the client's attribute %s %s", permissions.AttributePlaceholder(name), name, cmp.Or(problem, "has another value"))
}
