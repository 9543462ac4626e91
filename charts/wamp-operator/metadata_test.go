package chart

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/yaml"
)

// The annotations for Artifact Hub name the images of the chart's version, and each CRD with an example.
func TestArtifactHubAnnotations(t *testing.T) {
	var chart struct {
		AppVersion  string
		Annotations map[string]string
	}
	text, err := os.ReadFile("Chart.yaml")
	if err == nil {
		err = yaml.Unmarshal(text, &chart)
	}
	if err != nil {
		t.Fatal(err)
	}
	type entry struct{ Name, Image, Kind string }
	list := func(name string) (entries []entry) {
		err := yaml.Unmarshal([]byte(chart.Annotations["artifacthub.io/"+name]), &entries)
		if err != nil || len(entries) == 0 {
			t.Fatalf("annotation %s has %d entries (error: %v), want at least one", name, len(entries), err)
		}
		return entries
	}
	for _, image := range list("images") {
		if !strings.HasSuffix(image.Image, "/"+image.Name+":"+chart.AppVersion) {
			t.Errorf("the image %s is not of appVersion %s", image.Image, chart.AppVersion)
		}
	}
	files, err := filepath.Glob("files/crds/*.yaml")
	if err != nil || len(files) != len(list("crds")) {
		t.Errorf("the chart has the CRDs %v (%v), and the annotation %v", files, err, list("crds"))
	}
	for _, crd := range list("crds") {
		if !slices.ContainsFunc(list("crdsExamples"), func(example entry) bool { return example.Kind == crd.Kind }) {
			t.Errorf("%s has no example", crd.Kind)
		}
	}
}

// The NetworkPolicy does not open Istio's ambient tunnel to all sources, because any pod that reaches the tunnel can reach the scaler.
func TestTunnelDoesNotOpenTheScaler(t *testing.T) {
	var policy networkingv1.NetworkPolicy
	if !find(t, render(t, "scaler.enabled=true"), "NetworkPolicy", "wamp-operator", &policy) {
		t.Fatal("there is no NetworkPolicy")
	}
	for _, rule := range policy.Spec.Ingress {
		tunnel := slices.ContainsFunc(rule.Ports, func(p networkingv1.NetworkPolicyPort) bool { return p.Port.IntVal == 15008 })
		if tunnel && len(rule.From) == 0 {
			t.Errorf("the tunnel is open to all: %+v", rule)
		}
	}
}
