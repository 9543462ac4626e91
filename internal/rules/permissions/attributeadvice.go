package permissions

import (
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// attributeWarnings finds the settings of a realm with which {attribute:NAME} in a permission grants a client nothing.
func attributeWarnings(realm *v1alpha1.WampRealmSpec) (found []Finding) {
	declared := DeclaredAttributes(realm)
	byRole := map[string]string{}
	for i, role := range realm.Roles {
		field := fmt.Sprintf("spec.roles[%d]", i)
		for j, p := range role.Permissions {
			if text := permissionProblem(p, declared); text != "" {
				found = append(found, Finding{Field: fmt.Sprintf("%s.permissions[%d]", field, j), Text: text})
			}
		}
		switch names := AttributesOf(role.Permissions...); {
		case len(names) > 1:
			found = append(found, Finding{Field: field, Text: fmt.Sprintf(
				"the role %s uses the attributes %s, so it gets nothing from any of them: use one attribute in a role",
				role.Name, strings.Join(names, " and "))})
		case len(names) == 1:
			byRole[role.Name] = names[0]
		}
	}
	return append(found, unusableValues(realm, byRole)...)
}

// permissionProblem explains why an {attribute:NAME} in p has no effect, or returns "". declared is the set of the realm's
// attribute names.
func permissionProblem(p v1alpha1.Permission, declared map[string]bool) string {
	for component := range strings.SplitSeq(p.URI, ".") {
		switch name := AttributeIn(component); {
		case name == "" && strings.Contains(component, attributePrefix):
			return fmt.Sprintf("%s in the uri %q is only text: write {attribute:NAME} as a whole component, between dots", component, p.URI)
		case name != "" && !declared[name]:
			return fmt.Sprintf("no log-in declares the attribute %s, so nobody gets anything from %s: "+
				"add it to the attributes of a principal, issuer or authenticator", name, component)
		}
	}
	return ""
}

// unusableValues finds the principals whose attribute value cannot be a component of a URI. byRole maps each role to the
// attribute that its permissions use. The findings are logged, so they omit the values.
func unusableValues(realm *v1alpha1.WampRealmSpec, byRole map[string]string) (found []Finding) {
	dotRules := dotRulesOf(realm)
	for i := range realm.Principals {
		p := &realm.Principals[i]
		if p.Attributes == nil {
			continue
		}
		name := byRole[p.Role]
		value, given := p.Attributes.Values[name]
		refused := dotRules[p.Role].ValueRefusal(value) != "" // see RefusedLogins
		if problem := ValueProblem(value); given && !refused && problem != "" {
			found = append(found, Finding{Field: fmt.Sprintf("spec.principals[%d].attributes", i), Text: fmt.Sprintf(
				"the value of %s %s, so %s gets nothing from %s in the role %s: choose another value",
				name, problem, p.AuthID, AttributePlaceholder(name), p.Role)})
		}
	}
	return found
}
