package permissions

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// This file has the rules that refuse a log-in because it would give the client the identity or the URIs of another user.

// RefusedLogins finds the principals, token issuers and authenticators of a realm that cannot log anyone in because of their
// authids or attributes.
func RefusedLogins(realm *v1alpha1.WampRealm) (found []Finding) {
	dotRules := dotRulesOf(&realm.Spec)
	for i := range realm.Spec.Principals {
		p := &realm.Spec.Principals[i]
		rule := dotRules[p.Role]
		if text := rule.AuthIDRefusal(p.AuthID); text != "" {
			found = append(found, Finding{Field: fmt.Sprintf("spec.principals[%d].authid", i), Text: text})
		}
		if p.Attributes == nil {
			continue
		}
		if text := rule.ValueRefusal(p.Attributes.Values[rule.Attribute]); text != "" {
			found = append(found, Finding{Field: fmt.Sprintf("spec.principals[%d].attributes", i), Text: text})
		}
	}
	issuers, authenticators := Sources(realm)
	for _, source := range slices.Concat(issuers, authenticators) {
		if source.refusal != "" {
			found = append(found, Finding{Field: source.field, Text: source.refusal})
		}
	}
	return found
}

// DotRule refuses the clients of a role that has a placeholder in a prefix permission, if their value for it has a dot. Such a
// prefix gives john the URIs of john.doe, and the tenant acme those of acme.eu. The zero value refuses nobody.
type DotRule struct {
	role      string
	hasAuthID bool
	// Attribute is the NAME of the {attribute:NAME} in a prefix permission, or empty.
	Attribute string
}

// DotRuleOf returns the rule for a role that EffectiveRole has returned.
func DotRuleOf(role *v1alpha1.Role) DotRule {
	rule := DotRule{role: role.Name}
	for _, p := range role.Permissions {
		if p.Match != v1alpha1.PatternPrefix {
			continue
		}
		rule.hasAuthID = rule.hasAuthID || HasAuthID(p)
		if names := AttributesOf(p); len(names) > 0 {
			rule.Attribute = names[0]
		}
	}
	return rule
}

// dotRulesOf maps the name of each role of a realm to its rule.
func dotRulesOf(realm *v1alpha1.WampRealmSpec) map[string]DotRule {
	rules := make(map[string]DotRule, len(realm.Roles))
	for _, role := range realm.Roles {
		rules[role.Name] = DotRuleOf(new(EffectiveRole(role)))
	}
	return rules
}

// AuthIDRefusal explains why a client with that authid cannot have the role, or returns "".
func (r DotRule) AuthIDRefusal(authID string) string {
	head, _, hasDot := strings.Cut(authID, ".")
	if !r.hasAuthID || !hasDot {
		return ""
	}
	return fmt.Sprintf("the authid %.200q has a dot, so it cannot log in to the role %s, whose prefix with %s gives its URIs to %.200q: "+
		"use an authid without dots, or a role without such a prefix", authID, r.role, Placeholder, head)
}

// ValueRefusal explains why a client with that value of r.Attribute cannot have the role, or returns "". The text is logged, so it
// omits the value.
func (r DotRule) ValueRefusal(value string) string {
	if r.Attribute == "" || !strings.Contains(value, ".") || isListOrObject(value) {
		return ""
	}
	return fmt.Sprintf("the value of %s has a dot, so it cannot log in to the role %s, whose prefix with %s gives its URIs to a shorter value: "+
		"use values without dots, or a role without such a prefix", r.Attribute, r.role, AttributePlaceholder(r.Attribute))
}
