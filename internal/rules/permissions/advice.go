package permissions

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Finding is a warning about a manifest field that is valid, but does not have the effect that its author probably expects.
type Finding struct {
	// Field is the path of the field, such as spec.principals[0].authid.
	Field string
	Text  string
	// Uncertain is true if the finding applies only when a token's roleClaim selects a role that uses {authid}. The
	// manifests do not show whether that happens.
	Uncertain bool
}

// ComponentProblem returns a phrase such as "has a dot" that explains why authID cannot be a single component of a URI. It
// returns "" if it can.
func ComponentProblem(authID string) string {
	switch {
	case IsPlainComponent(authID):
		return ""
	case strings.Contains(authID, "."):
		return "has a dot"
	}
	return "is not valid as a component of a URI"
}

// Warnings finds the settings of a realm with which {authid} or {attribute:NAME} grants a client nothing.
func Warnings(realm *v1alpha1.WampRealmSpec) []Finding {
	return slices.Concat(authIDWarnings(realm), attributeWarnings(realm))
}

func authIDWarnings(realm *v1alpha1.WampRealmSpec) (found []Finding) {
	confined := rolesWith(realm, HasAuthID)
	dotRules := dotRulesOf(realm)
	anyIsDotless := slices.ContainsFunc(confined, func(role string) bool { return dotRules[role].hasAuthID })
	for i := range realm.Principals {
		p := &realm.Principals[i]
		refused := dotRules[p.Role].AuthIDRefusal(p.AuthID) != "" // see RefusedLogins
		if refused || IsPlainComponent(p.AuthID) || !slices.Contains(confined, p.Role) {
			continue
		}
		found = append(found, Finding{Field: fmt.Sprintf("spec.principals[%d].authid", i), Text: fmt.Sprintf(
			"the authid %q %s, so it gets nothing from %s in the role %s: rename the principal, or give it a role without %[3]s",
			p.AuthID, ComponentProblem(p.AuthID), Placeholder, p.Role)})
	}
	for i := range realm.Tokens {
		t := &realm.Tokens[i]
		uncertain := !slices.Contains(confined, t.Role)
		if t.AuthIDClaim != "email" || uncertain && (t.RoleClaim == "" || len(confined) == 0) {
			continue
		}
		effect := "gets nothing from " + Placeholder
		if dotRules[t.Role].hasAuthID || uncertain && anyIsDotless {
			effect = "cannot log in to a role that has a prefix with " + Placeholder
		}
		found = append(found, Finding{Field: fmt.Sprintf("spec.tokens[%d].authidClaim", i), Uncertain: uncertain, Text: fmt.Sprintf(
			"an email address has a dot, so it %s: use a claim without dots, such as sub", effect)})
	}
	return found
}

// rolesWith returns the names of the roles that have a permission for which matches is true.
func rolesWith(realm *v1alpha1.WampRealmSpec, matches func(v1alpha1.Permission) bool) (names []string) {
	for i := range realm.Roles {
		if slices.ContainsFunc(realm.Roles[i].Permissions, matches) {
			names = append(names, realm.Roles[i].Name)
		}
	}
	return names
}

// braces matches any text in braces, which may be meant as a placeholder.
var braces = regexp.MustCompile(`\{[^{}]*\}`)

// Notes finds placeholders such as {authid} in a WampRealm, WampProcedure or WampService that are misspelled, or are in a
// field where they are not expanded. For a realm, it also returns the warnings that apply only if a token's roleClaim
// selects a role that uses {authid}.
func Notes(object any) (found []Finding) {
	outside := func(field, uri string) {
		if word := braces.FindString(uri); word != "" {
			meant := Placeholder
			if isPlaceholder(word) {
				meant = word
			}
			found = append(found, Finding{Field: field, Text: fmt.Sprintf(
				"%s in the uri %q is only text: %s works in permissions alone; use match: prefix or wildcard here", word, uri, meant)})
		}
	}
	switch o := object.(type) {
	case *v1alpha1.WampProcedure:
		outside("spec.uri", o.Spec.URI)
	case *v1alpha1.WampService:
		for i := range o.Spec.Procedures {
			outside(fmt.Sprintf("spec.procedures[%d]", i), o.Spec.Procedures[i].URI)
		}
	case *v1alpha1.WampRealm:
		found = slices.DeleteFunc(Warnings(&o.Spec), func(f Finding) bool { return !f.Uncertain })
		found = append(found, notesOnRoles(&o.Spec)...)
		for i := range o.Spec.EventHistory {
			outside(fmt.Sprintf("spec.eventHistory[%d]", i), o.Spec.EventHistory[i].URI)
		}
		for i := range o.Spec.Webhooks {
			outside(fmt.Sprintf("spec.webhooks[%d]", i), o.Spec.Webhooks[i].URI)
		}
	}
	return found
}

func notesOnRoles(realm *v1alpha1.WampRealmSpec) (found []Finding) {
	for i := range realm.Roles {
		for j, p := range realm.Roles[i].Permissions {
			for _, word := range braces.FindAllString(p.URI, -1) {
				if !isPlaceholder(word) {
					found = append(found, Finding{Field: fmt.Sprintf("spec.roles[%d].permissions[%d]", i, j), Text: fmt.Sprintf(
						"%s in the uri %q is only text: the placeholders are %s and {attribute:NAME}", word, p.URI, Placeholder)})
				}
			}
		}
	}
	if a := realm.Anonymous; a != nil && slices.Contains(rolesWith(realm, HasAuthID), a.Role) {
		found = append(found, Finding{Field: "spec.anonymous.role", Text: fmt.Sprintf(
			"anonymous clients prove no authid, so they get nothing from %s in the role %s", Placeholder, a.Role)})
	}
	return found
}
