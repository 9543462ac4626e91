// Package identity_test tests the identity that a login establishes: its attributes, its authid, and the lifetime of its token.
package identity_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) { suite.Main(m) }

type dict = map[string]any

const (
	staff     = "https://staff.example"
	customers = "https://customers.example"
)

// documents declares a realm in which each login method has attributes. Users are always disclosed for URIs with the prefix
// "named.", and the authorizer decides for those with the prefix "asked.". The authenticator has the users of the issuer staff.
var documents = withSameUsers(unrelatedSources, staff, "authenticators")

// withSameUsers returns the documents with an annotation of the first realm that lists the given sources of users.
func withSameUsers(documents string, sources ...string) string {
	return strings.Replace(documents, "metadata: {", `metadata: {annotations: {wamp-operator.io/same-users: "`+strings.Join(sources, " ")+`"}, `, 1)
}

// unrelatedSources is documents without the annotation.
var unrelatedSources = routertest.OpenRealm + `    - name: user
      authorizer: {procedure: auth.authorize}
      permissions:
        - {uri: open., match: prefix, allow: [call, register, publish, subscribe, disclose]}
        - {uri: named., match: prefix, allow: [call, publish], disclose: Always}
        - {uri: wamp.session.add_testament, allow: [call]}
    - name: device
      permissions: [{uri: "device.{authid}.", match: prefix, allow: [call, publish, subscribe]}]
  http: {}
  principals:
    - {authid: ann, role: user, ticket: {secretRef: {name: login, key: ann}}, attributes: {values: {tenant: acme}}}
    - {authid: bob, role: user, ticket: {secretRef: {name: login, key: bob}}}
  authenticators:
    - {methods: [ticket], procedure: auth.login, attributes: {fields: {tenant: extra.org}}}
  tokens:
    - issuer: ` + staff + `
      audience: wamp
      roleClaim: role
      keysRef: {name: login, key: keys}
      attributes: {claims: {tenant: org.id}}
    - {issuer: "` + customers + `", audience: wamp, roleClaim: role, keysRef: {name: login, key: keys}, authidPrefix: "customer:"}
` + fmt.Sprintf(`---
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {ann: ticket of ann, bob: ticket of bob, keys: '%s'}
`, must.Value(json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: suite.LoginKey.Public(), KeyID: "1"}}})))

func errorOf[T any](_ T, err error) error { return err }

// token returns a token of the staff member 42 of the tenant initech, unless changes replace these claims.
func token(valid time.Duration, changes dict) string {
	claims := dict{"iss": staff, "aud": "wamp", "sub": "42", "role": "user", "org": dict{"id": "initech"}, "exp": time.Now().Add(valid).Unix()}
	maps.Copy(claims, changes)
	signer := must.Value(jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{Key: suite.LoginKey, KeyID: "1"}}, nil))
	return must.Value(jwt.Signed(signer).Claims(claims).Serialize())
}

func logIn(t *testing.T, c *routertest.Cluster, authID, ticket string) (*wamptest.Client, error) {
	t.Helper()
	return wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, wamptest.WithTicket(authID, ticket))
}

// provide registers a procedure that answers at once.
func provide(callee *wamptest.Client, uri string, options dict, answer func(*wamptest.Message) any) {
	must.Value(callee.Register(uri, options, func(m *wamptest.Message) { callee.Yield(m, answer(m)) }))
}

func run(t *testing.T, cfg routertest.Config, test func(*testing.T, *routertest.Cluster)) {
	t.Helper()
	t.Parallel()
	if cfg.Documents == "" {
		cfg.Documents = documents
	}
	routertest.Run(t, cfg, test)
}

// recordLog returns a logger for routers, and a function that returns what they have logged.
func recordLog() (*slog.Logger, func() string) {
	var log logbuffer.Buffer
	return slog.New(slog.NewTextHandler(&log, nil)), log.String
}
