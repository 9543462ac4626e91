package snapshot

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
)

const twoIssuers = `tokens: [
  {issuer: "https://a.example", audience: wamp, role: r, keysRef: {name: s, key: k}},
  {issuer: "https://b.example", audience: wamp, role: r, keysRef: {name: s, key: k}}]`

func TestConditionNamesTheLoginsThatRoutersRefuse(t *testing.T) {
	t.Parallel()
	const dotted = `roles: [{name: r, permissions: [{uri: "user.{authid}.", match: prefix, allow: [subscribe]}]}],
  principals: [{authid: john.doe, role: r, certificate: {names: [john]}}]`
	var compiler Compiler // shared, because an annotation changes without a new generation
	for i, c := range []struct{ spec, sameUsers, reason, message string }{
		{twoIssuers, "", ReasonAuthIDConflict, "In spec.tokens[1], tokens of https://b.example are refused"},
		{twoIssuers, "https://a.example https://b.example", ReasonResolved, ""},
		{twoIssuers, "https://a.example https://misspelt.example", ReasonAuthIDConflict, permissions.SameUsersAnnotation},
		{twoIssuers + ", authenticators: [{methods: [ticket], procedure: login}]", "https://a.example https://b.example", ReasonAuthIDConflict, `add "https://a.example authenticators"`},
		{twoIssuers + ", authenticators: [{methods: [ticket], procedure: login}]", "https://a.example https://b.example authenticators", ReasonResolved, ""},
		{dotted, "", ReasonAuthIDConflict, `the authid "john.doe" has a dot`},
	} {
		shop := tenant(t, "shop", c.spec)
		shop.Annotations = map[string]string{permissions.SameUsersAnnotation: c.sameUsers}
		s := compiler.Compile(sharedCluster(), []v1alpha1.WampRealm{shop}, nil, nil)
		s.Resolve("salt", Secrets{types.NamespacedName{Namespace: "shop", Name: "s"}: secretOf("keys")})
		expect(t, s, tenantKey("shop"), ReasonAccepted)
		got := s.Entries[tenantKey("shop")].ResolvedRefs
		if got.Reason != c.reason || got.IsTrue() != (c.message == "") || !strings.Contains(got.Message, c.message) {
			t.Errorf("case %d: ResolvedRefs = %+v, want the reason %s and %q", i, got, c.reason, c.message)
		}
		if refused := permissions.RefusedLogins(load(t, s).Realms[0]); (len(refused) == 0) != got.IsTrue() {
			t.Errorf("case %d: routers refuse %v, but ResolvedRefs is %s", i, refused, got.Status)
		}
	}
}

// Routers treat a snapshot without the annotation as one that 0.15.0 has stored, in which all users are the same.
func TestSnapshotStatesWhetherAnIssuerHasThePrincipalsUsers(t *testing.T) {
	t.Parallel()
	const spec = `roles: [{name: r}], principals: [{authid: ann, role: r, certificate: {names: [ann]}}],
  tokens: [{issuer: "https://a.example", audience: wamp, role: r, keysRef: {name: s, key: k}}]`
	for _, want := range []string{"", "https://a.example principals"} {
		shop := tenant(t, "shop", spec)
		shop.Annotations = map[string]string{permissions.SameUsersAnnotation: want}
		s := compile(new(Compiler), sharedCluster(), []v1alpha1.WampRealm{shop}, nil)
		if got, stated := load(t, s).Realms[0].Annotations[permissions.SameUsersAnnotation]; !stated || got != want {
			t.Errorf("routers get the same users %q (stated: %t), want %q", got, stated, want)
		}
	}
}

// Routers end the sessions of a removed key, but not those of a missing Secret.
func TestSnapshotTellsARemovedKeyFromAMissingSecret(t *testing.T) {
	t.Parallel()
	shop := tenant(t, "shop", `roles: [{name: r}], principals: [{authid: ann, role: r, ticket: {secretRef: {name: s, key: k}}}]`)
	for name, secret := range map[string]Secret{
		"missing": {}, "removed": {Values: map[string][]byte{}}, "emptied": {Values: map[string][]byte{"k": {}}},
	} {
		s := new(Compiler).Compile(sharedCluster(), []v1alpha1.WampRealm{shop}, nil, nil)
		s.Resolve("salt", Secrets{types.NamespacedName{Namespace: "shop", Name: "s"}: secret})
		if _, exists := load(t, s).Secret("shop", "s"); exists != (name != "missing") {
			t.Errorf("%s: routers have the Secret: %t", name, exists)
		}
	}
}

func TestSnapshotNamesTheRolesWhoseAuthorizerIsLeftOut(t *testing.T) {
	t.Parallel()
	lab := tenant(t, "lab", `roles: [{name: plain}, {name: asked, authorizer: {procedure: authorize, realm: shop}}]`)
	s := compile(new(Compiler), sharedCluster(), []v1alpha1.WampRealm{lab, tenant(t, "shop", `roles: [{name: r}]`)}, nil)
	if got := load(t, s).Realms[0].Annotations["wamp-operator.io/removed-authorizers"]; got != "asked" {
		t.Errorf("the snapshot names the roles %q, want asked:\n%s", got, s.Content)
	}
}
