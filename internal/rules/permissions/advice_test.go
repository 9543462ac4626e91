package permissions

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const roles = `roles: [{name: own, permissions: [{uri: "user.{authid}.inbox"}]}, {name: plain}]` + "\n"

func checkFindings(t *testing.T, spec string, found []Finding, want string) {
	t.Helper()
	if want == "" && len(found) > 0 || want != "" && (len(found) != 1 || !strings.Contains(fmt.Sprint(found[0]), want)) {
		t.Errorf("%s: findings = %v, want %q", spec, found, want)
	}
}

func TestWarnings(t *testing.T) {
	for spec, want := range map[string]string{
		"principals: [{authid: john, role: own}, {authid: john.doe, role: plain}]": "",
		"principals: [{authid: john.doe, role: own}]":                              `"john.doe" has a dot`,
		"principals: [{authid: 'a#b', role: own}]":                                 "not valid as a component",
		"principals: [{authid: jane.doe, role: own}]":                              "or give it a role without {authid}",
		"tokens: [{issuer: a, authidClaim: email, role: own}]":                     "spec.tokens[0].authidClaim",
		"tokens: [{issuer: a, authidClaim: email, roleClaim: groups}]":             "spec.tokens[0].authidClaim",
		"tokens: [{issuer: a, authidClaim: email, role: plain}]":                   "",
	} {
		var realm v1alpha1.WampRealmSpec
		if err := yaml.UnmarshalStrict([]byte(roles+spec), &realm); err != nil {
			t.Fatal(err)
		}
		checkFindings(t, spec, Warnings(&realm), want)
		realm.Roles = realm.Roles[1:]
		checkFindings(t, spec+" without the placeholder", Warnings(&realm), "")
	}
}

func TestNotes(t *testing.T) {
	for _, c := range []struct {
		object     any
		spec, want string
	}{
		{new(v1alpha1.WampRealm), roles + "anonymous: {role: plain}", ""},
		{new(v1alpha1.WampRealm), roles + "anonymous: {role: own}", "spec.anonymous.role"},
		{new(v1alpha1.WampRealm), `roles: [{permissions: [{uri: "a.{authId}"}]}]`, "{authId}"},
		{new(v1alpha1.WampRealm), `roles: [{permissions: [{uri: "{authrole}.{authid}"}]}]`, "{authrole} in"},
		{new(v1alpha1.WampRealm), `eventHistory: [{uri: "a.{authid}"}]`, "spec.eventHistory[0]"},
		{new(v1alpha1.WampRealm), `webhooks: [{uri: "a.{authid}"}]`, "spec.webhooks[0]"},
		{new(v1alpha1.WampProcedure), `uri: "a.{authid}.b"`, "spec.uri"},
		{new(v1alpha1.WampProcedure), `uri: a.authid.b`, ""},
		{new(v1alpha1.WampService), `procedures: [{uri: a}, {uri: "a.{authid}."}]`, "spec.procedures[1]"},
	} {
		if err := yaml.UnmarshalStrict([]byte("spec:\n  "+strings.ReplaceAll(c.spec, "\n", "\n  ")), c.object); err != nil {
			t.Fatal(err)
		}
		checkFindings(t, c.spec, Notes(c.object), c.want)
	}
}

func TestWarningsAboutAttributes(t *testing.T) {
	const (
		role   = `roles: [{name: own, permissions: [{uri: "shop.{attribute:tenant}."}]}, {name: plain}]` + "\n"
		fields = "\nauthenticators: [{attributes: {fields: {tenant: a, region: b}}}]"
	)
	for _, c := range []struct{ spec, want string }{
		{role, "no log-in declares the attribute tenant"},
		{role + fields, ""},
		{role + "principals: [{authid: ann, role: own, attributes: {values: {tenant: acme.eu}}}]", "the value of tenant has a dot"},
		{role + "principals: [{authid: ann, role: plain, attributes: {values: {tenant: acme.eu}}}]", ""},
		{`roles: [{permissions: [{uri: "{attribute:tenant}"}, {uri: "{attribute:region}"}]}]` + fields, "use one attribute"},
		{`roles: [{permissions: [{uri: "shop-{attribute:tenant}"}]}]` + fields, "as a whole component"},
	} {
		var realm v1alpha1.WampRealm
		if err := yaml.UnmarshalStrict([]byte(c.spec), &realm.Spec); err != nil {
			t.Fatal(err)
		}
		checkFindings(t, c.spec, Warnings(&realm.Spec), c.want)
		checkFindings(t, c.spec, Notes(&realm), "")
	}
}
