package identity_test

import (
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
	unprefixed := strings.Replace(documents, `, authidPrefix: "customer:"`, "", 1)
	same := strings.Replace(unprefixed, "metadata: {", `metadata: {annotations: {wamp-operator.io/same-users: "`+staff+" "+customers+`"}, `, 1)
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
	same := strings.Replace(documents, "metadata: {", `metadata: {annotations: {wamp-operator.io/same-users: "`+staff+` principals"}, `, 1)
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
