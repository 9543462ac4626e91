package permissions

import (
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestRefusedLogins(t *testing.T) {
	const roles = `roles: [{name: prefix, permissions: [{uri: "user.{authid}.", match: prefix}]}, {name: exact, permissions: [{uri: "user.{authid}"}]}]`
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
	} {
		var realm v1alpha1.WampRealm
		if err := yaml.UnmarshalStrict([]byte(roles+"\n"+c.spec), &realm.Spec); err != nil {
			t.Fatal(err)
		}
		realm.Annotations = map[string]string{SameUsersAnnotation: c.sameUsers}
		checkFindings(t, c.spec+", same users: "+c.sameUsers, RefusedLogins(&realm), c.want)
	}
}
