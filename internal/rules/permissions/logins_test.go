package permissions

import (
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestRefusedLogins(t *testing.T) {
	const roles = `roles: [{name: prefix, permissions: [{uri: "user.{authid}.", match: prefix}]}, {name: exact, permissions: [{uri: "user.{authid}"}]},
  {name: tenant, permissions: [{uri: "shop.{attribute:tenant}.", match: prefix}]}, {name: star, permissions: [{uri: "user.{authid}.*"}]}]`
	const claims, fields = "attributes: {claims: {tenant: org}}", "attributes: {fields: {tenant: org}}"
	for _, c := range []struct{ spec, sameUsers, want string }{
		{"principals: [{authid: john, role: prefix}, {authid: john.doe, role: exact}]", "", ""},
		{"principals: [{authid: john.doe, role: prefix}]", "", `spec.principals[0].authid the authid "john.doe" has a dot`},
		{"tokens: [{issuer: a}, {issuer: b}]", "", "spec.tokens[1] tokens of b are refused"},
		{"tokens: [{issuer: a}, {issuer: b}]", "b\na", ""},
		{"tokens: [{issuer: a}, {issuer: b}]", "b", "tokens of b are refused"},
		{"tokens: [{issuer: a}, {issuer: b}, {issuer: c}]", "a b", "tokens of c are refused"},
		{"tokens: [{issuer: a}, {issuer: b, authidPrefix: x}]", "", ""},
		{"tokens: [{issuer: a, authidPrefix: x}, {issuer: b}]", "", ""},
		{"tokens: [{issuer: a, authidPrefix: x}, {issuer: b, authidPrefix: x}]", "", "tokens of b are refused"},
		{"tokens: [{issuer: a, audience: x}, {issuer: b}, {issuer: a, audience: z}]", "", "tokens of b are refused"},
		{"principals: [{authid: john.doe, role: star}]", "", "has a dot"},
		{"principals: [{authid: ann, role: tenant, attributes: {values: {tenant: acme.eu}}}]", "", "spec.principals[0].attributes the value of tenant has a dot"},
		{"principals: [{authid: ann, role: prefix, attributes: {values: {tenant: acme.eu}}}]", "", ""},
		{"tokens: [{issuer: a}]\nauthenticators: [{}]", "", "spec.authenticators[0] log-ins by the authenticator are refused"},
		{"tokens: [{issuer: a}]\nauthenticators: [{}]", "a authenticators", ""},
		{"tokens: [{issuer: a, authidPrefix: x}]\nauthenticators: [{}]", "", ""},
		{"principals: [{authid: ann}]\nauthenticators: [{procedure: a, " + fields + "}, {procedure: b, " + fields + "}]", "", ""},
		{"tokens: [{issuer: a, authidPrefix: x, " + claims + "}]\nauthenticators: [{}, {" + fields + "}]", "", "spec.authenticators[1]"},
		{"tokens: [{issuer: a, " + claims + "}, {issuer: b, authidPrefix: x, " + claims + "}]", "", "could have the same tenant as users of a"},
		{"tokens: [{issuer: a, " + claims + "}, {issuer: b, authidPrefix: x, " + claims + "}]", "a b", ""},
		{"tokens: [{issuer: a, " + claims + "}, {issuer: a, audience: z, " + claims + "}]", "", ""},
		{"tokens: [{issuer: a, " + claims + "}]\nprincipals: [{authid: ann, attributes: {values: {tenant: acme}}}]", "", ""},
	} {
		var realm v1alpha1.WampRealm
		if err := yaml.UnmarshalStrict([]byte(roles+"\n"+c.spec), &realm.Spec); err != nil {
			t.Fatal(err)
		}
		realm.Annotations = map[string]string{SameUsersAnnotation: c.sameUsers}
		checkFindings(t, c.spec+", same users: "+c.sameUsers, RefusedLogins(&realm), c.want)
	}
}
