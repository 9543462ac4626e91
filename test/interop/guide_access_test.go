package interop

import (
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// The guides on log-ins and permissions admit and refuse clients as their pages show.
func TestAccessGuides(t *testing.T) {
	t.Parallel()
	for _, guide := range []struct {
		name, principal string
		procedures      []string
	}{
		{"authentication", "billing", []string{"com.shop.invoice"}},
		{"permissions", "shop", []string{"com.shop.price", "com.shop.refund"}},
		{"multi-tenancy", "shop", []string{"orders.list"}},
		{"authenticators", "accounts", []string{"com.club.authenticate", "com.club.authorize"}},
	} {
		t.Run(guide.name, func(t *testing.T) {
			t.Parallel()
			w := newWalkthrough(t)
			w.copyExample("examples/guides/" + guide.name)
			w.open("examples/guides/" + guide.name + "/README.md")
			accessStartRouters(w)
			w.terminal(w.line("WAMP_AUTHID=" + guide.principal))
			for _, procedure := range guide.procedures {
				accessAwaitProcedure(w, procedure)
			}
			accessCheckConsole(w)
		})
	}
}

// The guide on identity providers works as printed. The test acts as the provider, and as the operator that fetches the provider's keys.
func TestAccessGuideWithTokens(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/identity-providers")
	w.open("examples/guides/identity-providers/README.md")
	key := jose.JSONWebKey{Key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), KeyID: "1"}
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{key.Public()}})
	if err != nil {
		t.Fatal(err)
	}
	w.write("keys.yaml", fmt.Sprintf("apiVersion: v1\nkind: Secret\nmetadata: {name: keys}\nstringData: {jwks: %q}\n", keys))
	w.edit("realm.yaml", "    audience:", "    keysRef: {name: keys, key: jwks}\n    audience:")
	w.write("ann.jwt", accessToken(t, key, "ann", "editor"))
	w.write("bob.jwt", accessToken(t, key, "bob", "offline_access"))
	w.page += "\n    wamp-router dev -f realm.yaml -f keys.yaml\n"
	accessStartRouters(w)
	accessCheckConsole(w)
}

// accessToken returns a token in Keycloak's format.
func accessToken(t *testing.T, key jose.JSONWebKey, subject, role string) string {
	t.Helper()
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, nil)
	if err != nil {
		t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(map[string]any{
		"iss":          "https://login.example.com/realms/shop",
		"aud":          "shop-routers",
		"sub":          subject,
		"exp":          time.Now().Add(time.Hour).Unix(),
		"realm_access": map[string]any{"roles": []string{role}},
	}).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// accessStartRouters starts the page's routers, and sets WAMP_ADDRESS to the first one.
func accessStartRouters(w *walkthrough) {
	w.t.Helper()
	w.startRouters()
	w.env = append(w.env, "WAMP_ADDRESS=ws://localhost:"+w.ports[1]+"/ws")
}

func accessAwaitProcedure(w *walkthrough, procedure string) {
	w.t.Helper()
	var out string
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		var err error
		if out, err = w.output("wamp callees " + procedure); err == nil {
			return
		}
	}
	w.t.Fatalf("%s has no callee:\n%s", procedure, out)
}

// accessCheckConsole runs each command of the page's console blocks, and compares its output with the page's.
func accessCheckConsole(w *walkthrough) {
	w.t.Helper()
	commands := regexp.MustCompile("(?m)^\\$ (.*)\n((?:[^$`].*\n)*)").FindAllStringSubmatch(w.page, -1)
	if len(commands) == 0 {
		w.t.Fatal("the page shows no command with its output")
	}
	for _, command := range commands {
		want := strings.NewReplacer(w.ports...).Replace(command[2])
		refused := strings.Contains(want, "wamp.error.")
		got, err := w.output(command[1])
		if got != want || refused != (err != nil) {
			w.t.Errorf("%s ends with %v, and prints\n%sbut the page shows\n%s", command[1], err, got, want)
		}
	}
}
