package build

import (
	"os"
	"regexp"
	"testing"
)

func TestModuleVersion(t *testing.T) {
	for module, want := range map[string]string{
		"":                                     "dev",
		"(devel)":                              "dev",
		"v1.2.3":                               "v1.2.3",
		"v1.2.3-rc.1":                          "v1.2.3-rc.1",
		"v0.0.0-20260102030405-0123456789ab":   sourceVersion + "-dev-0123456789ab",
		"v0.4.1-0.20260102030405-0123456789ab": sourceVersion + "-dev-0123456789ab",
		"v0.0.0-20260102030405-0123456789ab+dirty": sourceVersion + "-dev-0123456789ab+dirty",
	} {
		if got := moduleVersion(module); got != want {
			t.Errorf("module version %q: got %q, want %q", module, got, want)
		}
	}
}

func TestSourceHasTheVersionOfTheChart(t *testing.T) {
	chart, err := os.ReadFile("../../../charts/wamp-operator/Chart.yaml")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`(?m)^appVersion: "?([^"\n]+)`).FindSubmatch(chart)
	if found == nil || "v"+string(found[1]) != sourceVersion {
		t.Errorf("sourceVersion = %s, want the appVersion of Chart.yaml, %q", sourceVersion, found)
	}
}
