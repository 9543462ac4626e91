package main

import (
	"strings"
	"testing"
)

// A name in a manifest may look like the words of a warning, and a Secret of another namespace is not the missing one.
func TestExternalSecretsAreToldByTheirReferences(t *testing.T) {
	const target = `  webhooks: [{name: orders, uri: com.paid, urlSecretRef: {name: hooks, key: url}}]
  principals: [{authid: web, role: guest, ticket: {secretRef: {name: tickets, key: there is no Secret x}}}]
---
{apiVersion: v1, kind: Secret, metadata: {name: tickets, namespace: shop}, stringData: {web: a-ticket}}
---
{apiVersion: v1, kind: Secret, metadata: {name: hooks, namespace: lab}, stringData: {url: "https://a.test"}}
`
	shop := strings.Replace(realm, "{name: realm1}", "{name: realm1, namespace: shop}", 1)
	var out strings.Builder
	if err := run(t.Context(), &out, "check", "--external-secrets", "-f", file(t, "shop.yaml", shop+target)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"note: Secret shop/hooks must come from elsewhere",
		"warning: principal web of realm realm1 cannot log in by ticket: the Secret shop/tickets has no key",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output of check lacks %q:\n%s", want, &out)
		}
	}
}
