package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestCheckNotesPools(t *testing.T) {
	const tenants = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: wamp}
  realm: shop
  roles: [{name: user, permissions: [{uri: com., match: prefix, allow: [call, register]}]}]
  principals:
  - {authid: ann, role: user, ticket: {secretRef: {name: tickets, key: ann}}, attributes: {values: {tenant: acme}}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: %s
metadata: {name: pool}
spec: {clusterRef: {name: wamp}, realm: shop, invoke: roundrobin, failover: {}, %s}
`
	procedure := func(fields string) string { return fmt.Sprintf(tenants, "WampProcedure", "uri: com.a, "+fields) }
	service := func(fields, entry string) string {
		return fmt.Sprintf(tenants, "WampService", "procedures: [{uri: com.a}, {uri: com.b, "+entry+"}], "+fields)
	}
	fairBy := func(name string) string {
		return "concurrency: 1, queue: {share: Time, fairness: {by: Attribute, attribute: " + name + "}}"
	}
	for documents, want := range map[string]string{
		procedure(fairBy("tenant")):                                 "",
		procedure(fairBy("org")):                                    "attribute org",
		service(fairBy("org"), ""):                                  "attribute org",
		service(fairBy("tenant"), fairBy("org")):                    "attribute org",
		procedure("concurrency: 1, queue: {share: Time}"):           "queue.share has no effect",
		service("instanceConcurrency: 1, queue: {share: Time}", ""): "",
		procedure("scalesToZero: true, hold: 0s"):                   "hold: 0s",
		procedure("scalesToZero: true, timeout: 5s"):                "timeout (5s) includes hold (10s)",
		procedure("scalesToZero: true, hold: 1m"):                   "",
		service("scalesToZero: true, timeout: 5s", ""):              "timeout (5s) includes hold (10s)",
		service("scalesToZero: true, hold: 1m", "timeout: 5s"):      "timeout (5s) includes hold (1m0s)",
		service("scalesToZero: true, hold: 1m, timeout: 2m", ""):    "",
		service("standbys: 0, hold: 1m, timeout: 5s", ""):           "includes hold",
		service("standbys: 0, timeout: 5s", ""):                     "",
		service("hold: 1m, timeout: 5s", ""):                        "",
	} {
		var out strings.Builder
		err := run(t.Context(), &out, "check", "--strict", "--external-secrets", "-f", file(t, "pool.yaml", documents))
		notes := strings.Count(out.String(), " pool: ")
		if err != nil || notes != min(1, len(want)) || !strings.Contains(out.String(), want) {
			t.Errorf("%s%v\n%swant the note %q", documents, err, &out, want)
		}
	}
}
