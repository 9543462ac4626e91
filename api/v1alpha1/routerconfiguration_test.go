package v1alpha1

import (
	"os"
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"
)

// The format of a router's configuration file is stable. testdata/routerconfiguration.yaml must set every field.
func TestRouterConfigurationFormat(t *testing.T) {
	want, err := os.ReadFile("testdata/routerconfiguration.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var configuration RouterConfiguration
	if err := yaml.UnmarshalStrict(want, &configuration); err != nil {
		t.Fatal(err)
	}
	got, err := yaml.Marshal(configuration)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != string(want) {
		t.Errorf("the file is written as\n%s\nwant\n%s", got, want)
	}
	requireFields(t, "RouterConfiguration", reflect.ValueOf(configuration))
}

// requireFields fails the test if a field of v has its zero value. It descends into the types of this package.
func requireFields(t *testing.T, path string, v reflect.Value) {
	if v.Kind() == reflect.Pointer && !v.IsNil() {
		v = v.Elem()
	}
	if v.IsZero() {
		t.Errorf("testdata/routerconfiguration.yaml has no %s", path)
		return
	}
	if v.Kind() != reflect.Struct || v.Type().PkgPath() != reflect.TypeFor[RouterConfiguration]().PkgPath() {
		return
	}
	for i := range v.NumField() {
		requireFields(t, path+"."+v.Type().Field(i).Name, v.Field(i))
	}
}
