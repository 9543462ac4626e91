package goclient_test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// startWithPrincipal starts a router at which ann logs in with the ticket or secret "sesame", and returns its addresses.
func startWithPrincipal(t *testing.T) []string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "realm.yaml")
	err := os.WriteFile(path, []byte(`apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  roles: [{name: all, permissions: [{uri: com., match: prefix, allow: [subscribe]}]}]
  eventHistory: [{uri: com.news, limit: 10}]
  principals:
  - {authid: ann, role: all, ticket: {secretRef: {name: ann, key: secret}}, wampcra: {secretRef: {name: ann, key: secret}}}
---
{apiVersion: v1, kind: Secret, metadata: {name: ann}, stringData: {secret: sesame}}
`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return []string{web(start(t, 1, path).Routers[0])}
}

func TestReadersDoNotWaitForEachOthersTickets(t *testing.T) {
	t.Parallel()
	const readers = 4
	ctx := within(t)
	var asking atomic.Int32
	allAsking := make(chan struct{})
	service := client.NewService(func(cfg *client.Config) {
		cfg.Addresses = startWithPrincipal(t)
		cfg.Login = client.TicketFunc("ann", func() (string, error) {
			if asking.Add(1) == readers+1 { // The extra login is the service's own.
				close(allAsking)
			}
			select {
			case <-allAsking:
				return "sesame", nil
			case <-ctx.Done():
				return "", ctx.Err()
			}
		})
	})
	startWithReaders(t, service, readers)
}

// Concurrent event readers never call HeaderFunc at the same time. This test runs in real time, because virtual time stands
// still while a goroutine waits for a mutex.
func TestReadersAskForHeadersInTurn(t *testing.T) {
	t.Parallel()
	var asking atomic.Int32
	service := client.NewService(func(cfg *client.Config) {
		cfg.Addresses = startWithPrincipal(t)
		cfg.Login = client.Ticket("ann", "sesame")
		cfg.HeaderFunc = func(context.Context) (http.Header, error) {
			defer asking.Add(-1)
			if asking.Add(1) > 1 {
				t.Error("HeaderFunc was called concurrently")
			}
			time.Sleep(30 * time.Millisecond) // Simulate a slow token issuer.
			return http.Header{"X-Token": {"sesame"}}, nil
		}
	})
	startWithReaders(t, service, 4)
}

// startWithReaders starts a service and n loops over its Events, and waits for the first entry of each loop.
func startWithReaders(t *testing.T, service *client.Service, n int) {
	t.Helper()
	var readers sync.WaitGroup
	defer readers.Wait()
	for range n {
		readers.Go(func() {
			ctx, cancel := context.WithCancel(within(t))
			defer cancel()
			joined := false
			for _, err := range service.Events(ctx, "com.news", "") {
				joined = err == nil
				cancel()
			}
			if !joined {
				t.Error("a reader got no position")
			}
		})
	}
	startService(t, service)
}

func TestDenialMentionsWhiteSpaceAroundTheSecret(t *testing.T) {
	t.Parallel()
	for method, login := range map[string]func(authID, secret string) *client.Login{"ticket": client.Ticket, "wampcra": client.CRA} {
		addresses := startWithPrincipal(t)
		for secret, mentioned := range map[string]bool{"sesame ": true, "\tsesame": true, "open sesame": false} {
			_, err := client.Dial(within(t), client.Config{Addresses: addresses, Realm: "realm1", Login: login("ann", secret)})
			if !errors.Is(err, client.ErrAuthenticationDenied) || strings.Contains(err.Error(), "white space") != mentioned {
				t.Errorf("login by %s with %q: got error %v, want ErrAuthenticationDenied; it should mention white space: %v", method, secret, err, mentioned)
			}
		}
	}
}

func TestServiceWarnsOfAnUnusedAuthID(t *testing.T) {
	logged := captureLog(t)
	for _, test := range []struct {
		authID, method string
		login          *client.Login
		warnings       int
	}{
		{"ann", "", nil, 1},
		{"", "", nil, 0},
		{"ann", "anonymous", nil, 0},
		{"ann", "", client.Ticket("ann", "sesame"), 0},
	} {
		t.Setenv("WAMP_AUTHID", test.authID)
		t.Setenv("WAMP_AUTHMETHOD", test.method)
		client.NewService(func(cfg *client.Config) { cfg.Login = test.login })
		if log := logged(); strings.Count(log, "WAMP_AUTHID") != test.warnings {
			t.Errorf("%+v: log = %q, want %d warnings about WAMP_AUTHID", test, log, test.warnings)
		}
	}
}
