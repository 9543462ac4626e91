package auth

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// echoingAuthenticator admits everybody with the authid and the attribute value in the ticket.
type echoingAuthenticator struct{}

func (echoingAuthenticator) CallInternal(_ context.Context, _, _ string, args []any, _ map[string]any) ([]any, map[string]any, error) {
	authID, value, _ := strings.Cut(args[2].(map[string]any)["ticket"].(string), " ")
	return []any{map[string]any{"role": "user", "authid": authID, "value": value}}, nil, nil
}

var (
	generatedNames      = []string{"42", "43", "a:42", "a:b:42", "42.x", "b:42"}
	generatedValues     = []string{"1", "1.eu"}
	generatedAttributes = []string{"tenant", "team"}
)

func pick[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }

// randomSources returns a realm with several sources of users, and those that its annotation lists as having the same users.
func randomSources(random *rand.Rand) (realm *v1alpha1.WampRealm, same []string) {
	realm = &v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{Realm: "realm1"}}
	spec := &realm.Spec
	match := pick(random, v1alpha1.PatternExact, v1alpha1.PatternPrefix)
	spec.Roles = []v1alpha1.Role{{Name: "user", Permissions: []v1alpha1.Permission{
		allow(match, "user.{authid}", v1alpha1.ActionSubscribe),
		allow(match, "shop.{attribute:tenant}", v1alpha1.ActionSubscribe),
	}}}
	attributes := func() map[string]string {
		return pick(random, nil, map[string]string{pick(random, generatedAttributes...): "value"})
	}
	for i := range 1 + random.IntN(3) {
		spec.Tokens = append(spec.Tokens, v1alpha1.TokenIssuer{
			Issuer: pick(random, "https://a.test", "https://b.test", "https://c.test"), Audience: fmt.Sprint("audience", i), Role: "user",
			AuthIDPrefix: pick(random, "", "a:", "a:b:", "b:"), KeysRef: new(ref("keys")), Attributes: &v1alpha1.TokenAttributes{Claims: attributes()},
		})
	}
	if random.IntN(4) > 0 {
		spec.Authenticators = []v1alpha1.Authenticator{{
			Methods: []v1alpha1.AuthMethod{Ticket}, Procedure: "login", Attributes: &v1alpha1.AuthenticatorAttributes{Fields: attributes()},
		}}
	}
	if random.IntN(2) > 0 {
		spec.Principals = []v1alpha1.Principal{{
			AuthID: pick(random, generatedNames...), Role: "user", Ticket: &v1alpha1.TicketCredential{SecretRef: ref("ticket")},
		}}
	}
	for _, source := range []string{"https://a.test", "https://b.test", "https://c.test", "authenticators", "principals"} {
		if random.IntN(3) == 0 {
			same = append(same, source)
		}
	}
	realm.Annotations = map[string]string{permissions.SameUsersAnnotation: strings.Join(same, " ")}
	return realm, same
}

// admittedUser is a client that a source has logged in.
type admittedUser struct {
	Identity
	source string
}

// admitEverybody tries each name and attribute value at each source, and returns the users that a router would admit.
func admitEverybody(t *testing.T, declared *v1alpha1.WampRealm, tokens map[string]string) (users []admittedUser) {
	secret := map[string][]byte{"keys": keySet(t, issuerKey), "ticket": []byte("secret")}
	rules := CompileWith(declared, Options{Secret: func(string, string) (map[string][]byte, bool) { return secret, true }})
	try := func(source, claimed, ticket string) {
		a := new(scriptedClient).attempt(claimed, respondWith(ticket), Ticket)
		a.Caller = echoingAuthenticator{}
		if id, err := rules.Admit(t.Context(), a); err == nil && rules.StillAdmits(id) {
			users = append(users, admittedUser{id, source})
		}
	}
	for _, p := range declared.Spec.Principals {
		try("principals", p.AuthID, "secret")
	}
	for _, name := range generatedNames {
		for _, value := range generatedValues {
			try("authenticators", "somebody", name+" "+value)
			for _, by := range declared.Spec.Tokens {
				key := fmt.Sprintln(by.Issuer, by.Audience, name, value)
				if tokens[key] == "" {
					tokens[key] = sign(t, issuerKey, map[string]any{"iss": by.Issuer, "aud": by.Audience, "sub": name, "value": value})
				}
				try(by.Issuer, "", tokens[key])
			}
		}
	}
	return users
}

// whatIsShared returns an option or a URI that is meant for owner and matches other too, or "".
func whatIsShared(owner, other *admittedUser, sameUsers bool) string {
	role := other.Role.ForClient(other.ProvenAuthID(), other.Attributes)
	tenant := owner.Attributes.Get("tenant")
	// Even a user of the same source must not get the URIs of a longer name or value.
	switch {
	case (!sameUsers || owner.AuthID != other.AuthID) && role.Allows(Subscribe, "user."+owner.AuthID):
		return "user." + owner.AuthID
	case tenant != "" && (!sameUsers || tenant != other.Attributes.Get("tenant")) && role.Allows(Subscribe, "shop."+tenant):
		return "shop." + tenant
	case sameUsers:
		return ""
	case owner.AuthID == other.AuthID:
		return "eligible_authid"
	}
	for _, name := range generatedAttributes {
		if value := owner.Attributes.Get(name); value != "" && value == other.Attributes.Get(name) {
			return "eligible_" + name
		}
	}
	return ""
}

func TestUsersOfDifferentSourcesShareNothing(t *testing.T) {
	t.Parallel()
	tokens := map[string]string{}
	for _, seed := range testrun.Seeds(t, 60, 150, 3000) {
		realm, same := randomSources(rand.New(rand.NewPCG(seed, 0)))
		users := admitEverybody(t, realm, tokens)
		admits := func(source string) bool {
			return slices.ContainsFunc(users, func(u admittedUser) bool { return u.source == source })
		}
		// A source works unless a finding names it.
		refused := fmt.Sprint(permissions.RefusedLogins(realm))
		for i, by := range realm.Spec.Tokens {
			if !admits(by.Issuer) && !strings.Contains(refused, fmt.Sprintf("spec.tokens[%d]", i)) {
				t.Fatalf("%s admits nobody, but the findings are %s\n%s", by.Issuer, refused, testrun.Replay(t, seed))
			}
		}
		if len(realm.Spec.Authenticators) > 0 && admits("authenticators") == strings.Contains(refused, "spec.authenticators[0]") {
			t.Fatalf("the authenticator admits users: %t, but the findings are %s\n%s", admits("authenticators"), refused, testrun.Replay(t, seed))
		}
		for i := range users {
			for j := range users {
				owner, other := &users[i], &users[j]
				sameUsers := owner.source == other.source || slices.Contains(same, owner.source) && slices.Contains(same, other.source)
				if shared := whatIsShared(owner, other, sameUsers); shared != "" {
					t.Fatalf("%s for %s of %s matches %s of %s\n%s", shared, owner.AuthID, owner.source, other.AuthID, other.source, testrun.Replay(t, seed))
				}
			}
		}
	}
}
