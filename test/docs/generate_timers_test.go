package docs

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// crdField is the part of a CRD's schema that shows whether a field is a duration, and its default.
type crdField struct {
	Description string
	Default     any
	Properties  map[string]crdField
	Items       *crdField
	Validations []struct{ Rule string } `json:"x-kubernetes-validations"`
}

// describedDefault matches a default that the routers apply instead of the API server.
var describedDefault = regexp.MustCompile(`Defaults\s+to\s+(\d+m?[smh])\b`)

// collectDurations adds each duration at or below the field to durations, by its path.
func (f crdField) collectDurations(path string, durations map[string]crdField) {
	for name, inner := range f.Properties {
		inner.collectDurations(strings.TrimPrefix(path+"."+name, "."), durations)
	}
	// Skip a WampService's procedures, whose durations only override those of the service.
	if f.Items != nil && path != "procedures" {
		f.Items.collectDurations(path, durations)
	}
	for _, validation := range f.Validations {
		if strings.Contains(validation.Rule, "duration(self)") {
			durations[path] = f
		}
	}
}

func (f crdField) defaultDuration() string {
	if value, ok := f.Default.(string); ok {
		return value
	}
	if found := describedDefault.FindStringSubmatch(f.Description); found != nil {
		return found[1]
	}
	return "none"
}

func durationsOfCRD(t *testing.T, kind string) map[string]crdField {
	t.Helper()
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct{ OpenAPIV3Schema crdField }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "../config/crd/wamp-operator.io_"+strings.ToLower(kind)+"s.yaml")), &crd); err != nil {
		t.Fatal(err)
	}
	durations := map[string]crdField{}
	crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"].collectDurations("", durations)
	if len(durations) == 0 {
		t.Errorf("found no duration in a %s; has their validation changed?", kind)
	}
	return durations
}

// timersPage returns the durations of the four resources.
func timersPage(t *testing.T) string {
	t.Helper()
	page := newPage("the CRDs", "Timers",
		"[Calls and streams](calling.md#which-timeout-applies) shows how the timers of a call work together, and\n"+
			"[Connect a client](clients.md#environment-variables) has those of the clients.")
	for _, kind := range []string{"WampService", "WampProcedure", "WampRealm", "WampCluster"} {
		fmt.Fprintf(page, "\n## %s\n\n| field | default | meaning |\n|---|---|---|\n", kind)
		durations := durationsOfCRD(t, kind)
		for _, path := range slices.Sorted(maps.Keys(durations)) {
			fmt.Fprintf(page, "| `%s` | %s | %s |\n", path, durations[path].defaultDuration(), cell(durations[path].Description))
		}
	}
	return page.String()
}
