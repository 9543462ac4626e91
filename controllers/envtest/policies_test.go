package envtest

import (
	"slices"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// withoutUpdateRights makes the next operator that the test starts run with the chart's role for rbac.updates=false.
func (fx *fixture) withoutUpdateRights() {
	fx.t.Helper()
	fx.user = "operator-of-" + fx.namespace
	full := &rbacv1.ClusterRole{}
	fx.Expect(admin.Get(fx.ctx, client.ObjectKey{Name: "wamp-operator"}, full)).To(Succeed())
	role := &rbacv1.ClusterRole{Name: fx.user}
	lacking := map[string]string{"pods": "create", "poddisruptionbudgets": "delete"}
	for _, rule := range full.Rules {
		for _, resource := range rule.Resources {
			single := rule.DeepCopy()
			single.Resources = []string{resource}
			single.Verbs = slices.DeleteFunc(single.Verbs, func(verb string) bool { return verb == lacking[resource] })
			role.Rules = append(role.Rules, *single)
		}
	}
	fx.create(role, &rbacv1.ClusterRoleBinding{
		Name:     fx.user,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: fx.user},
		Subjects: binding(fx.user, "").Subjects,
	})
}

// defaultMemoryLimit creates a LimitRange with a default memory limit for containers, in MiB, and waits until it applies.
func (fx *fixture) defaultMemoryLimit(limit int) {
	fx.t.Helper()
	fx.create(&corev1.LimitRange{ObjectMeta: fx.meta("defaults"), Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{
		Type:    corev1.LimitTypeContainer,
		Default: corev1.ResourceList{corev1.ResourceMemory: mebibytes(limit)},
	}}}})
	fx.Eventually(func() (corev1.ResourceList, error) {
		pod := fx.calleePod("probe", "")
		err := admin.Create(fx.ctx, pod, client.DryRunAll)
		return pod.Spec.Containers[0].Resources.Limits, err
	}).Should(HaveKey(corev1.ResourceMemory))
}
