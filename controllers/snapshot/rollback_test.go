package snapshot

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// storedByPreviousRelease returns a WampRealm as the API server stores it with the CRD of the previous release, which prunes
// the fields that it does not know.
func storedByPreviousRelease(t *testing.T, written v1alpha1.WampRealm) (stored v1alpha1.WampRealm) {
	t.Helper()
	files, err := filepath.Glob("../../test/released/testdata/v*/crds/wamprealms.yaml")
	if err != nil || len(files) != 1 {
		t.Fatalf("found the CRDs %q (error: %v), want that of the previous release", files, err)
	}
	content, err := os.ReadFile(files[0])
	must.Succeed(t, err)
	var crd apiextensionsv1.CustomResourceDefinition
	must.Succeed(t, yaml.Unmarshal(content, &crd))
	var properties apiextensions.JSONSchemaProps
	must.Succeed(t, apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(crd.Spec.Versions[0].Schema.OpenAPIV3Schema, &properties, nil))
	structural, err := schema.NewStructural(&properties)
	must.Succeed(t, err)
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&written)
	must.Succeed(t, err)
	pruning.Prune(object, structural, true)
	must.Succeed(t, runtime.DefaultUnstructuredConverter.FromUnstructured(object, &stored))
	return stored
}

// What lets namespaces share a realm is still there after a rollback.
func TestSharingSurvivesThePreviousRelease(t *testing.T) {
	t.Parallel()
	lab := tenant(t, "lab", `authenticators: [{methods: [ticket], procedure: login, realm: shop}]`)
	lab.Annotations = map[string]string{v1alpha1.AnnotationAuthRealms: "shop/shop"}
	shop := tenant(t, "shop", `authGrants: [{procedure: login, namespaces: [lab]}], procedureNamespaces: [lab]`)
	realms := []v1alpha1.WampRealm{storedByPreviousRelease(t, lab), storedByPreviousRelease(t, shop)}
	s := compile(new(Compiler), sharedCluster(), realms, []v1alpha1.WampProcedure{procedure("lab", "p", "shop", "p", 1)})
	if docs := load(t, s); len(docs.Realms[0].Spec.Authenticators) != 1 || len(docs.Procedures) != 1 {
		t.Errorf("the snapshot lacks the authenticator or the procedure of lab:\n%s", s.Content)
	}
	// The operator of the previous release writes none of these. Routers must not need them, since they outlive a rollback.
	for _, name := range []string{v1alpha1.AnnotationAuthRealms, "authGrants", "procedureNamespaces"} {
		if bytes.Contains(s.Content, []byte(name)) {
			t.Errorf("the snapshot has %s:\n%s", name, s.Content)
		}
	}
}

// Routers read the snapshots of the previous release's operator after a rollback. It drops the entry for the authenticators.
func TestSameUsersOfAnAuthenticatorSurviveThePreviousRelease(t *testing.T) {
	t.Parallel()
	const spec = `roles: [{name: r}], principals: [{authid: ann, role: r, certificate: {names: [ann]}}],
  tokens: [{issuer: "https://a.example", audience: wamp, role: r, keysRef: {name: s, key: k}}], authenticators: [{methods: [ticket], procedure: login}]`
	shop := tenant(t, "shop", spec)
	s := compile(new(Compiler), sharedCluster(), []v1alpha1.WampRealm{shop}, nil)
	if refused := permissions.RefusedLogins(load(t, s).Realms[0]); len(refused) != 1 {
		t.Errorf("without the annotation, routers refuse %v, want the authenticator", refused)
	}

	shop.Annotations = map[string]string{permissions.SameUsersAnnotation: "https://a.example authenticators"}
	s = compile(new(Compiler), sharedCluster(), []v1alpha1.WampRealm{storedByPreviousRelease(t, shop)}, nil)
	previous := shop.DeepCopy()
	previous.Annotations[permissions.SameUsersAnnotation] = "https://a.example"
	permissions.RestoreSameUsers(previous)
	for release, served := range map[string]*v1alpha1.WampRealm{"this": load(t, s).Realms[0], "the previous": previous} {
		if refused := permissions.RefusedLogins(served); len(refused) > 0 {
			t.Errorf("with a snapshot of %s release, routers refuse %v", release, refused)
		}
		if issuers, _ := permissions.Sources(served); issuers[0].Refusal("ann", true) == "" {
			t.Errorf("with a snapshot of %s release, a token may have the authid of a principal", release)
		}
	}
}

// The statement that two issuers have the same users is still there after a rollback.
func TestSameUsersSurviveThePreviousRelease(t *testing.T) {
	t.Parallel()
	shop := tenant(t, "shop", twoIssuers)
	shop.Annotations = map[string]string{permissions.SameUsersAnnotation: "https://a.example https://b.example"}
	s := compile(new(Compiler), sharedCluster(), []v1alpha1.WampRealm{storedByPreviousRelease(t, shop)}, nil)
	served := load(t, s).Realms[0]
	if refused := permissions.RefusedLogins(served); len(refused) > 0 || !maps.Equal(served.Annotations, shop.Annotations) {
		t.Errorf("routers get the annotations %v and refuse %v, want %v and no refusal", served.Annotations, refused, shop.Annotations)
	}
}
