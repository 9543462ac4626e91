package config

import (
	"fmt"
	"testing"
)

func TestGrantsInFiles(t *testing.T) {
	t.Parallel()
	const document = "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: %s, metadata: {name: x, namespace: %q, annotations: {%s}},\n" +
		"  spec: {clusterRef: {name: c, namespace: %s}, %s}}\n"
	const granted, trusted = "authGrants: [{procedure: login, namespaces: [b]}]", "wamp-operator.io/auth-realms: c/other a/shop"
	for _, c := range []struct {
		shop, namespace, annotation, cluster string
		authenticators, procedures           int
	}{
		{"", "b", trusted, "c", 0, 0},
		{"procedureNamespaces: [b]", "b", "", "c", 0, 1},
		{granted + ", procedureNamespaces: [a]", "b", trusted, "c", 1, 0},
		{granted, "b", "", "c", 0, 0},
		{granted, "b", "wamp-operator.io/auth-realms: c/shop a/other", "c", 0, 0},
		{granted, "b", "", "a", 1, 0},
		{"procedureNamespaces: [c]", "a", "", "c", 1, 1},
		{"", "", "", "c", 1, 1},
	} {
		docs, err := ParseDocuments("d.yaml", fmt.Appendf(nil, document+document+document, "WampRealm", "a", "", c.cluster, "realm: shop, "+c.shop,
			"WampRealm", c.namespace, c.annotation, c.cluster, "realm: lab, authenticators: [{methods: [ticket], procedure: login, realm: shop}]",
			"WampProcedure", c.namespace, "", c.cluster, "realm: shop, uri: p"))
		if err != nil || len(docs.Realms) != 2 || len(docs.Realms[1].Spec.Authenticators) != c.authenticators ||
			len(docs.Procedures) != c.procedures || len(docs.Ignored) != 2-c.authenticators-c.procedures {
			t.Errorf("case %+v: ParseDocuments() = %+v, %v", c, docs, err)
		}
	}
}
