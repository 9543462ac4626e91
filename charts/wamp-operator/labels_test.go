package chart

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// A label that two values set is rendered once. Helm accepts a repeated key and keeps its last value, but kustomize rejects it.
func TestLabelInTwoValuesIsRenderedOnce(t *testing.T) {
	args := []string{"template", "wamp-operator", ".", "--set", "crds.install=false,commonLabels.team=common,commonLabels.empty="}
	args = append(args, "--set", `podAnnotations.kubectl\.kubernetes\.io/default-container=sidecar`)
	args = append(args, "--set-string", `podLabels.wamp-operator\.io/operator=true`)
	for _, object := range []string{"metrics.serviceMonitor", "metrics.prometheusRule", "metrics.dashboard"} {
		for _, value := range []string{".enabled=true", ".labels.team=own", ".labels.empty=own", ".labels.extra=kept"} {
			args = append(args, "--set", object+value)
		}
	}
	out, err := helm(t, args...)
	if err != nil {
		t.Fatalf("helm template failed: %v\n%s", err, out)
	}
	for document := range strings.SplitSeq(string(out), "\n---") {
		if _, err := yaml.YAMLToJSONStrict([]byte(document)); err != nil {
			t.Error(err)
		}
	}
	merged := 0
	for _, object := range split(t, out) {
		if labels := object.GetLabels(); labels["extra"] == "kept" && labels["team"] == "common" && labels["empty"] == "" {
			merged++
		}
	}
	if merged < 3 {
		t.Errorf("%d objects have their own labels and the common ones, want at least 3", merged)
	}
}
