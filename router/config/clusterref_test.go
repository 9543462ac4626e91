package config

import (
	"fmt"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// A realm is trusted less in another namespace than its WampCluster, so omitting clusterRef must not hide that namespace.
func TestOmittedClusterRefNamesTheOnlyCluster(t *testing.T) {
	const documents = `{apiVersion: wamp-operator.io/v1alpha1, kind: WampRealm, metadata: {name: shop, namespace: %q}, spec: {realm: shop}}
---
{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: demo, namespace: platform}}
`
	for namespace, want := range map[string]v1alpha1.ClusterReference{
		"":         {Name: "demo"},
		"platform": {Name: "demo"},
		"team":     {Name: "demo", Namespace: "platform"},
	} {
		docs, err := ParseDocuments("d.yaml", fmt.Appendf(nil, documents, namespace))
		must.Succeed(t, err)
		if got := docs.Realms[0].Spec.ClusterRef; got != want {
			t.Errorf("clusterRef of a realm in the namespace %q = %+v, want %+v", namespace, got, want)
		}
	}
}
