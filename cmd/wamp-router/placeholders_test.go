package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestCheckFailsForADottedAuthIDAndNotesAMisspelledPlaceholder(t *testing.T) {
	const realm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: users}
spec:
  clusterRef: {name: any}
  realm: users
  roles: [{name: user, permissions: [{uri: "user.{authid}.inbox", allow: [subscribe]}]}]
  principals: [{authid: john, role: user, certificate: {names: [john]}}]
`
	for _, c := range []struct {
		right, wrong, want string
		fails              bool
	}{
		{"authid: john", "authid: john.doe", `:9: spec.principals[0].authid: the authid "john.doe" has a dot`, true},
		{"{authid}", "{authId}", "note: realm users: spec.roles[0].permissions[0]: {authId}", false},
	} {
		var out strings.Builder
		err := run(t.Context(), &out, "check", "--strict", "-f", file(t, "realm.yaml", strings.Replace(realm, c.right, c.wrong, 1)))
		if (err != nil) != c.fails || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: check returned %v, want failure = %t and %q:\n%s", c.wrong, err, c.fails, c.want, &out)
		}
	}
}

func TestCheckFailsOnlyForTokensThatAreKnownToHaveUnusableAuthIDs(t *testing.T) {
	const realm = `
apiVersion: v1
kind: Secret
metadata: {name: keys}
stringData: {set: '{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}'}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: fleet}
spec:
  clusterRef: {name: any}
  realm: fleet
  roles:
  - {name: device, permissions: [{uri: "device.{authid}.state", allow: [publish]}]}
  - {name: staff, permissions: [{uri: device., match: prefix, allow: [subscribe]}]}
  tokens:
`
	for _, c := range []struct {
		issuers []string
		want    string
		fails   bool
	}{
		{[]string{"authidClaim: email, role: device"}, "an email address has a dot", true},
		{[]string{"authidClaim: email, roleClaim: groups"}, "note: realm fleet: spec.tokens[0].authidClaim", false},
		{[]string{"role: staff", "role: staff"}, "spec.tokens[1]: tokens of https://1.example are refused", true},
		{[]string{"role: staff", "role: staff, authidPrefix: 'partner:'"}, "good: 1 realm", false},
	} {
		documents := realm
		for i, fields := range c.issuers {
			documents += fmt.Sprintf("  - {issuer: 'https://%d.example', audience: fleet, keysRef: {name: keys, key: set}, %s}\n", i, fields)
		}
		var out strings.Builder
		err := run(t.Context(), &out, "check", "--strict", "-f", file(t, "realm.yaml", documents))
		if (err != nil) != c.fails || !strings.Contains(out.String(), c.want) {
			t.Errorf("%q: check returned %v, want failure = %t and %q:\n%s", c.issuers, err, c.fails, c.want, &out)
		}
	}
}
