package docs

import (
	"reflect"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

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
