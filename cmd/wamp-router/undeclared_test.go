package main

import (
	"strings"
	"testing"
)

func TestCheckNotesUndeclaredNames(t *testing.T) {
	path := file(t, "shop.yaml", realm+`  principals: [{authid: web, role: guest, ticket: {secretRef: {name: tickets, key: web}}}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: wamp}
spec: {realmLimits: [{realm: realm1, sessions: 5}, {realm: "*", sessions: 5}, {realm: relam1, sessions: 5}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: billing}
spec:
  clusterRef: {name: wamp}
  realm: realm1
  invoke: first
  procedures: [{uri: com.example.charge}]
  failover: {prefer: ["one@web", "two", "*@wbe"]}
  traffic: [{instances: "old@billing", percent: 0}]
`)
	var out strings.Builder
	err := run(t.Context(), &out, "check", "--strict", "--external-secrets", "-f", path)
	if err != nil {
		t.Fatalf("check failed: %v\n%s", err, &out)
	}
	for _, want := range []string{
		`note: WampCluster wamp: spec.realmLimits[2]: no WampRealm among the documents has the realm "relam1"`,
		`note: WampService billing: spec.failover.prefer[2]: the realm realm1 has no principal "wbe"`,
		`note: WampService billing: spec.traffic[0].instances: the realm realm1 has no principal "billing"`,
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output of check lacks %q:\n%s", want, &out)
		}
	}
	if strings.Count(out.String(), "note: Wamp") != 3 {
		t.Errorf("a declared name has a note:\n%s", &out)
	}
}
