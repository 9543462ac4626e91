package main

import (
	"io"
	"strings"
	"testing"
)

const firstManifests = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: shop
spec:
  clusterRef:
    name: wamp
  realm: shop
  anonymous:
    role: guest
  roles:
  - name: guest
  - name: backend
    permissions:
    - uri: com.shop.
      match: prefix
      allow: [register]
  principals:
  - authid: billing
    role: backend
    ticket: {secretRef: {name: tickets, key: billing}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: pay
spec:
  clusterRef: {name: wamp}
  realm: shop
  uri: com.shop.pay
  invoke: roundrobin
  timeout: 30s
`

// Each mistake of a new user gets one error, with its line, its field, the value and the remedy.
func TestCheckExplainsFirstMistakes(t *testing.T) {
	if err := run(t.Context(), io.Discard, "check", "-f", file(t, "shop.yaml", firstManifests)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ right, wrong, want string }{
		{"invoke: roundrobin", "invoke: round-robin", `31: spec.invoke: "round-robin" is not valid: must be one of single, roundrobin, random, first, last`},
		{"uri: com.shop.pay", "uri: com.shop.", `30: spec.uri: "com.shop." is not valid: must be a URI of dot-separated components, without white space and '#', for example com.example.add; a pattern needs match: prefix or wildcard`},
		{"clusterRef: {name: wamp}", "clusterRef: {}", `28: spec.clusterRef.name: "" is not valid: must be the name of a WampCluster (a router outside Kubernetes takes any)`},
		{"timeout: 30s", "timeout: 0s", `32: spec.timeout: "0s" is not valid: must be a duration between 1ms and 24h, for example 30s`},
		{"timeout: 30s", "failover: {prefer: [pay-0]}", `32: spec.failover.prefer: "[pay-0]" is not valid: prefer may only be set when invoke is first or last`},
		{"role: guest", "role: gest", `10: spec.anonymous.role: "gest" is not valid: anonymous.role must be listed in roles`},
		{"role: backend", "role: back-end", `20: spec.principals[0].role: "back-end" is not valid: the role of each principal must be listed in roles`},
		{"      match: prefix\n", "", `15: spec.roles[1].permissions[0].uri: "com.shop." is not valid: with match: exact, must be a URI of dot-separated components, without white space and '#', for example com.example.add`},
		{"      allow: [register]\n", "", `15: spec.roles[1].permissions[0].allow: this field is required, and must list the allowed actions (call, register, publish, subscribe, disclose), or be [] to allow none`},
		{"ticket: {secretRef: {name: tickets, key: billing}}", "ticket: swordfish", `21: spec.principals[0].ticket: this must be a map with some of the fields secretRef, not a single value`},
	} {
		path := file(t, "shop.yaml", strings.Replace(firstManifests, c.right, c.wrong, 1))
		err := run(t.Context(), io.Discard, "check", "-f", path)
		if want := path + ":" + c.want; err == nil || err.Error() != want {
			t.Errorf("%q in place of %q:\ngot  %v\nwant %s", c.wrong, c.right, err, want)
		}
	}
}
