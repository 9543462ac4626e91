package auth

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The authorizer is asked about a URI or pattern only if none of the role's permissions overlaps it.
func TestPermissionsComeBeforeTheAuthorizer(t *testing.T) {
	role := compileRole(&v1alpha1.Role{Name: "a", Permissions: []v1alpha1.Permission{
		allow(v1alpha1.PatternExact, "com.exact", v1alpha1.ActionCall),
		allow(v1alpha1.PatternPrefix, "com.prefix."),
		allow(v1alpha1.PatternWildcard, "org..wild", v1alpha1.ActionCall),
	}})
	for _, c := range []struct {
		match wamp.Match
		uri   string
		asked bool
	}{
		{wamp.Exact, "com.exact", false}, {wamp.Exact, "com.prefix.a", false}, {wamp.Exact, "org.a.wild", false},
		{wamp.Exact, "com.exact.a", true}, {wamp.Exact, "com.prefix", true}, {wamp.Exact, "org.a.b.wild", true},
		{wamp.Prefix, "com.", false}, {wamp.Prefix, "com.exact", false}, {wamp.Prefix, "com.prefix.a.", false}, {wamp.Prefix, "org.", false},
		{wamp.Prefix, "com.other.", true}, {wamp.Prefix, "net.", true},
		{wamp.Wildcard, "com.", false}, {wamp.Wildcard, ".prefix.", false}, {wamp.Wildcard, "org.a.", false},
		{wamp.Wildcard, "com..other", false}, {wamp.Wildcard, "net..a", true}, {wamp.Wildcard, "org..tame", true},
	} {
		if by := role.Asks(c.match, c.uri); by != nil {
			t.Fatalf("%s: Asks() returned an authorizer for a role that has none", c.uri)
		}
		role.authorizer = &Authorizer{Realm: "realm1", Procedure: "com.authorize"}
		if asked := role.Asks(c.match, c.uri) != nil; asked != c.asked {
			t.Errorf("%v %s: the authorizer is asked: %v, want %v", c.match, c.uri, asked, c.asked)
		}
		role.authorizer = nil
	}
	if (*Role)(nil).Asks(wamp.Exact, "com.a") != nil {
		t.Error("a nil role has an authorizer, want none")
	}
}
