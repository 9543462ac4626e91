package config

import (
	"strings"
	"testing"
)

// This test tries only a few values. Package internal/rules/schemas compares every field with the API server.
func TestValuesThatKubernetesRefusesAreServedWithAWarning(t *testing.T) {
	t.Parallel()
	for entry, want := range map[string]string{
		"{instances: canary}":               "spec.traffic[0].percent: this field is required",
		"{instances: canary, percent: 0.0}": "",
	} {
		docs, err := ParseDocuments("pay.yaml", []byte(`apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: pay}
spec: {clusterRef: {name: shop}, realm: shop, uri: com.pay, invoke: random, traffic: [`+entry+`]}
`))
		if err != nil {
			t.Fatalf("parsing %s: %v", entry, err)
		}
		if docs.Procedures[0].Spec.Traffic.Shares()[0].Percent != 0 {
			t.Errorf("%s is served as %v, want 0 percent", entry, docs.Procedures[0].Spec.Traffic)
		}
		warnings := strings.Join(docs.Warnings(), "\n")
		if !strings.Contains(warnings, want) || (len(docs.RefusedByKubernetes()) == 0) != (want == "") {
			t.Errorf("%s: got the warnings %q, want %q", entry, warnings, want)
		}
	}
}
