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
		// Include promoted fields, because api.md lists them in the table of the embedding type.
		for _, field := range reflect.VisibleFields(of) {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name == "" || field.Anonymous || !declaredInAPI(of, field) {
				continue
			}
			if !strings.Contains(section, "| `"+name+"` |") {
				t.Errorf("api.md lacks %s of %s", name, of.Name())
			}
			check(field.Type)
		}
	}
	check(cluster)
	check(reflect.TypeFor[v1alpha1.WampRealm]())
	check(reflect.TypeFor[v1alpha1.WampProcedure]())
	check(reflect.TypeFor[v1alpha1.WampService]())
}

// declaredInAPI reports whether a field is declared in the API package, rather than promoted from a Kubernetes type such as
// ObjectMeta.
func declaredInAPI(of reflect.Type, field reflect.StructField) bool {
	return len(field.Index) == 1 || of.Field(field.Index[0]).Type.PkgPath() == of.PkgPath()
}

// wamp-router.md has every field of RouterConfiguration, except those of types that api.md covers. Its generator reads the source, so
// this test uses reflection.
func TestRouterConfigurationIsComplete(t *testing.T) {
	t.Parallel()
	page := read(t, "wamp-router.md")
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
				t.Errorf("wamp-router.md lacks %s%s", prefix, name)
			}
		}
	}
	check("", reflect.TypeFor[v1alpha1.RouterConfiguration]())
}
