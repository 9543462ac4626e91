package envtest

import (
	"fmt"
	"maps"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The resources that releases have stored open whole: the API server keeps each field, the operator accepts them, and real routers
// serve its snapshot of them. Each case is a namespace of a file.
func TestStoredResourcesAreServed(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, test := range map[string]struct {
		file, namespace, cluster string
		// loser is the WampProcedure that has lost a conflict, if any.
		loser string
	}{
		"0.16.0 default": {file: "stored-0.16.0.yaml", namespace: "default", cluster: "demo"},
		"0.16.0 secure":  {file: "stored-0.16.0.yaml", namespace: "secure", cluster: "example"},
		"0.16.0 sides":   {file: "stored-0.16.0.yaml", namespace: "sides", cluster: "two", loser: "newer"},
		"0.15.0 plain":   {file: "stored-0.15.0.yaml", namespace: "plain", cluster: "plain"},
		"0.15.0 secure":  {file: "stored-0.15.0.yaml", namespace: "secure", cluster: "secure"},
		"0.1.0 samples":  {file: "stored-0.1.0.yaml", namespace: "samples", cluster: "demo"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixtureWithoutOperator(t)
			resources := fx.restoreStored(test.file, test.namespace)
			fx.startOperator()
			pods := fx.startRealRouters(test.cluster)
			count := map[string]int32{}
			for _, u := range resources {
				if u.GetName() != test.loser {
					count[u.GetKind()]++
				}
			}

			// The stored status is ready too, so wait for one with the version and the snapshot of these routers.
			cluster := &v1alpha1.WampCluster{ObjectMeta: fx.meta(test.cluster)}
			fx.Eventually(func(g Gomega) {
				g.Expect(pods.mount()).To(Succeed())
				g.Expect(fx.condition(cluster, v1alpha1.ConditionReady)()).To(be(metav1.ConditionTrue, "Ready"))
				g.Expect(cluster.Status.Version).To(Equal("test"))
				g.Expect(cluster.Status.ProgrammedReplicas).To(BeEquivalentTo(len(pods.routers)))
				for _, r := range pods.routers {
					g.Expect(r.State().Documents).To(And(HaveField("Hash", cluster.Status.SnapshotHash), HaveField("Error", "")))
				}
			}).Should(Succeed())
			fx.Expect(cluster.Status).To(And(
				HaveField("Realms", count["WampRealm"]), HaveField("Procedures", count["WampProcedure"]), HaveField("Services", count["WampService"]),
			))
			for _, u := range resources {
				want := be(metav1.ConditionTrue, "Programmed")
				if u.GetName() == test.loser {
					want = be(metav1.ConditionFalse, "NotAccepted")
				}
				fx.Eventually(fx.condition(fx.typed(u), v1alpha1.ConditionProgrammed)).Should(want, "%s %s", u.GetKind(), u.GetName())
				fx.expectStored(u, "spec")
			}
		})
	}
}

// The first release's resources with every field and limit of its CRDs open too. They contradict each other and refer to objects that
// do not exist, so they get a status, but cannot be served.
func TestStoredResourcesAtTheirLimitsAreReconciled(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	resources := fx.restoreStored("stored-0.1.0.yaml", "limits")
	fx.startOperator()
	for _, u := range resources {
		ready := fx.condition(fx.typed(u), v1alpha1.ConditionReady)
		fx.Eventually(ready).Should(HaveField("ObservedGeneration", int64(1)), "%s %s", u.GetKind(), u.GetName())
		fx.expectStored(u, "spec")
	}
}

// restoreStored creates the objects that a file in testdata has for a namespace, with their status. It checks that the API server
// keeps them whole, and returns the custom resources as the file has them.
func (fx *fixture) restoreStored(file, namespace string) (resources []*unstructured.Unstructured) {
	fx.t.Helper()
	certificate := fx.tlsSecret("", "example").Data
	for _, stored := range documents(fx.t, filepath.Join("testdata", file)) {
		if stored.GetNamespace() != namespace {
			continue
		}
		u := stored.DeepCopy()
		u.SetResourceVersion("")
		u.SetUID("")
		// The files have placeholders for certificates, which would expire. A record of winners names their namespace.
		winners, hasWinners, _ := unstructured.NestedString(u.Object, "data", "winners.json")
		switch {
		case hasWinners:
			u.Object["data"] = map[string]any{"winners.json": strings.ReplaceAll(winners, strconv.Quote(namespace), strconv.Quote(fx.namespace))}
		case u.Object["type"] == string(corev1.SecretTypeTLS):
			u.Object["data"] = map[string]any{corev1.TLSCertKey: certificate[corev1.TLSCertKey], corev1.TLSPrivateKeyKey: certificate[corev1.TLSPrivateKeyKey]}
		case u.GetKind() == "ConfigMap":
			u.Object["data"] = map[string]any{"ca.crt": string(certificate[corev1.TLSCertKey])}
		}
		fx.Expect(apply(fx.t, u, fx.namespace)).To(Succeed())
		if u.GroupVersionKind().Group != v1alpha1.GroupVersion.Group {
			continue
		}
		fx.expectStored(stored, "spec")
		if status, has := stored.Object["status"]; has {
			u.Object["status"] = status
			fx.Expect(client.WithFieldValidation(admin, metav1.FieldValidationStrict).Status().Update(fx.ctx, u)).To(Succeed())
			fx.expectStored(stored, "status")
		}
		resources = append(resources, stored)
	}
	fx.Expect(resources).NotTo(BeEmpty())
	return resources
}

// typed returns an empty object with the Go type and the name of u, in the fixture's namespace.
func (fx *fixture) typed(u *unstructured.Unstructured) client.Object {
	fx.t.Helper()
	created, err := admin.Scheme().New(u.GroupVersionKind())
	fx.Expect(err).NotTo(HaveOccurred())
	o := created.(client.Object)
	o.SetNamespace(fx.namespace)
	o.SetName(u.GetName())
	return o
}

// expectStored checks that the API server has each value of the spec or the status of stored. It may have added defaults.
func (fx *fixture) expectStored(stored *unstructured.Unstructured, part string) {
	fx.t.Helper()
	now := &unstructured.Unstructured{}
	now.SetGroupVersionKind(stored.GroupVersionKind())
	fx.Expect(admin.Get(fx.ctx, fx.key(stored.GetName()), now)).To(Succeed())
	want := leaves(part, stored.Object[part])
	got := leaves(part, now.Object[part])
	maps.DeleteFunc(want, func(path, value string) bool { return got[path] == value })
	fx.Expect(want).To(BeEmpty(), "%s %s has lost or changed these values", stored.GetKind(), stored.GetName())
}

// leaves returns each value below a path as text, by its own path. An object or a list has an entry too, since it may be empty.
func leaves(path string, value any) map[string]string {
	all := map[string]string{}
	switch value := value.(type) {
	case map[string]any:
		all[path] = "object"
		for key, field := range value {
			maps.Copy(all, leaves(path+"."+key, field))
		}
	case []any:
		all[path] = fmt.Sprintf("list of %d", len(value))
		for i, item := range value {
			maps.Copy(all, leaves(fmt.Sprintf("%s[%d]", path, i), item))
		}
	case int64:
		// The API client decodes an integer as int64, and the YAML decoder as float64.
		all[path] = fmt.Sprint(float64(value))
	default:
		all[path] = fmt.Sprint(value)
	}
	return all
}
