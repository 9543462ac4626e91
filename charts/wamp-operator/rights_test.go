package chart

import (
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// An upgrade adds the permission for nodes only on request, because an account that lacks this permission cannot grant it.
func TestUpgradeKeepsTheRightToNodesAsItIs(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const namespace = "node-rights"
	r := &release{serve(t), t}
	r.namespace(t, namespace)
	chart := lightChart(t)
	common := []string{"--namespace", namespace, "--set", "watchNamespaces={" + namespace + "},crds.install=false,rbac.aggregate=false,metrics.secure=false"}
	grants := func(rules []rbacv1.PolicyRule) bool {
		return slices.ContainsFunc(rules, func(rule rbacv1.PolicyRule) bool { return slices.Contains(rule.Resources, "nodes") })
	}
	for _, step := range []struct {
		args []string
		want bool
	}{
		{[]string{"install", "--set", "rbac.nodes=false"}, false},
		{[]string{"upgrade"}, false},
		{[]string{"upgrade", "--set", "rbac.nodes=true"}, true},
		{[]string{"upgrade"}, true},
	} {
		r.mustHelm(slices.Concat(step.args, []string{"wamp-operator", chart}, common)...)
		name := namespace + ":wamp-operator"
		var clusterRole rbacv1.ClusterRole
		var role rbacv1.Role
		for key, object := range map[client.ObjectKey]client.Object{{Name: name}: &clusterRole, {Namespace: namespace, Name: name}: &role} {
			err := r.admin.Get(t.Context(), key, object)
			if err != nil {
				t.Fatal(err)
			}
		}
		if grants(clusterRole.Rules) != step.want || grants(role.Rules) {
			t.Errorf("after %v: the ClusterRole has %v, and the Role %v; want access to nodes = %v, and only in the ClusterRole", step.args, clusterRole.Rules, role.Rules, step.want)
		}
	}
	r.mustHelm("uninstall", "wamp-operator", "--namespace", namespace)
}
