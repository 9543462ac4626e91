package main

import (
	"strings"
	"testing"
)

func TestCheckNamesRequestsThatCannotBeSent(t *testing.T) {
	path := file(t, "shop.yaml", realm+`  webhooks:
  - {name: orders, uri: com.example.paid, url: "https://b.test"}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: wamp}
spec: {egress: {allow: [{host: a.test}]}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: add}
spec:
  clusterRef: {name: wamp}
  realm: realm1
  uri: com.example.add
  invoke: random
  http: {url: "https://a.test", signingSecretRef: {name: backend, key: signing}}
`)
	var out strings.Builder
	if err := run(t.Context(), &out, "check", "-f", path); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"warning: webhook orders of realm realm1 cannot send events: the host b.test (port 443) is not allowed",
		"warning: procedure com.example.add of realm realm1 cannot call its HTTP service: there is no Secret backend",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, &out)
		}
	}
}
