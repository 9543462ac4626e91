package chart

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// rightsIn returns the permissions in rules as "VERB RESOURCE", sorted.
func rightsIn(rules []rbacv1.PolicyRule) (rights []string) {
	for _, rule := range rules {
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				rights = append(rights, verb+" "+resource)
			}
		}
	}
	slices.Sort(rights)
	return rights
}

// An upgrade adds no permissions to an installation without rbac.updates unless asked to, because an account can grant only the
// permissions that it has.
func TestUpgradeAddsNoRights(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	data, err := os.ReadFile("testdata/rules-without-updates.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var released []rbacv1.PolicyRule
	err = yaml.Unmarshal(data, &released)
	if err != nil {
		t.Fatal(err)
	}
	r := &release{serve(t), t}
	chart := lightChart(t)
	for _, namespaced := range []bool{false, true} {
		namespace := fmt.Sprint("update-rights-", namespaced)
		r.namespace(t, namespace)
		values := "crds.install=false,rbac.aggregate=false,metrics.secure=false"
		had := rightsIn(released)
		added := "create pods, delete poddisruptionbudgets"
		if namespaced {
			values += ",watchNamespaces={" + namespace + "}"
			had = slices.DeleteFunc(had, func(right string) bool { return right == "list resourcequotas" })
			added += ", list resourcequotas"
		}
		for _, step := range []struct{ command, value, want string }{
			{"install", ",rbac.updates=false", ""},
			{"upgrade", "", ""},
			{"upgrade", ",rbac.updates=true", added},
			{"upgrade", "", added},
		} {
			r.mustHelm(step.command, "wamp-operator", chart, "--namespace", namespace, "--set", values+step.value)
			var role rbacv1.Role
			var clusterRole rbacv1.ClusterRole
			name := namespace + ":wamp-operator"
			err := r.admin.Get(t.Context(), client.ObjectKey{Name: name}, &clusterRole)
			if err == nil && namespaced {
				err = r.admin.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, &role)
			}
			if err != nil {
				t.Fatal(err)
			}
			has := rightsIn(append(role.Rules, clusterRole.Rules...))
			if lost := slices.DeleteFunc(slices.Clone(had), func(right string) bool { return slices.Contains(has, right) }); len(lost) > 0 {
				t.Errorf("%s with %s: the operator has lost %q", step.command, values+step.value, lost)
			}
			more := slices.DeleteFunc(has, func(right string) bool { return slices.Contains(had, right) })
			if got := strings.Join(more, ", "); got != step.want {
				t.Errorf("%s with %s: the added rights are %q, want %q", step.command, values+step.value, got, step.want)
			}
		}
		r.mustHelm("uninstall", "wamp-operator", "--namespace", namespace)
	}
}

func TestPullSecretsOfRouters(t *testing.T) {
	var deployment appsv1.Deployment
	find(t, render(t, "router.imagePullSecrets={one,two}"), "Deployment", "wamp-operator", &deployment)
	pod := deployment.Spec.Template.Spec
	if !slices.Contains(pod.Containers[0].Args, "--router-image-pull-secrets=one,two") || len(pod.ImagePullSecrets) > 0 {
		t.Errorf("the operator has the arguments %v and the pull Secrets %v, want --router-image-pull-secrets=one,two and no pull Secrets", pod.Containers[0].Args, pod.ImagePullSecrets)
	}
}
