package v1alpha1

import (
	"strings"
	"testing"
)

// NarrowedPermissions reports each wildcard permission that allows less than an overlapping prefix permission, and names the difference.
func TestNarrowedPermissions(t *testing.T) {
	role := func(permissions ...Permission) string {
		r := &WampRealm{Spec: WampRealmSpec{Roles: []Role{{Name: "web", Permissions: permissions}}}}
		return strings.Join(r.NarrowedPermissions(), "\n")
	}
	prefix := func(uri string, allow ...Action) Permission {
		return Permission{URI: uri, Match: PatternPrefix, Allow: allow}
	}
	wildcard := func(uri string, allow ...Action) Permission {
		return Permission{URI: uri, Match: PatternWildcard, Allow: allow}
	}
	always := func(p Permission) Permission {
		p.Disclose = DiscloseAlways
		return p
	}
	const both = `role web: the wildcard "com.shop..private" takes away `
	const which = ` from what the prefix "com.shop." allows, since where both match only what both allow is allowed`
	for name, c := range map[string]struct{ got, want string }{
		"the wildcard removes all actions":         {role(prefix("com.shop.", ActionCall, ActionRegister), wildcard("com.shop..private")), both + "call, register" + which},
		"the wildcard removes one of two actions":  {role(prefix("com.shop.", ActionCall, ActionRegister), wildcard("com.shop..private", ActionCall)), both + "register" + which},
		"the wildcard lacks the disclosure":        {role(always(prefix("com.shop.", ActionCall)), wildcard("com.shop..private", ActionCall)), both + "disclose: Always of call" + which},
		"the wildcard allows more than the prefix": {role(prefix("com.shop.", ActionCall), wildcard("com.shop..private", ActionCall, ActionPublish)), ""},
		"the patterns do not overlap":              {role(prefix("org.", ActionCall), wildcard("com.shop..private")), ""},
		"equal wildcards combine their actions":    {role(prefix("com.shop.", ActionCall), wildcard("com.shop..private"), wildcard("com.shop..private", ActionCall)), ""},
		"a longer prefix decides":                  {role(prefix("com.", ActionCall), prefix("com.shop."), wildcard("com.shop..private")), ""},
		"only the longest prefix is reported":      {role(prefix("", ActionPublish), prefix("com.shop.", ActionCall), wildcard("com.shop..private")), both + "call" + which},
		"an exact permission is not narrowed":      {role(Permission{URI: "com.shop.a.private", Match: PatternExact, Allow: []Action{ActionCall}}, wildcard("com.shop..private")), ""},
	} {
		if c.got != c.want {
			t.Errorf("%s: narrowed permissions = %q, want %q", name, c.got, c.want)
		}
	}
}

// With the precedence of Crossbar.io, no permission counts as narrowed, because only the wildcard applies.
func TestNarrowedPermissionsOfCrossbar(t *testing.T) {
	r := &WampRealm{Spec: WampRealmSpec{Dialect: DialectCrossbar, Roles: []Role{{Name: "web", Permissions: []Permission{
		{URI: "com.", Match: PatternPrefix, Allow: []Action{ActionCall}}, {URI: "com..private", Match: PatternWildcard},
	}}}}}
	if got := r.NarrowedPermissions(); got != nil {
		t.Errorf("NarrowedPermissions = %v, want none", got)
	}
}

func TestPrefixMeetsWildcard(t *testing.T) {
	for _, c := range []struct {
		prefix, wildcard string
		want             bool
	}{
		{"", "a..b", true}, {"a", "a..b", true}, {"ab", "a..b", false}, {"a.", "a..b", true}, {"a.x.b", "a..b", true},
		{"a.x.b.", "a..b", false}, {"a.x.c", "a..b", false}, {"x", ".b", true}, {"b.a", "..b", true},
	} {
		if got := PrefixMeetsWildcard(c.prefix, c.wildcard); got != c.want {
			t.Errorf("PrefixMeetsWildcard(%q, %q) = %v, want %v", c.prefix, c.wildcard, got, c.want)
		}
	}
}
