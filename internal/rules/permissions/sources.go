package permissions

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// A realm's users come from sources: each token issuer, the authenticators together, and the principals. Two sources can both
// have a user 42, or a tenant 1. Unless SameUsersAnnotation lists both, they must therefore differ in authidPrefix and in the
// attributes that they fill, or the later one is refused. Authenticators come after the issuers, and have no prefix. Principals
// are written out, so only their own authids are reserved.

// Source holds the rules for the log-ins of one entry of spec.tokens or spec.authenticators.
type Source struct {
	// name is the entry of SameUsersAnnotation: the issuer, or AuthenticatorsEntry.
	name       string
	field      string
	prefix     string
	attributes map[string]string
	// refusal explains why all log-ins are refused, or is empty.
	refusal string
	// foreignPrefixes maps each authidPrefix that extends prefix to its issuer, if that has other users.
	foreignPrefixes map[string]string
	// hasPrincipals is true if the principals are users of this source.
	hasPrincipals bool
}

// Sources returns the rules for each entry of spec.tokens and spec.authenticators.
func Sources(realm *v1alpha1.WampRealm) (issuers, authenticators []Source) {
	var all []Source
	for i := range realm.Spec.Tokens {
		t := &realm.Spec.Tokens[i]
		source := Source{name: t.Issuer, field: fmt.Sprintf("spec.tokens[%d]", i), prefix: t.AuthIDPrefix}
		if t.Attributes != nil {
			source.attributes = t.Attributes.Claims
		}
		all = append(all, source)
	}
	for i := range realm.Spec.Authenticators {
		source := Source{name: AuthenticatorsEntry, field: fmt.Sprintf("spec.authenticators[%d]", i)}
		if declared := realm.Spec.Authenticators[i].Attributes; declared != nil {
			source.attributes = declared.Fields
		}
		all = append(all, source)
	}
	same := sameUsersOf(realm)
	for i := range all {
		source := &all[i]
		source.hasPrincipals = same.has(source.name, PrincipalsEntry)
		source.foreignPrefixes = map[string]string{}
		for j := range all {
			other := &all[j]
			if same.has(source.name, other.name) {
				continue
			}
			if other.prefix != source.prefix && strings.HasPrefix(other.prefix, source.prefix) {
				source.foreignPrefixes[other.prefix] = other.name
			}
			// A refused source has no users, so it causes no further refusal.
			if j < i && other.refusal == "" && source.refusal == "" {
				source.refusal = source.conflictWith(other)
			}
		}
	}
	return all[:len(realm.Spec.Tokens)], all[len(realm.Spec.Tokens):]
}

// conflictWith explains why s is refused beside an earlier issuer with other users, or returns "".
func (s *Source) conflictWith(earlier *Source) string {
	logins := "tokens of " + s.name
	prefixAdvice := "give it its own authidPrefix"
	if s.name == AuthenticatorsEntry {
		logins = "log-ins by the authenticator"
		prefixAdvice = "give that issuer an authidPrefix"
	}
	if s.prefix == earlier.prefix {
		return fmt.Sprintf("%s are refused, because its users could have the authids of users of %s: %s, %s",
			logins, earlier.name, prefixAdvice, sameUsersAdvice(earlier.name, s.name))
	}
	for _, name := range slices.Sorted(maps.Keys(s.attributes)) {
		if _, shared := earlier.attributes[name]; shared {
			return fmt.Sprintf("%s are refused, because its users could have the same %s as users of %s: give each its own attribute, %s",
				logins, name, earlier.name, sameUsersAdvice(earlier.name, s.name))
		}
	}
	return ""
}

// Refusal explains why the source cannot log a client in with that authid, or returns "". isPrincipal says whether a principal
// of the realm has the authid.
func (s *Source) Refusal(authID string, isPrincipal bool) string {
	if s.refusal != "" {
		return s.refusal
	}
	if isPrincipal && !s.hasPrincipals {
		advice := "give the issuer an authidPrefix"
		if s.name == AuthenticatorsEntry {
			advice = "let the authenticator answer with another authid"
		}
		return fmt.Sprintf("the authid %.200q is that of a principal: %s, %s", authID, advice, sameUsersAdvice(s.name, PrincipalsEntry))
	}
	for prefix, issuer := range s.foreignPrefixes {
		if strings.HasPrefix(authID, prefix) {
			return fmt.Sprintf("the authid begins with %q, the authidPrefix of another issuer: choose prefixes that no other authid begins with, %s",
				prefix, sameUsersAdvice(issuer, s.name))
		}
	}
	return ""
}

func sameUsersAdvice(source, other string) string {
	return fmt.Sprintf("or add %q to the WampRealm's annotation %s if their users are the same", source+" "+other, SameUsersAnnotation)
}
