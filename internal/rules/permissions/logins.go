package permissions

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// This file has the rules that refuse a log-in because its authid would give it the identity or the URIs of another user.

// SameUsersAnnotation lists token issuers of a WampRealm, separated by white space, whose equal authids mean the same user.
const SameUsersAnnotation = "wamp-operator.io/same-users"

// PrincipalsEntry is the entry of SameUsersAnnotation for the realm's principals. It cannot be an issuer, which is a URL.
const PrincipalsEntry = "principals"

// RefusedLogins finds the principals and token issuers of a realm that cannot log anyone in because of their authids.
func RefusedLogins(realm *v1alpha1.WampRealm) (found []Finding) {
	for i := range realm.Spec.Principals {
		p := &realm.Spec.Principals[i]
		if strings.Contains(p.AuthID, ".") && slices.Contains(rolesWith(&realm.Spec, IsAuthIDPrefix), p.Role) {
			found = append(found, Finding{Field: fmt.Sprintf("spec.principals[%d].authid", i), Text: DottedAuthIDRefusal(p.AuthID, p.Role)})
		}
	}
	for i := range realm.Spec.Tokens {
		if text := IssuerRefusal(realm, i); text != "" {
			found = append(found, Finding{Field: fmt.Sprintf("spec.tokens[%d]", i), Text: text})
		}
	}
	return found
}

// IsAuthIDPrefix reports whether a permission is a prefix with {authid}. Such a prefix gives john the URIs of john.doe.
func IsAuthIDPrefix(p v1alpha1.Permission) bool {
	return p.Match == v1alpha1.PatternPrefix && HasAuthID(p)
}

// DottedAuthIDRefusal explains why an authid with a dot cannot log in to a role that has a prefix with {authid}.
func DottedAuthIDRefusal(authID, role string) string {
	head, _, _ := strings.Cut(authID, ".")
	return fmt.Sprintf("the authid %.200q has a dot, so it cannot log in to the role %s, whose prefix with %s gives its URIs to %.200q: "+
		"use an authid without dots, or a role without such a prefix", authID, role, Placeholder, head)
}

// IssuerRefusal explains why the tokens of spec.tokens[index] are refused, or returns "". They are refused if an earlier
// issuer has other users and the same authidPrefix.
func IssuerRefusal(realm *v1alpha1.WampRealm, index int) string {
	t := &realm.Spec.Tokens[index]
	// The first entry with a prefix owns it. Comparing only with that entry keeps one refusal from causing another.
	first := slices.IndexFunc(realm.Spec.Tokens, func(e v1alpha1.TokenIssuer) bool { return e.AuthIDPrefix == t.AuthIDPrefix })
	owner := realm.Spec.Tokens[first].Issuer
	if haveSameUsers(realm, owner, t.Issuer) {
		return ""
	}
	return fmt.Sprintf("tokens of %s are refused, because its users could have the authids of users of %s: give it its own authidPrefix, "+
		"or list both issuers in the WampRealm's annotation %s if their users are the same", t.Issuer, owner, SameUsersAnnotation)
}

// ForeignPrefixes returns the values of authidPrefix with which no authid of spec.tokens[index] may begin. They extend its own
// prefix, and belong to issuers with other users.
func ForeignPrefixes(realm *v1alpha1.WampRealm, index int) (prefixes []string) {
	t := &realm.Spec.Tokens[index]
	for i := range realm.Spec.Tokens {
		other := &realm.Spec.Tokens[i]
		extends := other.AuthIDPrefix != t.AuthIDPrefix && strings.HasPrefix(other.AuthIDPrefix, t.AuthIDPrefix)
		if extends && !haveSameUsers(realm, other.Issuer, t.Issuer) {
			prefixes = append(prefixes, other.AuthIDPrefix)
		}
	}
	return prefixes
}

// SharesUsersWithPrincipals reports whether a token of an issuer may have the authid of a principal.
func SharesUsersWithPrincipals(realm *v1alpha1.WampRealm, issuer string) bool {
	return haveSameUsers(realm, issuer, PrincipalsEntry)
}

func haveSameUsers(realm *v1alpha1.WampRealm, issuer, other string) bool {
	listed := strings.Fields(realm.Annotations[SameUsersAnnotation])
	return issuer == other || slices.Contains(listed, issuer) && slices.Contains(listed, other)
}

// userSourcesOf returns the distinct names of a realm's token issuers, and PrincipalsEntry if it has principals.
func userSourcesOf(realm *v1alpha1.WampRealm) (names []string) {
	for i := range realm.Spec.Tokens {
		names = append(names, realm.Spec.Tokens[i].Issuer)
	}
	if len(realm.Spec.Principals) > 0 {
		names = append(names, PrincipalsEntry)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// SameUsersForSnapshot returns the value of SameUsersAnnotation for the operator's snapshot, and whether the snapshot needs
// it. A realm with several sources of users always does, even if the value is empty; see RestoreSameUsers.
func SameUsersForSnapshot(realm *v1alpha1.WampRealm) (value string, needed bool) {
	sources := userSourcesOf(realm)
	needed = len(sources) > 1
	listed := strings.Fields(realm.Annotations[SameUsersAnnotation])
	return strings.Join(slices.DeleteFunc(sources, func(name string) bool { return !slices.Contains(listed, name) }), " "), needed
}

// RestoreSameUsers completes a realm of a snapshot. The operator of 0.15.0 treats all users with one authid as the same, and
// does not copy SameUsersAnnotation. Routers read its snapshots during an upgrade and a rollback, and must then not refuse
// the issuers that the WampRealm lists there.
func RestoreSameUsers(realm *v1alpha1.WampRealm) {
	if sources := userSourcesOf(realm); len(sources) > 1 && !metav1.HasAnnotation(realm.ObjectMeta, SameUsersAnnotation) {
		metav1.SetMetaDataAnnotation(&realm.ObjectMeta, SameUsersAnnotation, strings.Join(sources, " "))
	}
}
