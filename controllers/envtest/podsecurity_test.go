package envtest

import (
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// admitted creates a pod from template in a dry run, and returns the API server's error.
func admitted(t testing.TB, namespace string, template corev1.PodTemplateSpec) error {
	pod := &corev1.Pod{Name: "pod", Namespace: namespace, Labels: template.Labels, Annotations: template.Annotations,
		Spec: template.Spec}
	return admin.Create(t.Context(), pod, client.DryRunAll)
}

// A namespace that enforces the Restricted Pod Security Standard admits the operator and its routers, with every option of a
// WampCluster. A plain pod is rejected first, to prove that the standard is enforced.
func TestRestrictedPodSecurity(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	restricted := map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}
	namespace := newNamespace(t, restricted)
	g := NewWithT(t)
	plain := corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "i"}}}}
	g.Expect(admitted(t, namespace, plain)).To(MatchError(ContainSubstring(`violates PodSecurity "restricted`)))

	data, err := os.ReadFile(filepath.Join("..", "..", "config", "manager", "manager.yaml"))
	g.Expect(err).NotTo(HaveOccurred())
	operator := &appsv1.Deployment{}
	g.Expect(yaml.UnmarshalStrict(data, operator)).To(Succeed())
	g.Expect(admitted(t, namespace, operator.Spec.Template)).To(Succeed(), "the operator's pod must be admitted")
	operator.Namespace = namespace
	g.Expect(admin.Create(t.Context(), operator, client.DryRunAll)).To(Succeed())

	fx := newFixture(t)
	simple, everything := fx.cluster("simple", 1), fx.cluster("everything", 1)
	everything.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "server", ClientCA: &v1alpha1.ClientCA{ConfigMapName: "authorities"}}
	everything.Spec.Pod.Env = []corev1.EnvVar{{Name: "GOGC", Value: "200"}}
	fx.create(simple, everything)
	for _, name := range []string{"simple", "everything"} {
		fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key(name), &appsv1.StatefulSet{}) }).Should(Succeed())
		fx.Expect(admitted(t, namespace, fx.template(name))).To(Succeed(), "the router pods of %s must be admitted", name)
	}
}
