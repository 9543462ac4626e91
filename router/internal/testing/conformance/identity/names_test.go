package identity_test

import (
	"crypto/ed25519"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func wantDenied(t *testing.T, err error, advice string) {
	t.Helper()
	if wamptest.URI(err) != wamp.ErrAuthenticationDenied || !strings.Contains(fmt.Sprint(err), advice) {
		t.Errorf("got error %v, want %s with %q", err, wamp.ErrAuthenticationDenied, advice)
	}
}

func wantKilled(t *testing.T, client *wamptest.Client) {
	t.Helper()
	if end := client.End(); end.URI != wamp.CloseKilled {
		t.Errorf("the session has ended with %s, want %s", end.URI, wamp.CloseKilled)
	}
}

func TestFurtherIssuerNeedsAPrefixOrTheSameUsers(t *testing.T) {
	unprefixed := strings.Replace(unrelatedSources, `, authidPrefix: "customer:"`, "", 1)
	same := withSameUsers(unprefixed, staff, customers)
	run(t, routertest.Config{Documents: same}, func(t *testing.T, c *routertest.Cluster) {
		ofCustomer := token(time.Hour, dict{"iss": customers})
		employee := must.Value(logIn(t, c, "", token(time.Hour, nil)))
		customer := must.Value(logIn(t, c, "", ofCustomer))
		if customer.Welcome["authid"] != "42" {
			t.Errorf("authid = %v, want 42", customer.Welcome["authid"])
		}

		c.Declare(unprefixed)
		wantKilled(t, customer)
		wantDenied(t, errorOf(logIn(t, c, "", ofCustomer)), "give it its own authidPrefix")
		must.Value(employee.Publish("open.news", nil))

		c.Declare(documents)
		must.Value(logIn(t, c, "", ofCustomer))
		wantDenied(t, errorOf(logIn(t, c, "", token(time.Hour, dict{"sub": "customer:42"}))), "the authidPrefix of another issuer")
	})
}

func TestTokenCannotHaveTheAuthIDOfAPrincipal(t *testing.T) {
	same := withSameUsers(unrelatedSources, staff, "principals")
	run(t, routertest.Config{Documents: same}, func(t *testing.T, c *routertest.Cluster) {
		ofAnn := token(time.Hour, dict{"sub": "ann"})
		byToken := must.Value(logIn(t, c, "", ofAnn))

		c.Declare(documents)
		wantDenied(t, errorOf(logIn(t, c, "", ofAnn)), "is that of a principal")
		wantKilled(t, byToken)
		web := suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/realm1/"}
		if reply := web.Post("publish/open.news", "[]", "Authorization: Bearer "+ofAnn); reply.Status != http.StatusUnauthorized {
			t.Errorf("the HTTP request got %d %s, want 401", reply.Status, reply.Text)
		}
		must.Value(logIn(t, c, "ann", "ticket of ann"))
		must.Value(logIn(t, c, "", token(time.Hour, dict{"iss": customers, "sub": "ann"})))
	})
}

func TestNameWithADotCannotHaveARoleWithAnAuthIDPrefix(t *testing.T) {
	prefixed := strings.Replace(documents, "authid: bob, role: user", "authid: bob.smith, role: device", 1)
	exact := strings.Replace(prefixed, `"device.{authid}.", match: prefix`, `"device.{authid}"`, 1)
	run(t, routertest.Config{Documents: exact}, func(t *testing.T, c *routertest.Cluster) {
		provide(c.Join(0), "auth.login", nil, func(*wamptest.Message) any { return dict{"role": "device", "ticket": "of john"} })
		tickets := map[string]string{
			"bob.smith": "ticket of bob",
			"john.doe":  "of john",
			"":          token(time.Hour, dict{"sub": "jane.doe", "role": "device"}),
		}
		var admitted []*wamptest.Client
		for authID, ticket := range tickets {
			admitted = append(admitted, must.Value(logIn(t, c, authID, ticket)))
		}

		c.Declare(prefixed)
		for _, client := range admitted {
			wantKilled(t, client)
		}
		for authID, ticket := range tickets {
			wantDenied(t, errorOf(logIn(t, c, authID, ticket)), "use an authid without dots")
		}
		web := suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/realm1/"}
		if reply := web.Post("publish/device.x", "[]", "Authorization: Bearer ticket of bob"); reply.Status != http.StatusUnauthorized {
			t.Errorf("the HTTP request got %d %s, want 401", reply.Status, reply.Text)
		}
		wantDenied(t, errorOf(logIn(t, c, "bob.smith", "wrong")), "these credentials are not accepted")
		must.Value(logIn(t, c, "john", "of john"))
		must.Value(logIn(t, c, "", token(time.Hour, dict{"sub": "jane.doe"})))
	})
}

func TestAuthenticatorBesideAnIssuerNeedsAPrefixOrTheSameUsers(t *testing.T) {
	prefixed := strings.Replace(unrelatedSources, "      roleClaim: role\n", "      roleClaim: role\n      authidPrefix: 'staff:'\n", 1)
	apart := strings.Replace(prefixed, "fields: {tenant:", "fields: {club:", 1)
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		provide(c.Join(0), "auth.login", nil, func(m *wamptest.Message) any { return dict{"role": "user", "authid": m.Args[2].(dict)["ticket"]} })
		member := must.Value(logIn(t, c, "mia", "42"))
		employee := must.Value(logIn(t, c, "", token(time.Hour, nil)))

		c.Declare(unrelatedSources)
		wantKilled(t, member)
		wantDenied(t, errorOf(logIn(t, c, "mia", "42")), `give that issuer an authidPrefix, or add "`+staff+` authenticators"`)
		must.Value(employee.Publish("open.news", nil))

		c.Declare(prefixed)
		wantDenied(t, errorOf(logIn(t, c, "mia", "42")), "could have the same tenant")

		c.Declare(apart)
		must.Value(logIn(t, c, "mia", "42"))
		wantDenied(t, errorOf(logIn(t, c, "mia", "staff:42")), "the authidPrefix of another issuer")
		wantDenied(t, errorOf(logIn(t, c, "mia", "ann")), "is that of a principal")

		c.Declare(withSameUsers(apart, "authenticators", "principals"))
		asAnn := must.Value(logIn(t, c, "mia", "ann"))
		c.Declare(apart)
		wantKilled(t, asAnn)
	})
}

func TestIssuersThatFillOneAttributeNeedTheSameUsers(t *testing.T) {
	shared := strings.Replace(unrelatedSources, `authidPrefix: "customer:"`, `authidPrefix: "customer:", attributes: {claims: {tenant: org.id}}`, 1)
	run(t, routertest.Config{Documents: withSameUsers(shared, staff, customers)}, func(t *testing.T, c *routertest.Cluster) {
		ofCustomer := token(time.Hour, dict{"iss": customers})
		customer := must.Value(logIn(t, c, "", ofCustomer))

		c.Declare(shared)
		wantKilled(t, customer)
		wantDenied(t, errorOf(logIn(t, c, "", ofCustomer)), "could have the same tenant as users of "+staff)
		must.Value(logIn(t, c, "", ofTenant("acme", "user"))) // the tenant of the principal ann
	})
}

func TestAttributeWithADotCannotHaveARoleWithItsPrefix(t *testing.T) {
	prefixed := strings.Replace(documents, "{authid}.", "{attribute:tenant}.", 1)
	exact := strings.Replace(prefixed, `.", match: prefix, allow: [call, publish, subscribe]`, `", allow: [subscribe]`, 1)
	run(t, routertest.Config{Documents: exact}, func(t *testing.T, c *routertest.Cluster) {
		admitted := must.Value(logIn(t, c, "", ofTenant("acme.eu", "device")))

		c.Declare(prefixed)
		wantKilled(t, admitted)
		wantDenied(t, errorOf(logIn(t, c, "", ofTenant("acme.eu", "device"))), "use values without dots")
		must.Value(logIn(t, c, "", ofTenant("acme", "device")))
		must.Value(logIn(t, c, "", ofTenant("acme.eu", "user")))
	})
}

func TestKeyIsTheAuthIDUnlessTheAuthenticatorVouchesForTheName(t *testing.T) {
	key := hex.EncodeToString(suite.LoginKey.Public().(ed25519.PublicKey))
	run(t, routertest.Config{Documents: strings.Replace(documents, "methods: [ticket]", "methods: [cryptosign]", 1)}, func(t *testing.T, c *routertest.Cluster) {
		answers := map[any]dict{
			"claimed": {"role": "device"},
			"listed":  {"role": "device", "pubkey": key},
			"renamed": {"role": "device", "authid": "d1"},
		}
		provide(c.Join(0), "auth.login", nil, func(m *wamptest.Message) any { return answers[m.Args[1]] })
		for claimed, want := range map[string]string{"claimed": key, "listed": "listed", "renamed": "d1"} {
			device := must.Value(wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, wamptest.WithCryptosign(claimed, suite.LoginKey, "")))
			if got := device.Welcome["authid"]; got != want {
				t.Errorf("the device that claims %s has the authid %v, want %s", claimed, got, want)
			}
			must.Value(device.Publish("device."+want+".state", nil))
		}
	})
}

func TestClientWithoutARealmIsAskedToNameIt(t *testing.T) {
	for name, realms := range map[string]string{
		"no authenticator": routertest.OpenRealm,
		"another method":   routertest.OpenRealm + siteRealm("site", "methods: [cryptosign]"),
	} {
		t.Run(name, func(t *testing.T) {
			run(t, routertest.Config{Documents: realms}, func(t *testing.T, c *routertest.Cluster) {
				_, err := wamptest.LogIn(t, c.Dial(0, wamp.JSON), "", wamptest.WithTicket("ann", "secret"))
				if !strings.Contains(fmt.Sprint(err), "name the realm in HELLO") {
					t.Errorf("got error %v, want one that asks for the realm", err)
				}
			})
		})
	}
}
