package chart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// parentChart creates a chart that has this one as a dependency, under alias if that is not empty, and returns its directory.
func parentChart(t *testing.T, alias string) string {
	t.Helper()
	folder := t.TempDir()
	if err := os.CopyFS(filepath.Join(folder, "charts", "wamp-operator"), os.DirFS(".")); err != nil {
		t.Fatal(err)
	}
	dependency := "{name: wamp-operator, version: '*', condition: " + alias + ".enabled, alias: " + alias + "}"
	if alias == "" {
		dependency = "{name: wamp-operator, version: '*', condition: wamp-operator.enabled}"
	}
	chart := "apiVersion: v2\nname: shop\nversion: 1.0.0\ndependencies: [" + dependency + "]\n"
	if err := os.WriteFile(filepath.Join(folder, "Chart.yaml"), []byte(chart), 0o600); err != nil {
		t.Fatal(err)
	}
	return folder
}

// As a subchart, with or without an alias, the chart accepts the values that Helm and the parent add. The routers'
// NetworkPolicy still admits its operator by labels.
func TestPartOfAnotherChart(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for alias, name := range map[string]string{"": "shop-wamp-operator", "bus": "shop-bus"} {
		t.Run("alias "+alias, func(t *testing.T) {
			key := alias
			if key == "" {
				key = "wamp-operator"
			}
			args := []string{"template", "shop", parentChart(t, alias), "--namespace", "shop", "--set", "global.a=b," + key + ".cluster.enabled=true"}
			out, err := helm(t, append(args, "--set", key+".enabled=true")...)
			if err != nil {
				t.Fatalf("helm template failed:\n%s", out)
			}
			objects := split(t, out)
			var deployment appsv1.Deployment
			find(t, objects, "Deployment", name, &deployment)
			for _, kind := range []string{"ServiceAccount", "NetworkPolicy"} {
				find(t, objects, kind, name, &corev1.ObjectReference{})
			}
			if !reachesAdminPort(t, deployment.Spec.Template.Labels) {
				t.Errorf("the routers' NetworkPolicy keeps out an operator with the labels %v", deployment.Spec.Template.Labels)
			}
			if out, err := helm(t, append(args, "--set", key+".enabled=false")...); err != nil || strings.Contains(string(out), "wamp-operator") {
				t.Errorf("with enabled=false, helm template returned %v, want success and no objects of the chart:\n%.300s", err, out)
			}
		})
	}
}

// reachesAdminPort reports whether a WampCluster's NetworkPolicy opens the admin port specifically to pods with these labels.
func reachesAdminPort(t *testing.T, pod map[string]string) bool {
	t.Helper()
	cluster := &v1alpha1.WampCluster{Namespace: "apps", Name: "demo"}
	cluster.Spec.NetworkPolicy.Monitoring = []networkingv1.NetworkPolicyPeer{{IPBlock: &networkingv1.IPBlock{CIDR: "192.0.2.1/32"}}}
	policy := kubeapi.Convert[networkingv1.NetworkPolicy](resource.NetworkPolicy(cluster))
	for _, rule := range policy.Spec.Ingress {
		if rule.Ports[0].Port.IntValue() != resource.PortAdmin {
			continue
		}
		for _, peer := range rule.From {
			if peer.PodSelector == nil {
				continue
			}
			selector, err := metav1.LabelSelectorAsSelector(peer.PodSelector)
			if err != nil {
				t.Fatal(err)
			}
			if selector.Matches(labels.Set(pod)) {
				return true
			}
		}
	}
	return false
}

// After helm upgrade --reuse-values, values that the earlier chart lacked are missing. The error recommends --reset-then-reuse-values.
func TestReusedValuesOfAnEarlierChart(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, value := range []string{"probes", "cluster", "metrics.dashboard", "podDisruptionBudget.enabled", "image", "resources", "extraEnv", "metrics.serviceMonitor.labels"} {
		out, err := helm(t, "template", "wamp-operator", ".", "--set", value+"=null", "--set", "metrics.serviceMonitor.enabled=true")
		if err != nil && !strings.Contains(string(out), value) || err != nil && !strings.Contains(string(out), "--reset-then-reuse-values") {
			t.Errorf("without %s, helm template returned %v, want any error to name the value and --reset-then-reuse-values:\n%s", value, err, out)
		}
	}
}

// The release notes give advice if the routers' image tag differs from the operator's.
func TestNotesAboutTags(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	r := &release{serve(t), t}
	r.namespace(t, releaseNamespace)
	const advice = "--reset-then-reuse-values --set router.image.tag=dev"
	for set, want := range map[string]bool{"image.tag=dev": true, "image.tag=dev,router.image.tag=dev": false, "replicas=1": false} {
		out, err := r.output("install", "notes", ".", "--dry-run=server", "--set", "crds.install=false", "--set", set)
		if err != nil || strings.Contains(out, advice) != want {
			t.Errorf("%s: advice %v, want %v (%v)", set, !want, want, err)
		}
	}
}

// After make deploy of an earlier version, a plain helm upgrade would keep that version's images. The chart fails instead, and asks the
// user to run make deploy again.
func TestImagesOfAnEarlierDeploy(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const tag = "0.15.0-dev.0123456789abcdef"
	out, err := helm(t, "template", "wamp-operator", ".", "--set", "image.tag="+tag)
	if err == nil || !strings.Contains(string(out), "Run make deploy again") {
		t.Errorf("helm template returned %v, want an error that recommends make deploy:\n%.300s", err, out)
	}
	render(t, "router.image.tag="+tag) // an older tag is allowed for the routers' image
}
