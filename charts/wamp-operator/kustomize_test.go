package chart

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// kustomize renders a folder of config/.
func kustomize(t *testing.T, folder string) []*unstructured.Unstructured {
	t.Helper()
	serve(t) // serve explains how to install kubectl if it is missing
	out, err := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "kubectl"), "kustomize", "../../config/"+folder).Output()
	if err != nil {
		t.Fatal(err)
	}
	return split(t, out)
}

// withoutDocumentedDifferences returns objects as YAML by kind and name, without the differences that the chart's README documents: release and
// version labels, the annotation that keeps CRDs, the namespace in ClusterRole names, and the pod of helm test. It also omits
// the Namespace, which `helm install --create-namespace` creates.
func withoutDocumentedDifferences(objects []*unstructured.Unstructured) map[string]string {
	texts := map[string]string{}
	for _, u := range objects {
		if u.GetAnnotations()["helm.sh/hook"] != "" || u.GetKind() == "Namespace" {
			continue
		}
		annotations := u.GetAnnotations()
		delete(annotations, "helm.sh/resource-policy")
		u.SetAnnotations(annotations)
		strip(u.Object, "")
		data, err := yaml.Marshal(u.Object)
		if err != nil {
			panic(err)
		}
		// config/ allows only one installation, so its names have no namespace prefix.
		plain := strings.NewReplacer("wamp-operator-system:", "")
		texts[u.GetKind()+" "+plain.Replace(u.GetName())] = plain.Replace(string(data))
	}
	return texts
}

// strip recursively removes Helm's release labels from labels and selectors.
func strip(at any, key string) {
	switch at := at.(type) {
	case map[string]any:
		if key == "labels" || key == "matchLabels" || key == "selector" {
			for _, label := range []string{"app.kubernetes.io/instance", "app.kubernetes.io/version", "app.kubernetes.io/managed-by", "helm.sh/chart"} {
				delete(at, label)
			}
		}
		for k, v := range at {
			strip(v, k)
		}
		if meta, ok := at["metadata"].(map[string]any); ok {
			if labels, ok := meta["labels"].(map[string]any); ok && len(labels) == 0 {
				delete(meta, "labels")
			}
		}
	case []any:
		for _, v := range at {
			strip(v, "")
		}
	}
}

// The chart and kustomize install the same objects, apart from the differences in the chart's README.
func TestSameAsKustomize(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, c := range []struct{ folder, sets string }{
		{"default", ""},
		{"prometheus", "metrics.serviceMonitor.enabled=true,metrics.prometheusRule.enabled=true"},
		{"grafana", "metrics.dashboard.enabled=true"},
	} {
		want := withoutDocumentedDifferences(kustomize(t, c.folder))
		have := withoutDocumentedDifferences(render(t))
		if c.sets != "" {
			more := withoutDocumentedDifferences(render(t, strings.Split(c.sets, ",")...))
			maps.DeleteFunc(more, func(name, _ string) bool { return have[name] != "" })
			have = more
		}
		names := slices.Sorted(maps.Keys(want))
		if !slices.Equal(names, slices.Sorted(maps.Keys(have))) {
			t.Errorf("config/%s has %q and the chart has %q, want the same objects", c.folder, names, slices.Sorted(maps.Keys(have)))
			continue
		}
		for name, text := range want {
			if have[name] != text {
				t.Errorf("%s differs between config/ and the chart: %s", name, difference(text, have[name]))
			}
		}
	}
}

// difference describes the first line in which want and have differ.
func difference(want, have string) string {
	w, h := strings.Split(want, "\n"), strings.Split(have, "\n")
	for i := range w {
		if i >= len(h) || w[i] != h[i] {
			return fmt.Sprintf("config/ has\n%s\nthe chart\n%s", strings.Join(w[max(0, i-3):min(len(w), i+3)], "\n"), strings.Join(h[max(0, i-3):min(len(h), i+3)], "\n"))
		}
	}
	return "the chart has more"
}
