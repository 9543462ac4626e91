package config

import (
	"fmt"
	"testing"
)

func TestGrantsInFiles(t *testing.T) {
	t.Parallel()
	const document = "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: %s, metadata: {name: x, namespace: %q}, spec: {clusterRef: {name: c}, %s}}\n"
	for _, c := range []struct {
		shop, namespace            string
		authenticators, procedures int
	}{
		{"", "b", 0, 1},
		{"authGrants: [{procedure: login, namespaces: [b]}], procedureNamespaces: [a]", "b", 1, 0},
		{"procedureNamespaces: [c]", "a", 1, 1},
		{"", "", 1, 1},
	} {
		docs, err := ParseDocuments("d.yaml", fmt.Appendf(nil, document+document+document, "WampRealm", "a", "realm: shop, "+c.shop,
			"WampRealm", c.namespace, "realm: lab, authenticators: [{methods: [ticket], procedure: login, realm: shop}]",
			"WampProcedure", c.namespace, "realm: shop, uri: p"))
		if err != nil || len(docs.Realms) != 2 || len(docs.Realms[1].Spec.Authenticators) != c.authenticators ||
			len(docs.Procedures) != c.procedures || len(docs.Ignored) != 2-c.authenticators-c.procedures {
			t.Errorf("case %+v: ParseDocuments() = %+v, %v", c, docs, err)
		}
	}
}
