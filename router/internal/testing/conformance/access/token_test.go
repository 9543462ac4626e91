package access_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const tokenDocuments = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: any}
  realm: shop
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call, register]}]}]
  tokens: [{issuer: "https://login.example.com", audience: wamp, role: all, keysRef: {name: login, key: keys}}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: add}
spec: {clusterRef: {name: any}, realm: shop, uri: com.shop.slow, hold: 1m}
---
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData:
  keys: 'KEYS'
`

func documentsWithKeys(t *testing.T) string {
	t.Helper()
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: suite.LoginKey.Public()}}})
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(tokenDocuments, "KEYS", string(keys))
}

func startWithTokens(t *testing.T, change ...func(*router.DevConfig)) *router.Dev {
	t.Helper()
	path := filepath.Join(t.TempDir(), "documents.yaml")
	if err := os.WriteFile(path, []byte(documentsWithKeys(t)), 0o600); err != nil {
		t.Fatal(err)
	}
	return suite.Start(t, 1, append(change, func(c *router.DevConfig) { c.Documents = []string{path} })...)
}

// A callee's session ends when its token expires. The callee reconnects with a new token, and no call is lost.
func TestSessionEndsWithItsToken(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documentsWithKeys(t)}, callWhileTokensExpire)
}

func callWhileTokensExpire(t *testing.T, routers *routertest.Cluster) {
	ctx, cancel := context.WithTimeout(t.Context(), suite.Patience)
	defer cancel()
	var mu sync.Mutex
	sessions := map[uint64]bool{}
	var dialed atomic.Pointer[client.Client]
	onlyToLogIn := func() (string, error) {
		if c := dialed.Load(); c != nil && c.Session().ID != 0 {
			return "", errors.New("no token for a renewal")
		}
		return suite.LoginToken(2 * time.Second)
	}
	callee, err := client.Dial(ctx, client.Config{
		Addresses: []string{"ws://" + routers.Address(0) + "/ws"}, NetDial: routers.NetDial, Realm: "shop",
		Login: client.TicketFunc("", onlyToLogIn),
		OnConnect: func(_ context.Context, s *client.Setup) {
			mu.Lock()
			defer mu.Unlock()
			sessions[s.ID] = s.AuthID == "worker"
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer callee.Close()
	dialed.Store(callee)
	slow := func(ctx context.Context, _ *client.Invocation) (any, error) {
		select {
		case <-time.After(20 * time.Millisecond): // The delay keeps calls open while the token expires.
			return nil, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if _, err := callee.Register(ctx, "com.shop.slow", slow); err != nil {
		t.Fatal(err)
	}
	caller, err := client.Dial(ctx, client.Config{Addresses: []string{"ws://" + routers.Address(1) + "/ws"}, NetDial: routers.NetDial, Realm: "shop"})
	if err != nil {
		t.Fatal(err)
	}
	defer caller.Close()
	enough := func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(sessions) >= 3
	}
	for calls := 0; !enough(); calls++ {
		if _, err := caller.Call(ctx, "com.shop.slow"); err != nil {
			t.Fatalf("call %d: unexpected error: %v", calls, err)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	for id, named := range sessions {
		if !named {
			t.Errorf("the authid of session %d is not the token's subject", id)
		}
	}
}

// The log has the reason for which a token was refused.
func TestRefusedTokenIsLogged(t *testing.T) {
	t.Parallel()
	var log suite.Logbook
	dev := startWithTokens(t, func(c *router.DevConfig) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	old, err := suite.LoginToken(-time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[0], wamp.JSON), "shop", wamptest.WithTicket("", old)); err == nil {
		t.Error("an expired token is accepted")
	}
	suite.Eventually(t, "a line with the reason", func() bool { return log.Has("authentication failed", "realm=shop", "the token expired at") })
}

func TestTokenInTheHeader(t *testing.T) {
	t.Parallel()
	dev := startWithTokens(t)
	token, err := suite.LoginToken(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	d := &transport.Dialer{Header: http.Header{"Authorization": {"Bearer " + token}}}
	conn, err := d.Dial(t.Context(), suite.WebSocket(dev.Routers[0]), wamp.JSON)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.Send(wamptest.HelloWith("shop", wamp.JSON, nil)); err != nil {
		t.Fatal(err)
	}
	m := wamptest.Read(t, conn)
	if details := wamptest.Details(m); m.Type != wamp.Welcome || details["authid"] != "worker" || details["authprovider"] != "token" {
		t.Errorf("the login ended with %s %v, want WELCOME with authid worker and authprovider token", m.URI, details)
	}
}
