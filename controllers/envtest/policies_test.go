package envtest

import (
	"slices"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// withoutUpdateRights makes the next operator that the test starts run with the chart's role for rbac.updates=false.
func (w *world) withoutUpdateRights() {
	w.t.Helper()
	w.user = "operator-of-" + w.namespace
	full := &rbacv1.ClusterRole{}
	w.Expect(admin.Get(w.ctx, client.ObjectKey{Name: "wamp-operator"}, full)).To(Succeed())
	role := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: w.user}}
	lacking := map[string]string{"pods": "create", "poddisruptionbudgets": "delete"}
	for _, rule := range full.Rules {
		for _, resource := range rule.Resources {
			single := rule.DeepCopy()
			single.Resources = []string{resource}
			single.Verbs = slices.DeleteFunc(single.Verbs, func(verb string) bool { return verb == lacking[resource] })
			role.Rules = append(role.Rules, *single)
		}
	}
	w.create(role, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: w.user},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: w.user},
		Subjects:   binding(w.user, "").Subjects,
	})
}

// defaultMemoryLimit creates a LimitRange with a default memory limit for containers, in MiB, and waits until it applies.
func (w *world) defaultMemoryLimit(limit int) {
	w.t.Helper()
	w.create(&corev1.LimitRange{ObjectMeta: w.meta("defaults"), Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{
		Type:    corev1.LimitTypeContainer,
		Default: corev1.ResourceList{corev1.ResourceMemory: mebibytes(limit)},
	}}}})
	w.Eventually(func() (corev1.ResourceList, error) {
		pod := w.calleePod("probe", "")
		err := admin.Create(w.ctx, pod, client.DryRunAll)
		return pod.Spec.Containers[0].Resources.Limits, err
	}).Should(HaveKey(corev1.ResourceMemory))
}
