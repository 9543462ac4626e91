package router

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestRosterNamesTheUnreachedRouters(t *testing.T) {
	for _, test := range []struct {
		name, prefix string
		// links lists the routers that r2 reaches at successive times.
		links []string
		want  string
	}{
		{"numbered routers that never came", "r", []string{""}, "r0 r1"},
		{"one numbered router", "r", []string{"r0 r1", "r1"}, "r0"},
		{"routers that were lost in turn", "", []string{"a b", "a", ""}, "a b"},
		{"a replaced router", "", []string{"a b", "a", "a c", ""}, "a c"},
		{"routers that never came", "", []string{""}, ""},
	} {
		var r roster
		r.expect(3, test.prefix)
		for _, names := range test.links {
			links := []v1alpha1.RouterLinkState{{Replica: "r0"}}
			for name := range strings.FieldsSeq(names) {
				links = append(links, v1alpha1.RouterLinkState{Replica: name, Up: true})
			}
			r.update("r2", links)
		}
		if _, got := r.report(); strings.Join(got, " ") != test.want {
			t.Errorf("%s: the unreached routers are %q, want %q", test.name, got, test.want)
		}
	}
}
