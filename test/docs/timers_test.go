package docs

import (
	"regexp"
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

// collectDurations adds the default of each duration at or below the field to defaults, by its path.
func (f crdField) collectDurations(path string, defaults map[string]string) {
	for name, inner := range f.Properties {
		inner.collectDurations(strings.TrimPrefix(path+"."+name, "."), defaults)
	}
	// Skip a WampService's procedures, whose durations only override fields that timers.md already lists.
	if f.Items != nil && path != "procedures" {
		f.Items.collectDurations(path, defaults)
	}
	for _, validation := range f.Validations {
		if strings.Contains(validation.Rule, "duration(self)") {
			defaults[path] = f.defaultDuration()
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

func durationsOfCRD(t *testing.T, resource string) map[string]string {
	t.Helper()
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct{ OpenAPIV3Schema crdField }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "../config/crd/wamp-operator.io_"+resource+".yaml")), &crd); err != nil {
		t.Fatal(err)
	}
	defaults := map[string]string{}
	crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"].collectDurations("", defaults)
	return defaults
}

func TestTimersPageHasTheDefaultsOfTheCRDs(t *testing.T) {
	t.Parallel()
	row := regexp.MustCompile("(?m)^\\| `(\\S+)` \\| (.*)$")
	for _, table := range []struct {
		resource, heading string
		column            int
	}{
		{"wampservices", "In a WampService or WampProcedure", 0},
		{"wampprocedures", "In a WampService or WampProcedure", 1},
		{"wamprealms", "In a WampRealm", 0},
		{"wampclusters", "In a WampCluster", 0},
	} {
		_, section, _ := strings.Cut(read(t, "timers.md"), "\n## "+table.heading+"\n")
		section, _, _ = strings.Cut(section, "\n## ")
		defaults := durationsOfCRD(t, table.resource)
		for _, found := range row.FindAllStringSubmatch(section, -1) {
			field := found[1]
			want, ok := defaults[field]
			if !ok {
				want = "no such field"
			}
			if got := strings.Split(found[2], " | ")[table.column]; got != want {
				t.Errorf("%s of %s: timers.md has %q, want %q", field, table.resource, got, want)
			}
			delete(defaults, field)
		}
		for field := range defaults {
			t.Errorf("timers.md lacks %s of %s", field, table.resource)
		}
	}
}
