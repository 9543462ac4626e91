package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

const tokenRealm = "com.example.tokens"

const tokensManifest = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: tokens}
spec:
  clusterRef: {name: %[1]s}
  realm: ` + tokenRealm + `
  tokens: [{issuer: %[3]q, certificateAuthority: %[4]q, audience: routers, role: visitor}]
  principals: [{authid: billing, role: backend, serviceAccount: {name: billing}}]
  roles:
  - {name: visitor, permissions: [{uri: com.example., match: prefix, allow: [call]}]}
  - {name: backend, permissions: [{uri: com.example., match: prefix, allow: [register]}]}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: billing}
---
apiVersion: v1
kind: Pod
metadata: {name: billing}
spec:
  nodeName: ` + firstNode + `
  serviceAccountName: billing
  automountServiceAccountToken: false
  volumes:
  - name: wamp-token
    projected:
      sources: [{serviceAccountToken: {path: token, audience: %[1]s.%[2]s.svc, expirationSeconds: 3600}}]
  containers:
  - name: billing
    image: %[5]s
    imagePullPolicy: IfNotPresent
    args: [logins, /wamp/token]
    env:
    - {name: WAMP_ROUTERS, value: "%[1]s:8080"}
    - {name: WAMP_ADDRESS, value: "ws://%%s/ws"}
    - {name: WAMP_REALM, value: ` + tokenRealm + `}
    volumeMounts: [{name: wamp-token, mountPath: /wamp}]
    readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
`

const badSignature = "the signature of the token is not by a key of its issuer"

// tokenSteps holds the state of the steps that test token logins. Other steps run between them, because the operator fetches
// an issuer's keys only once a minute. -run must select all token steps or none.
type tokenSteps struct {
	issuer  *issuer // nil until the step admit has started the issuer
	podIP   string  // the address of the pod that has a projected token
	retired string  // a token signed with the issuer's first key
}

// admit declares the realm and checks who may join it. Then the issuer replaces its key.
func (k *tokenSteps) admit(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("Tokens of a projected volume and of an OpenID Connect issuer")
	k.issuer = startIssuer(t, ctx)
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, fmt.Sprintf(tokensManifest, s.cluster, s.namespace, k.issuer.URL, k.issuer.authority, s.Images.Demo())))
	s.kubectl(t, ctx, "wait", "--for=condition=Ready", "--timeout=60s", "wamprealm/tokens", "pod/billing")
	k.podIP = s.kubectl(t, ctx, "get", "pod/billing", "-o", "jsonpath={.status.podIP}")
	routers := s.routersByPodIP(t, ctx, tokenRealm)
	k.awaitLogins(t, ctx, s, routers)

	valid := k.issuer.token(t)
	forged := k.issuer.token(t, func(c *jwt.Claims) { c.Subject = "admin" })
	for reason, token := range map[string]string{
		"the token expired at":                      k.issuer.token(t, func(c *jwt.Claims) { c.Expiry = jwt.NewNumericDate(time.Now().Add(-time.Hour)) }),
		"the realm accepts no tokens of the issuer": k.issuer.token(t, func(c *jwt.Claims) { c.Issuer += "/other" }),
		`request one with the audience "routers"`:   k.issuer.token(t, func(c *jwt.Claims) { c.Audience = jwt.Audience{"other"} }),
		badSignature: forged[:strings.LastIndex(forged, ".")] + valid[strings.LastIndex(valid, "."):],
	} {
		expectRefusal(t, ctx, routers, token, reason)
	}
	s.Good("both join at every router; expired, foreign and tampered tokens are refused with the reason")
	k.retired = valid
	k.issuer.rotate(t)
}

// rotated waits until the routers have the issuer's new key. Then the issuer stops.
func (k *tokenSteps) rotated(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("The issuer has replaced its key")
	routers := s.routersByPodIP(t, ctx, tokenRealm)
	k.awaitLogins(t, ctx, s, routers)
	k.expectLogins(t, ctx, s, routers)
	k.stopIssuer()
}

// afterOutages checks that a new operator, which never reached the issuer, has kept the keys. It removes the realm.
func (k *tokenSteps) afterOutages(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("The issuer is still down")
	k.expectLogins(t, ctx, s, s.routersByPodIP(t, ctx, tokenRealm))
	s.kubectl(t, ctx, "delete", "wamprealm/tokens", "pod/billing", "serviceaccount/billing", "--timeout=60s")
	s.awaitHealthy(t, ctx, 3, time.Minute)
}

func (k *tokenSteps) stopIssuer() {
	if k.issuer != nil {
		k.issuer.Close()
	}
}

// awaitLogins waits until token log-ins succeed at every router, within the time that docs/authentication.md allows for new keys.
func (k *tokenSteps) awaitLogins(t *testing.T, ctx context.Context, s *testCluster, routers app.Routers) {
	t.Helper()
	s.eventually(t, ctx, 2*time.Minute, "log-ins with tokens at every router", func() (bool, string) {
		failure := k.failedLogin(t, ctx, routers)
		return failure == "", failure
	})
}

// expectLogins checks that the routers have the current keys and no others. It needs no API server.
func (k *tokenSteps) expectLogins(t *testing.T, ctx context.Context, s *testCluster, routers app.Routers) {
	t.Helper()
	if failure := k.failedLogin(t, ctx, routers); failure != "" {
		t.Fatalf("a login with a valid token failed: %s", failure)
	}
	expectRefusal(t, ctx, routers, k.retired, "the router does not have the key of the token")
	s.Good("%s admit the pod and the issuer's new key, and refuse its old one", strings.Join(routers.Names, ", "))
}

// failedLogin logs in with both kinds of token at each router. It describes the first failure, or returns "".
func (k *tokenSteps) failedLogin(t *testing.T, ctx context.Context, routers app.Routers) string {
	t.Helper()
	if k.issuer == nil {
		t.Fatal(`this step needs the step "Tokens"`)
	}
	for _, name := range routers.Names {
		if got := tokenLogin(t, ctx, routers, name, k.issuer.token(t)); got != (app.Welcome{AuthID: "alice", Role: "visitor"}) {
			return fmt.Sprintf("the issuer's token at %s: %+v", name, got)
		}
		router, err := url.Parse(routers.URL(name))
		must.Succeed(t, err)
		var got app.Welcome
		must.Succeed(t, json.Unmarshal([]byte(requestPod(t, ctx, http.MethodGet, k.podIP, "/"+router.Host, "")), &got))
		if got != (app.Welcome{AuthID: "billing", Role: "backend"}) {
			return fmt.Sprintf("the pod's token at %s: %+v", name, got)
		}
	}
	return ""
}

func expectRefusal(t *testing.T, ctx context.Context, routers app.Routers, token, reason string) {
	t.Helper()
	for _, name := range routers.Names {
		if got := tokenLogin(t, ctx, routers, name, token); !strings.Contains(got.Refused, reason) {
			t.Errorf("%s answers %+v, want a refusal with %q", name, got, reason)
		}
	}
}

func tokenLogin(t *testing.T, ctx context.Context, routers app.Routers, name, token string) app.Welcome {
	t.Helper()
	welcome, err := app.TryLogin(ctx, routers, name, app.Login{Realm: tokenRealm, Method: "ticket", Secret: token})
	must.Succeed(t, err)
	return *welcome
}
