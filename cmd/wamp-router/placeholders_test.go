package main

import (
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
			t.Errorf("%s: %v\n%s", c.wrong, err, &out)
		}
	}
}
