package permissions

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// attributeWarnings finds the settings of a realm with which {attribute:NAME} in a permission grants a client nothing, or
// lets different clients share URIs.
func attributeWarnings(realm *v1alpha1.WampRealmSpec) (found []Finding) {
	declared := DeclaredAttributes(realm)
	byRole := map[string]string{}
	var used []string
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
			used = append(used, names[0])
		}
	}
	found = append(found, unusableValues(realm.Principals, byRole)...)
	slices.Sort(used)
	for _, name := range slices.Compact(used) {
		found = append(found, overlappingIssuers(realm.Tokens, name, byRole)...)
	}
	return found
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
func unusableValues(principals []v1alpha1.Principal, byRole map[string]string) (found []Finding) {
	for i := range principals {
		p := &principals[i]
		if p.Attributes == nil {
			continue
		}
		name := byRole[p.Role]
		value, given := p.Attributes.Values[name]
		if problem := ValueProblem(value); given && problem != "" {
			found = append(found, Finding{Field: fmt.Sprintf("spec.principals[%d].attributes", i), Text: fmt.Sprintf(
				"the value of %s %s, so %s gets nothing from %s in the role %s: choose another value",
				name, problem, p.AuthID, AttributePlaceholder(name), p.Role)})
		}
	}
	return found
}

// overlappingIssuers finds the token issuers whose users can get the same value of the attribute name as an earlier issuer's
// users, and so share their URIs. It skips issuers that cannot assign a role that uses the attribute.
func overlappingIssuers(issuers []v1alpha1.TokenIssuer, name string, byRole map[string]string) (found []Finding) {
	first := ""
	for i := range issuers {
		t := &issuers[i]
		switch {
		case t.Attributes == nil || t.Attributes.Claims[name] == "":
		case t.RoleClaim == "" && byRole[t.Role] != name:
		case first == "" || first == t.Issuer:
			first = t.Issuer
		default:
			found = append(found, Finding{Field: fmt.Sprintf("spec.tokens[%d].attributes", i), Text: fmt.Sprintf(
				"users of %s and %s can have the same %s, and then share the URIs of %s: give each issuer its own attribute, role and URIs",
				first, t.Issuer, name, AttributePlaceholder(name))})
		}
	}
	return found
}
