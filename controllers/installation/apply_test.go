package installation

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

func owner(text string) *corev1.ConfigMap {
	return &corev1.ConfigMap{Namespace: "apps", Name: "it", Data: map[string]string{ManifestsKey: text}}
}

// manifests sorts objects before those that refer to them, and puts all of them into their owner's namespace. The chart's tests
// apply manifests against an API server.
func TestManifests(t *testing.T) {
	const head = "apiVersion: wamp-operator.io/v1alpha1\nkind: "
	have, err := manifests(owner(head + "WampProcedure\nmetadata: {name: p}\n---\n---\n" + head + "WampRealm\nmetadata: {name: r, namespace: apps}\n---\n" + head + "WampCluster\nmetadata: {name: c}\n"))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, object := range have {
		names = append(names, object.GetNamespace()+"/"+object.GetName())
	}
	if strings.Join(names, " ") != "apps/c apps/r apps/p" {
		t.Errorf("order of the objects = %v, want apps/c apps/r apps/p", names)
	}
}

// An invalid manifest is rejected before anything is applied, and the error names the document.
func TestManifestsRefused(t *testing.T) {
	const head = "apiVersion: wamp-operator.io/v1alpha1\nkind: "
	for says, text := range map[string]string{
		"document 2 of manifests.yaml has the kind Secret of v1":      head + "WampCluster\nmetadata: {name: c}\n---\napiVersion: v1\nkind: Secret\nmetadata: {name: s}\n",
		"document 1 of manifests.yaml has no metadata.name":           head + "WampRealm\n",
		"WampRealm r has the namespace other, but it must be in apps": head + "WampRealm\nmetadata: {name: r, namespace: other}\n",
		"document 1 of manifests.yaml: error converting YAML to JSON": "a: b: c\n",
	} {
		if _, err := manifests(owner(text)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("manifests returned %v, want an error with %q", err, says)
		}
	}
}

// The chart's values hold no annotations, so users add those with kubectl. A later Apply has to keep them.
func TestApplyKeepsAnnotationsOfOthers(t *testing.T) {
	const manifest = "{apiVersion: wamp-operator.io/v1alpha1, kind: WampRealm, metadata: {name: shop}, spec: {realm: shop, dialect: WAMP}}"
	scheme := runtime.NewScheme()
	must.Succeed(t, clientgoscheme.AddToScheme(scheme))
	must.Succeed(t, v1alpha1.AddToScheme(scheme))
	configMap := owner(manifest)
	configMap.UID = "owner"
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(configMap).Build()
	must.Succeed(t, Apply(t.Context(), c, client.ObjectKeyFromObject(configMap), func(string) {}))

	realm := &v1alpha1.WampRealm{Namespace: configMap.Namespace, Name: "shop"}
	patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"`+v1alpha1.AnnotationAuthRealms+`":"lab/accounts"}}}`))
	must.Succeed(t, c.Patch(t.Context(), realm, patch, client.FieldOwner("kubectl-annotate")))
	configMap.Data[ManifestsKey] = strings.Replace(manifest, "WAMP", "Crossbar", 1)
	must.Succeed(t, c.Update(t.Context(), configMap))
	must.Succeed(t, Apply(t.Context(), c, client.ObjectKeyFromObject(configMap), func(string) {}))

	applied := &v1alpha1.WampRealm{}
	must.Succeed(t, c.Get(t.Context(), client.ObjectKeyFromObject(realm), applied))
	if applied.Spec.Dialect != "Crossbar" || applied.Annotations[v1alpha1.AnnotationAuthRealms] != "lab/accounts" {
		t.Errorf("the WampRealm has the dialect %q and the annotations %v, want Crossbar and the added annotation", applied.Spec.Dialect, applied.Annotations)
	}
}
