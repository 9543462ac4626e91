package goclient_test

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

const (
	issuer        = "https://issuer.invalid"
	tokenLifetime = 100 * time.Second
)

var issuerKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func realmWithTokens(t *testing.T) routertest.Config {
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: issuerKey.Public(), KeyID: "1"}}})
	if err != nil {
		t.Fatal(err)
	}
	return routertest.Config{Documents: fmt.Sprintf(`
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  roles: [{name: user, permissions: [{uri: com., match: prefix, allow: [call, register, publish, subscribe], disclose: Always}]}]
  tokens: [{issuer: %q, audience: wamp, role: user, keysRef: {name: issuer, key: keys}, attributes: {claims: {tenant: org}}}]
---
apiVersion: v1
kind: Secret
metadata: {name: issuer}
stringData: {keys: %q}
`, issuer, keys)}
}

// token returns the same token for the same arguments.
func token(subject string, issued time.Time) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{Key: issuerKey, KeyID: "1"}}, nil)
	if err != nil {
		return "", err
	}
	claims := jwt.Claims{Issuer: issuer, Subject: subject, Audience: jwt.Audience{"wamp"}, Expiry: jwt.NewNumericDate(issued.Add(tokenLifetime))}
	return jwt.Signed(signer).Claims(claims).Claims(map[string]any{"org": "acme"}).Serialize()
}

func TestTokenIsRenewedInsideTheSession(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for name, test := range map[string]struct {
		// source returns the token that is available when age has passed since the first login.
		source       func(start time.Time, age time.Duration) (string, error)
		keepsSession bool
		reports      bool
	}{
		"a new token each time": {keepsSession: true, source: func(start time.Time, age time.Duration) (string, error) {
			return token("ann", start.Add(age))
		}},
		"a file that changes late": {keepsSession: true, source: func(start time.Time, age time.Duration) (string, error) {
			return token("ann", start.Add(age.Truncate(tokenLifetime*7/10)))
		}},
		"a source that fails for a while": {keepsSession: true, reports: true, source: func(start time.Time, age time.Duration) (string, error) {
			if age > time.Second && age < time.Minute {
				return "", errors.New("the provider is down")
			}
			return token("ann", start.Add(age))
		}},
		"another subject": {reports: true, source: func(start time.Time, age time.Duration) (string, error) {
			return token(fmt.Sprint("user-", age.Milliseconds()), start.Add(age))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, realmWithTokens(t), func(t *testing.T, c *routertest.Cluster) {
				start := time.Now()
				var asked, reported atomic.Int32
				cfg := virtual(c, 0)
				cfg.OnError = func(error) { reported.Add(1) }
				cfg.Login = client.TicketFunc("", func() (string, error) {
					asked.Add(1)
					return test.source(start, time.Since(start))
				})
				callee := dial(t, cfg)
				register(t, callee, "com.example.echo", echo)
				first := callee.Session().ID
				time.Sleep(3 * tokenLifetime)
				if _, err := callee.Call(t.Context(), "com.example.echo"); err != nil {
					t.Error(err)
				}
				if kept := callee.Session().ID == first; kept != test.keepsSession || reported.Load() > 0 != test.reports || asked.Load() > 60 {
					t.Errorf("session kept = %t, with %d errors and %d token requests; want kept = %t, errors: %t, and at most 60 requests", kept, reported.Load(), asked.Load(), test.keepsSession, test.reports)
				}
			})
		})
	}
}

func TestRenewalBypassesTheCacheOfTokens(t *testing.T) {
	routertest.Run(t, realmWithTokens(t), func(t *testing.T, c *routertest.Cluster) {
		start := time.Now()
		var logins atomic.Int32
		cached := func() (string, error) {
			logins.Add(1)
			return token("ann", start.Add(time.Since(start).Truncate(tokenLifetime*19/20)))
		}
		cfg := virtual(c, 0)
		cfg.Login = client.TicketFuncs("", cached, func() (string, error) { return token("ann", time.Now()) })
		callee := dial(t, cfg)
		register(t, callee, "com.example.echo", echo)
		first := callee.Session().ID
		time.Sleep(3 * tokenLifetime)
		if last := callee.Session().ID; last != first || logins.Load() != 1 {
			t.Errorf("session %d became %d, and the cache was asked %d times, want the same session and 1", first, last, logins.Load())
		}
	})
}

func TestAttributesReachCalleeAndSubscriber(t *testing.T) {
	routertest.Run(t, realmWithTokens(t), func(t *testing.T, c *routertest.Cluster) {
		cfg := virtual(c, 0)
		cfg.Login = client.TicketFunc("", func() (string, error) { return token("ann", time.Now()) })
		ann := dial(t, cfg)
		seen := make(chan string, 2)
		register(t, ann, "com.example.who", func(_ context.Context, call *client.Invocation) (any, error) {
			seen <- fmt.Sprint(call.Caller())
			return nil, nil
		})
		_, subscribeErr := ann.Subscribe(t.Context(), "com.example.news", func(e *client.Event) { seen <- fmt.Sprint(e.Publisher()) })
		_, callErr := ann.Call(t.Context(), "com.example.who")
		if err := errors.Join(subscribeErr, callErr, ann.Publish(t.Context(), "com.example.news", client.PublishOptions{IncludeMe: true})); err != nil {
			t.Fatal(err)
		}
		want := fmt.Sprintf("{%d ann user map[tenant:acme]}", ann.Session().ID)
		expectEvents(t, seen, want, want)
	})
}
