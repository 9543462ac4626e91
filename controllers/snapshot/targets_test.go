package snapshot

import (
	"reflect"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestHTTPServices(t *testing.T) {
	in := ClusterInfo{Cluster: cluster(v1alpha1.AllowedNamespaces{From: v1alpha1.NamespacesFromAll})}
	in.Cluster.Spec.Egress = &v1alpha1.Egress{Allow: []v1alpha1.EgressRule{{Host: "a.test"}}}
	procedures := []v1alpha1.WampProcedure{procedure("shop", "own", "r", "a", 1), procedure("other", "foreign", "r", "b", 1)}
	token := ref("backend", "token")
	for i := range procedures {
		procedures[i].Spec.Invoke = v1alpha1.InvokeRandom
		procedures[i].Spec.HTTP = &v1alpha1.HTTPService{
			URL: "https://a.test", Headers: []v1alpha1.HTTPHeader{{Name: "Authorization", SecretRef: &token}}}
	}
	s := new(Compiler).Compile(in, []v1alpha1.WampRealm{realm("shop", "r", "r", 1)}, procedures, nil)
	s.Resolve("salt", Secrets{{Namespace: "shop", Name: "backend"}: {Values: map[string][]byte{"token": []byte("two\nlines")}}})

	expect(t, s, key(v1alpha1.KindWampProcedure, "other", "foreign"), ReasonNamespaceNotAllowed, "namespace shop")
	if got := s.Entries[key(v1alpha1.KindWampProcedure, "shop", "own")].ResolvedRefs; got.Reason != ReasonValueUnusable {
		t.Errorf("ResolvedRefs for a header of two lines = %+v, want ValueUnusable", got)
	}
	if recalled := parse(s.Content); len(s.references) != 1 || !reflect.DeepEqual(recalled, s.documentIndex) {
		t.Errorf("a restarted operator reads %+v, want %+v", recalled, s.documentIndex)
	}
}
