package envtest

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var testdata = filepath.Join("..", "..", "api", "v1alpha1", "testdata")

func documents(t testing.TB, path string) (out []*unstructured.Unstructured) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for part := range bytes.SplitSeq(data, []byte("\n---\n")) {
		u := &unstructured.Unstructured{}
		if err := yaml.Unmarshal(part, &u.Object); err != nil {
			t.Fatalf("decoding a document failed: %v\n%s", err, part)
		}
		out = append(out, u)
	}
	return out
}

// apply creates an object with strict field validation, as kubectl apply does.
func apply(t testing.TB, u *unstructured.Unstructured, namespace string, options ...client.CreateOption) error {
	u.SetNamespace(namespace)
	return client.WithFieldValidation(admin, metav1.FieldValidationStrict).Create(t.Context(), u, options...)
}

// Each validation rule of the CRDs rejects an invalid object, with a message that says how to correct it.
func TestTheServerRefuses(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	namespace := newNamespace(t, nil)
	refused := documents(t, filepath.Join(testdata, "refused.yaml"))
	for _, u := range refused {
		path, says, found := strings.Cut(u.GetAnnotations()["says"], "|")
		if !found {
			path, says = "", path
		}
		err := apply(t, u, namespace, client.DryRunAll)
		if err == nil {
			t.Errorf("the API server accepts %s %s, want an error", u.GetKind(), u.GetName())
		} else if !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s %s is refused with\n  %v\nwant %q at %s", u.GetKind(), u.GetName(), err, says, path)
		}
	}
}

func TestTheServerAccepts(t *testing.T) {
	t.Parallel()
	namespace := newNamespace(t, nil)
	var files []string
	for _, folder := range []string{"", "people"} {
		found, err := filepath.Glob(filepath.Join("..", "..", "config", "samples", folder, "*.yaml"))
		if err != nil || len(found) == 0 {
			t.Fatal("no samples found in", folder, err)
		}
		files = append(files, found...)
	}
	for _, file := range append(files, filepath.Join(testdata, "accepted.yaml")) {
		for _, u := range documents(t, file) {
			if err := apply(t, u, namespace, client.DryRunAll); err != nil {
				t.Errorf("%s: %s %s is refused: %v", filepath.Base(file), u.GetKind(), u.GetName(), err)
			}
		}
	}
}

// The API server accepts the manifests in the chart's NOTES.txt unchanged.
func TestTheServerAcceptsTheNotes(t *testing.T) {
	t.Parallel()
	data, err := os.ReadFile(filepath.Join("..", "..", "charts", "wamp-operator", "templates", "NOTES.txt"))
	if err != nil {
		t.Fatal(err)
	}
	_, manifests, _ := strings.Cut(string(data), "<<END\n")
	// END must not be indented, or a shell would not recognize the end of the pasted here-document.
	manifests, _, found := strings.Cut(manifests, "\nEND\n")
	if !found {
		t.Fatal("the notes have no manifests")
	}
	namespace := newNamespace(t, nil)
	for part := range strings.SplitSeq(manifests, "\n---\n") {
		u := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(part), &u.Object); err != nil {
			t.Fatalf("decoding a document failed: %v\n%s", err, part)
		}
		if err := apply(t, u, namespace, client.DryRunAll); err != nil {
			t.Errorf("%s %s is refused: %v", u.GetKind(), u.GetName(), err)
		}
	}
}

// The CRDs and the Default methods set the same defaults, so a document means the same in Kubernetes and in a file.
func TestDefaultsOfTheServer(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	namespace := newNamespace(t, nil)
	for _, u := range documents(t, filepath.Join(testdata, "accepted.yaml")) {
		var local interface {
			client.Object
			Default()
		}
		switch u.GetKind() {
		case v1alpha1.KindWampRealm:
			local = &v1alpha1.WampRealm{}
		case v1alpha1.KindWampProcedure:
			local = &v1alpha1.WampProcedure{}
		case v1alpha1.KindWampCluster:
			local = &v1alpha1.WampCluster{}
		default:
			continue
		}
		data, err := yaml.Marshal(u.Object)
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(yaml.Unmarshal(data, local)).To(Succeed())
		server := local.DeepCopyObject().(client.Object)
		server.SetNamespace(namespace)
		g.Expect(admin.Create(t.Context(), server, client.DryRunAll)).To(Succeed())
		local.Default()
		switch local := local.(type) {
		case *v1alpha1.WampRealm:
			g.Expect(server.(*v1alpha1.WampRealm).Spec).To(Equal(local.Spec), u.GetName())
		case *v1alpha1.WampProcedure:
			g.Expect(server.(*v1alpha1.WampProcedure).Spec).To(Equal(local.Spec), u.GetName())
		case *v1alpha1.WampCluster: // routers read only two fields of a WampCluster
			g.Expect(server.(*v1alpha1.WampCluster).Spec.Replicas).To(Equal(local.Spec.Replicas), u.GetName())
			g.Expect(server.(*v1alpha1.WampCluster).Spec.PartitionPolicy).To(Equal(local.Spec.PartitionPolicy), u.GetName())
		}
	}

	cluster := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.KindWampCluster,
		"metadata": map[string]any{"name": "bare"},
	}}
	g.Expect(apply(t, cluster, namespace, client.DryRunAll)).To(Succeed())
	g.Expect(cluster.Object["spec"]).To(Equal(map[string]any{
		"replicas": int64(3), "drainTimeout": "20s",
		"listener":          map[string]any{"port": int64(8080)},
		"allowedNamespaces": map[string]any{"from": "Same"},
		"service":           map[string]any{"type": "ClusterIP"},
		"networkPolicy":     map[string]any{"mode": "Managed"},
		"monitoring":        map[string]any{"podMonitor": "Auto"},
	}))
}

// The API server rejects a change to the identifying fields of a procedure or realm. Its error says how to replace the object.
func TestWhatCannotBeChanged(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	namespace := newNamespace(t, nil)
	procedure := &v1alpha1.WampProcedure{
		Name: "p", Namespace: namespace,
		Spec: v1alpha1.WampProcedureSpec{
			ClusterRef: v1alpha1.ClusterReference{Name: "demo"}, Realm: "realm1", URI: "com.example.add",
		},
	}
	realm := &v1alpha1.WampRealm{
		Name: "r", Namespace: namespace,
		Spec: v1alpha1.WampRealmSpec{ClusterRef: v1alpha1.ClusterReference{Name: "demo"}, Realm: "realm1"},
	}
	g.Expect(admin.Create(t.Context(), procedure)).To(Succeed())
	g.Expect(admin.Create(t.Context(), realm)).To(Succeed())
	for field, value := range map[string]string{
		"realm":      `"realm2"`,
		"uri":        `"com.example.sub"`,
		"clusterRef": `{"name":"other"}`,
		"match":      `"prefix"`,
	} {
		patch := client.RawPatch("application/merge-patch+json", []byte(`{"spec":{"`+field+`":`+value+`}}`))
		g.Expect(admin.Patch(t.Context(), procedure.DeepCopy(), patch)).To(MatchError(
			MatchRegexp("spec." + field + ": .*field is immutable: delete and recreate the WampProcedure")))
		if field != "uri" && field != "match" {
			g.Expect(admin.Patch(t.Context(), realm.DeepCopy(), patch)).To(MatchError(
				MatchRegexp("spec." + field + ": .*field is immutable: delete and recreate the WampRealm")))
		}
	}
	// Adding the WampCluster's namespace explicitly also counts as a change of the reference.
	patch := client.RawPatch("application/merge-patch+json", []byte(`{"spec":{"clusterRef":{"namespace":"`+namespace+`"}}}`))
	g.Expect(admin.Patch(t.Context(), procedure.DeepCopy(), patch)).To(MatchError(MatchRegexp("clusterRef.*field is immutable")))

	procedure.Spec.Invoke, procedure.Spec.Standbys = v1alpha1.InvokeFirst, new(int32(2))
	procedure.Spec.Enforcement = v1alpha1.EnforceOverride
	g.Expect(admin.Update(t.Context(), procedure)).To(Succeed(), "the policy can be changed")
}

// kubectl scale and autoscalers work on a WampCluster.
func TestScale(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	cluster := &v1alpha1.WampCluster{Name: "scaled", Namespace: newNamespace(t, nil)}
	g.Expect(admin.Create(t.Context(), cluster)).To(Succeed())
	scale := &autoscalingv1.Scale{}
	g.Expect(admin.SubResource("scale").Get(t.Context(), cluster, scale)).To(Succeed())
	g.Expect(scale.Spec.Replicas).To(BeEquivalentTo(3))
	scale.Spec.Replicas = 5
	g.Expect(admin.SubResource("scale").Update(t.Context(), cluster, client.WithSubResourceBody(scale))).To(Succeed())
	g.Expect(admin.Get(t.Context(), client.ObjectKeyFromObject(cluster), cluster)).To(Succeed())
	g.Expect(cluster.Spec.Replicas).To(Equal(new(int32(5))))
}
