package resource

import (
	"encoding/json"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const image = "example.com/wamp-router:1"

// demo returns a WampCluster with the API server's defaults filled in.
func demo() *v1alpha1.WampCluster {
	return &v1alpha1.WampCluster{
		Name: "demo", Namespace: "apps", UID: "demo-uid", Generation: 1,
		Spec: v1alpha1.WampClusterSpec{
			Replicas:          new(int32(3)),
			Listener:          v1alpha1.Listener{Port: 8080},
			AllowedNamespaces: v1alpha1.AllowedNamespaces{From: v1alpha1.NamespacesFromSame},
			Service:           v1alpha1.ServiceShape{Type: "ClusterIP"},
		},
	}
}

// as converts an apply configuration to its API type, which is easier to inspect.
func as[T any](t *testing.T, desired any) T {
	t.Helper()
	var out T
	data, err := json.Marshal(desired)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(data, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func toJSON(t *testing.T, v any) string {
	t.Helper()
	data, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
