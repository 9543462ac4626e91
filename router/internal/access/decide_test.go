package access_test

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
)

// callerBelow returns a role that may call all procedures with the given prefix.
func callerBelow(prefix string) *auth.Role {
	permission := v1alpha1.Permission{URI: prefix, Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{v1alpha1.ActionCall}}
	roles := []v1alpha1.Role{{Name: "user", Permissions: []v1alpha1.Permission{permission}}}
	return auth.Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{Roles: roles}}).Role("user")
}

func TestDecisionsForAnUnknownClientTryPairs(t *testing.T) {
	const (
		both = "shop.{attribute:tenant}.{authid}."
		uri  = "shop.acme.ann.cart"
	)
	for now, want := range map[string]struct{ continues, refused bool }{
		both:                          {continues: true},
		"shop.{attribute:tenant}.":    {continues: true},
		"shop.":                       {continues: true},
		"shop.{authid}.":              {},
		"shop.{attribute:region}.":    {},
		"shop.{attribute:tenant}.bob": {refused: true},
		"{attribute:a}.{attribute:b}": {refused: true},
	} {
		continues := access.CallOfRoleContinues(callerBelow(both), callerBelow(now), uri)
		refused := access.RefusesAll(callerBelow(now), access.Request{Action: auth.Call, URI: uri})
		if continues != want.continues || refused != want.refused {
			t.Errorf("%s: a queued call continues: %t, all are refused: %t, want %+v", now, continues, refused, want)
		}
	}
}

func TestDenialNamesTheAttribute(t *testing.T) {
	for _, c := range []struct{ value, uri, want string }{
		{"", "shop.acme.api.list", "attribute tenant is missing"},
		{"acme.eu", "shop.acme.eu.api.list", "attribute tenant has a dot"},
		{`["acme"]`, `shop.acme.api.list`, "attribute tenant is a list"},
		{"globex", "shop.acme.api.list", "attribute tenant has another value"},
		{"", "bank.acme.api.list", ""},
	} {
		got := access.ExplainPlaceholders(callerBelow("shop.{attribute:tenant}.api."), "ann", permissions.ConstantAttributes(c.value), access.Request{Action: auth.Call, URI: c.uri})
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%q at %s: got %q, want %q", c.value, c.uri, got, c.want)
		}
	}
}
