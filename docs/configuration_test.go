package docs

import (
	"reflect"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// api.md has every field of the resources. Its generator drops a field whose type it is set to ignore.
func TestAPIReferenceIsComplete(t *testing.T) {
	t.Parallel()
	page := read(t, "api.md")
	cluster := reflect.TypeFor[v1alpha1.WampCluster]()
	var check func(of reflect.Type)
	check = func(of reflect.Type) {
		for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
			of = of.Elem()
		}
		if of.Kind() != reflect.Struct || of.PkgPath() != cluster.PkgPath() {
			return
		}
		_, section, _ := strings.Cut(page, "## "+of.Name()+"\n")
		section, _, _ = strings.Cut(section, "\n##")
		for field := range of.Fields() {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" && !strings.Contains(section, "| `"+name+"` |") {
				t.Errorf("api.md lacks %s of %s", name, of.Name())
			}
			check(field.Type)
		}
	}
	check(cluster)
	check(reflect.TypeFor[v1alpha1.WampRealm]())
	check(reflect.TypeFor[v1alpha1.WampProcedure]())
}

// router-configuration.md has every field, except those of types that it shares with api.md.
func TestRouterConfigurationIsComplete(t *testing.T) {
	t.Parallel()
	page := read(t, "router-configuration.md")
	var check func(prefix string, of reflect.Type)
	check = func(prefix string, of reflect.Type) {
		for field := range of.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			inner := field.Type
			if inner.Kind() == reflect.Pointer {
				inner = inner.Elem()
			}
			switch {
			case field.Anonymous:
			case inner.Kind() == reflect.Struct && strings.HasPrefix(inner.Name(), "Router"):
				check(prefix+name+".", inner)
			case !strings.Contains(page, "`"+prefix+name+"`"):
				t.Errorf("router-configuration.md lacks %s%s", prefix, name)
			}
		}
	}
	check("", reflect.TypeFor[v1alpha1.RouterConfiguration]())
}
