// Package chart tests the Helm chart's output, and that the chart installs the same objects as config/.
package chart

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// helm runs the helm binary whose path `make test` sets in the environment variable HELM.
func helm(t *testing.T, args ...string) ([]byte, error) {
	t.Helper()
	program := os.Getenv("HELM")
	if program == "" {
		testrun.Missing(t, "HELM is not set: it has to name the helm program; `make test` sets it")
	}
	command := exec.CommandContext(t.Context(), program, args...)
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	return append(out, stderr.Bytes()...), err
}

func render(t *testing.T, sets ...string) []*unstructured.Unstructured {
	t.Helper()
	var flags []string
	for _, s := range sets {
		flags = append(flags, "--set", s)
	}
	return renderWith(t, flags...)
}

// rendered caches the results of renderWith by their flags, because half of the calls use the same few flags.
var rendered = map[string][]*unstructured.Unstructured{}

// renderWith returns the objects that helm template prints with flags. The caller may change them.
func renderWith(t *testing.T, flags ...string) []*unstructured.Unstructured {
	t.Helper()
	key := strings.Join(flags, " ")
	if rendered[key] == nil {
		out, err := helm(t, append([]string{"template", "wamp-operator", ".", "--namespace", "wamp-operator-system"}, flags...)...)
		if err != nil {
			t.Fatalf("helm template failed: %v\n%s", err, out)
		}
		rendered[key] = split(t, out)
	}
	var objects []*unstructured.Unstructured
	for _, object := range rendered[key] {
		objects = append(objects, object.DeepCopy())
	}
	return objects
}

func split(t *testing.T, data []byte) (objects []*unstructured.Unstructured) {
	t.Helper()
	for part := range strings.SplitSeq("\n"+string(data), "\n---") {
		u := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(part), &u.Object); err != nil {
			t.Fatalf("decoding a manifest failed: %v\n%s", err, part)
		}
		if len(u.Object) > 0 {
			objects = append(objects, u)
		}
	}
	return objects
}

// find reports whether objects has one with the given kind and name. If out is not nil, find decodes the object into out, and
// fails the test if there is none.
func find(t *testing.T, objects []*unstructured.Unstructured, kind, name string, out any) bool {
	t.Helper()
	for _, u := range objects {
		if u.GetKind() == kind && u.GetName() == name {
			if out != nil {
				if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, out); err != nil {
					t.Fatal(err)
				}
			}
			return true
		}
	}
	if out != nil {
		t.Fatalf("there is no %s %s", kind, name)
	}
	return false
}

var crds = []string{"wampclusters.wamp-operator.io", "wamprealms.wamp-operator.io", "wampprocedures.wamp-operator.io", "wampservices.wamp-operator.io"}

// The CRDs are part of the release, so that helm upgrade updates them. By default they are kept on uninstall.
func TestCRDs(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, name := range crds {
		for _, c := range []struct {
			set       string
			there     bool
			keptByDef bool
		}{{"crds.keep=true", true, true}, {"crds.keep=false", true, false}, {"crds.install=false", false, false}} {
			objects := render(t, c.set)
			if find(t, objects, "CustomResourceDefinition", name, nil) != c.there {
				t.Errorf("%s: CRD %s is rendered = %v, want %v", c.set, name, !c.there, c.there)
			}
			for _, u := range objects {
				if kept := u.GetAnnotations()["helm.sh/resource-policy"] == "keep"; u.GetName() == name && kept != c.keptByDef {
					t.Errorf("%s: CRD %s is kept on uninstall = %v, want %v", c.set, name, kept, c.keptByDef)
				}
			}
		}
	}
}

// deletable lists the resources that the operator may delete: optional objects of a WampCluster, pods that the StatefulSet
// recreates, and Services that the operator recreates.
var deletable = []string{"networkpolicies", "poddisruptionbudgets", "podmonitors", "certificates", "pods", "services"}

// The operator may get and watch Secrets but not list them, and may delete only the resources in deletable.
func TestNarrowRights(t *testing.T) {
	var role rbacv1.ClusterRole
	find(t, render(t), "ClusterRole", "wamp-operator-system:wamp-operator", &role)
	for _, rule := range role.Rules {
		for _, verb := range []string{"*", "delete", "deletecollection", "update", "escalate", "bind", "impersonate"} {
			optional := verb == "delete" && !slices.ContainsFunc(rule.Resources, func(r string) bool { return !slices.Contains(deletable, r) })
			if slices.Contains(rule.Verbs, verb) && !optional {
				t.Errorf("the operator may %s %v, want no such permission", verb, rule.Resources)
			}
		}
		if slices.Contains(rule.Resources, "secrets") && (slices.Contains(rule.Verbs, "list") || len(rule.Resources) > 1) {
			t.Errorf("rule for Secrets = %v, want no list verb and no other resource", rule)
		}
	}
}

// The chart's copies of the generated CRDs match config/crd.
func TestGeneratedFiles(t *testing.T) {
	copies, err := filepath.Glob("files/crds/*.yaml")
	if err != nil || len(copies) != len(crds) {
		t.Fatalf("the chart has %d CRDs (error: %v), want %d", len(copies), err, len(crds))
	}
	for _, path := range copies {
		have, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		want, err := os.ReadFile(filepath.Join("../../config/crd", filepath.Base(path)))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(have, want) {
			t.Errorf("%s differs from config/crd: run make manifests", path)
		}
	}
}

// All pods have a read-only root file system, a memory limit and no privileges. This goes beyond the Restricted Pod Security
// Standard, which TestServerTakesIt checks against an API server.
func TestReadOnlyRoot(t *testing.T) {
	objects := render(t, "cluster.enabled=true")
	var deployment appsv1.Deployment
	var job batchv1.Job
	var pod corev1.Pod
	find(t, objects, "Deployment", "wamp-operator", &deployment)
	find(t, objects, "Job", "wamp-operator-cluster", &job)
	find(t, objects, "Pod", "wamp-operator-test", &pod)
	for _, spec := range []corev1.PodSpec{deployment.Spec.Template.Spec, job.Spec.Template.Spec, pod.Spec} {
		if s := spec.SecurityContext; !*s.RunAsNonRoot || s.SeccompProfile.Type != corev1.SeccompProfileTypeRuntimeDefault {
			t.Errorf("security context = %+v, want runAsNonRoot and the RuntimeDefault seccomp profile", s)
		}
		for _, c := range spec.Containers {
			if s := c.SecurityContext; *s.AllowPrivilegeEscalation || !*s.ReadOnlyRootFilesystem || !slices.Contains(s.Capabilities.Drop, "ALL") || c.Resources.Limits.Memory().IsZero() {
				t.Errorf("container = %+v, want no privileges, a read-only root file system and a memory limit", c)
			}
		}
	}
}

// The pods of hooks get commonLabels, because a policy may require a label on every pod. The selectors for the operator's pods
// must still match no hook.
func TestPodsOfHooksHaveCommonLabels(t *testing.T) {
	objects := render(t, "cluster.enabled=true", "commonLabels.team=a", `commonLabels.app\.kubernetes\.io/name=wamp-operator`, "podLabels.only=operator")
	var job batchv1.Job
	var pod corev1.Pod
	find(t, objects, "Job", "wamp-operator-cluster", &job)
	find(t, objects, "Pod", "wamp-operator-test", &pod)
	for name, got := range map[string]map[string]string{"wamp-operator-apply": job.Spec.Template.Labels, "wamp-operator-test": pod.Labels} {
		want := map[string]string{"app.kubernetes.io/name": name, "app.kubernetes.io/instance": "wamp-operator", "team": "a"}
		if !maps.Equal(got, want) {
			t.Errorf("the labels are %v, want %v", got, want)
		}
	}
}

// Two releases with the same name in different namespaces share only the CRDs and the ClusterRoles that users bind.
// Uninstalling one leaves the other's permissions intact.
func TestQualifiedNames(t *testing.T) {
	names := func(namespace string, sets ...string) (out []string) {
		args := []string{"template", "wamp-operator", ".", "--namespace", namespace, "--set", "crds.install=false"}
		for _, s := range sets {
			args = append(args, "--set", s)
		}
		data, err := helm(t, args...)
		if err != nil {
			t.Fatalf("helm template failed:\n%s", data)
		}
		for _, u := range split(t, data) {
			if strings.HasPrefix(u.GetKind(), "Cluster") || u.GetNamespace() == "one" {
				out = append(out, u.GetKind()+" "+u.GetName())
			}
		}
		return out
	}
	bound := []string{"ClusterRole wamp-operator-metrics-reader", "ClusterRole wamp-operator-view", "ClusterRole wamp-operator-edit"}
	for set, own := range map[string]int{"replicas=1": 4, "watchNamespaces={one}": 6} {
		before := names("before", set)
		for _, name := range bound {
			if !slices.Contains(before, name) {
				t.Errorf("%s: there is no %s", set, name)
			}
		}
		if len(before) != len(bound)+own {
			t.Errorf("%s: objects outside the release's namespace: %q, want %d objects", set, before, len(bound)+own)
		}
		for _, name := range names("after", set) {
			if slices.Contains(before, name) && !slices.Contains(bound, name) {
				t.Errorf("%s: %s belongs to both releases", set, name)
			}
		}
	}
}

// With watchNamespaces, the operator has Roles in those namespaces. Its ClusterRole allows only reading namespaces and nodes.
func TestNamespaces(t *testing.T) {
	objects := render(t, "watchNamespaces={one,two}")
	for _, namespace := range []string{"one", "two"} {
		n := 0
		for _, u := range objects {
			if u.GetNamespace() == namespace && (u.GetKind() == "Role" || u.GetKind() == "RoleBinding") {
				n++
			}
		}
		if n != 2 {
			t.Errorf("%d roles and bindings in %s, want 2", n, namespace)
		}
	}
	var role rbacv1.ClusterRole
	find(t, objects, "ClusterRole", "wamp-operator-system:wamp-operator", &role)
	if len(role.Rules) != 2 || !slices.Equal(role.Rules[0].Resources, []string{"namespaces"}) || slices.Contains(role.Rules[0].Verbs, "create") ||
		!slices.Equal(role.Rules[1].Resources, []string{"nodes"}) || !slices.Equal(role.Rules[1].Verbs, []string{"list", "watch"}) {
		t.Errorf("ClusterRole rules = %+v, want only read access to namespaces and nodes", role.Rules)
	}
	var deployment appsv1.Deployment
	find(t, objects, "Deployment", "wamp-operator", &deployment)
	if !slices.Contains(deployment.Spec.Template.Spec.Containers[0].Args, "--watch-namespaces=one,two") {
		t.Errorf("operator arguments = %v, want --watch-namespaces=one,two", deployment.Spec.Template.Spec.Containers[0].Args)
	}
}

// The values schema rejects invalid values and unknown keys.
func TestSchemaRefuses(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for set, says := range map[string]string{
		"image.tagg=1":                            "tagg",
		"logLevel=loud":                           "logLevel",
		"replicas=-1":                             "replicas",
		"metrics.port=80":                         "port",
		"metrics.port=8081":                       "port",
		"metrics=null":                            "metrics",
		"image.repository=null":                   "repository",
		"router=null":                             "router",
		"watchNamespaces={a,B c}":                 "watchNamespaces/1",
		"image.pullPolicy=Whenever":               "pullPolicy",
		"crds.keep=maybe":                         "keep",
		"image.digest=abc":                        "digest",
		"extraArgs={leader-elect}":                "extraArgs/0",
		"extraEnv[0].nam=A":                       "nam",
		"affinity.pod=a":                          "pod",
		"cluster.name=Demo":                       "cluster/name",
		"metrics.serviceMonitor.interval=soon":    "interval",
		"cluster.realms.realm1.clusterRef.name=a": "clusterRef",
		"networkPolicy.metricsFrom[0].pods=a":     "pods",
	} {
		out, err := helm(t, "template", "wamp-operator", ".", "--set", set)
		if err == nil || !strings.Contains(string(out), says) {
			t.Errorf("%s: helm template returned %v, want an error with %q:\n%.300s", set, err, says, out)
		}
	}
}

func TestLint(t *testing.T) {
	if out, err := helm(t, "lint", "--strict", "--quiet", "."); err != nil {
		t.Errorf("helm lint failed: %v\n%s", err, out)
	}
}

// Names are quoted in the output, because Kubernetes allows names that YAML would otherwise read as a number or a boolean.
func TestNamesStayStrings(t *testing.T) {
	for _, name := range []string{"shop", "no", "4711"} {
		texts := "watchNamespaces={NAME},imagePullSecrets={NAME},serviceAccount.name=NAME,priorityClassName=NAME,scaler.tlsSecret=NAME"
		out, err := helm(t, "template", name, ".", "--namespace", name, "--set-string", strings.ReplaceAll(texts, "NAME", name),
			"--set", "crds.install=false,cluster.enabled=true,scaler.enabled=true",
			"--set", "metrics.serviceMonitor.enabled=true,metrics.prometheusRule.enabled=true,metrics.dashboard.enabled=true")
		if err != nil {
			t.Fatalf("helm template failed: %v\n%s", err, out)
		}
		for _, object := range split(t, out) {
			typed, err := scheme.Scheme.New(object.GroupVersionKind())
			if err != nil { // the scheme lacks the kinds of the Prometheus Operator
				typed = &metav1.PartialObjectMetadata{}
			}
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, typed); err != nil {
				t.Errorf("decoding %s %s failed: %v", object.GetKind(), object.GetName(), err)
			}
		}
	}
}
