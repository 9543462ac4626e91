package config

import (
	"fmt"
	"testing"
)

func TestGrantsInFiles(t *testing.T) {
	t.Parallel()
	const document = "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: %s, metadata: {name: x, namespace: %q}, spec: {clusterRef: {name: c}, %s}}\n"
	for _, c := range []struct {
		shop, namespace    string
		realms, procedures int
	}{
		{"", "b", 1, 1},
		{"authGrants: [{procedure: login, namespaces: [b]}], procedureNamespaces: [a]", "b", 2, 0},
		{"procedureNamespaces: [c]", "a", 2, 1},
		{"", "", 2, 1},
	} {
		docs, err := ParseDocuments("d.yaml", fmt.Appendf(nil, document+document+document, "WampRealm", "a", "realm: shop, "+c.shop,
			"WampRealm", c.namespace, "realm: lab, authenticators: [{methods: [ticket], procedure: login, realm: shop}]",
			"WampProcedure", c.namespace, "realm: shop, uri: p"))
		if err != nil || len(docs.Realms) != c.realms || len(docs.Procedures) != c.procedures || len(docs.Ignored) != 3-c.realms-c.procedures {
			t.Errorf("%+v: %+v, %v", c, docs, err)
		}
	}
}
