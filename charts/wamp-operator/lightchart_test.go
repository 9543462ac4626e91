package chart

import (
	"os"
	"path/filepath"
	"testing"

	"sigs.k8s.io/yaml"
)

// lightChart returns the folder of a copy of the chart in which only WampProcedure has a schema. Rendering, storing and
// applying the schemas is most of the work of each install, upgrade and rollback. make e2e installs the chart as it is.
func lightChart(t *testing.T) string {
	t.Helper()
	chart := t.TempDir()
	err := os.CopyFS(chart, os.DirFS("."))
	if err != nil {
		t.Fatal(err)
	}
	for _, plural := range []string{"wampclusters", "wamprealms", "wampservices"} {
		err = removeSchema(filepath.Join(chart, "files", "crds", "wamp-operator.io_"+plural+".yaml"))
		if err != nil {
			t.Fatal(err)
		}
	}
	return chart
}

// removeSchema rewrites the CRD in a file, so that it accepts any object.
func removeSchema(file string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var crd map[string]any
	err = yaml.Unmarshal(data, &crd)
	if err != nil {
		return err
	}
	spec := crd["spec"].(map[string]any)
	for _, entry := range spec["versions"].([]any) {
		version := entry.(map[string]any)
		version["schema"] = map[string]any{"openAPIV3Schema": map[string]any{"type": "object", "x-kubernetes-preserve-unknown-fields": true}}
		delete(version, "selectableFields")
	}
	data, err = yaml.Marshal(crd)
	if err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o600)
}

// removeCRDs deletes the CRDs, which outlive a release, so that the next test can install its own.
func (r *release) removeCRDs() {
	r.t.Helper()
	out, err := r.kubectl(r.t.Context(), nil, append([]string{"delete", "crd", "--ignore-not-found"}, crds...)...)
	if err != nil {
		r.t.Errorf("deleting the CRDs failed: %s", out)
	}
}
