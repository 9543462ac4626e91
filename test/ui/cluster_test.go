// Package ui tests the web UI in a real Chromium, against the routers of wamp-router dev.
package ui

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// principals are the principals of the realm.
var principals = []string{"alice", "bob", "carol", "dora", "erik"}

// patience is the timeout of every wait. The tests log how long each wait took.
const patience = 3 * time.Minute

// testCluster is an in-process cluster of routers that serves the web UI.
type testCluster struct {
	*testing.T
	dev *router.Dev
	// clients and admins hold the routers' addresses, which stay the same when a restart replaces an element of dev.Routers.
	clients []string
	admins  []string
}

// start starts a cluster with the realm shop and any additional documents.
func start(t *testing.T, documents ...string) *testCluster {
	t.Helper()
	var text strings.Builder
	text.WriteString(`apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: demo}
  realm: shop
  anonymous: {role: guest}
  http: {}
  roles:
  - name: guest
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe]}
  principals:
`)
	for _, name := range principals {
		fmt.Fprintf(&text, "  - {authid: %s, role: guest, ticket: {secretRef: {name: people, key: %s}}}\n", name, name)
	}
	text.WriteString("---\napiVersion: v1\nkind: Secret\nmetadata: {name: people}\nstringData:\n")
	for _, name := range principals {
		fmt.Fprintf(&text, "  %s: ticket of %s\n", name, name)
	}
	for name, invoke := range map[string]string{"orders": "first", "prices": "roundrobin", "mail": "single"} {
		fmt.Fprintf(&text, "---\napiVersion: wamp-operator.io/v1alpha1\nkind: WampProcedure\nmetadata: {name: %s}\n"+
			"spec: {clusterRef: {name: demo}, realm: shop, uri: com.shop.%s, invoke: %s, hold: 0s}\n", name, name, invoke)
	}
	text.WriteString(strings.Join(documents, "\n"))
	return startServing(t, text.String())
}

// startServing starts a cluster that serves only these documents.
func startServing(t *testing.T, documents string) *testCluster {
	t.Helper()
	path := filepath.Join(t.TempDir(), "shop.yaml")
	if err := os.WriteFile(path, []byte(documents), 0o600); err != nil {
		t.Fatal(err)
	}
	dev, err := router.StartDev(router.DevConfig{
		Replicas: 3, Listen: "127.0.0.1:0", Documents: []string{path}, OpenRealms: true, Version: "v1.2.3", Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	ready, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := dev.Ready(ready); err != nil {
		t.Fatal(err)
	}
	s := &testCluster{T: t, dev: dev}
	for _, r := range dev.Routers {
		s.clients = append(s.clients, "ws://"+r.Address()+"/ws")
		s.admins = append(s.admins, "http://"+r.AdminAddress())
	}
	return s
}

// awaitRecording waits until all routers record their history. An instance that joins earlier appears in no incident.
func (s *testCluster) awaitRecording() {
	s.Helper()
	for _, address := range s.admins {
		admin := view.NewAdminClient(http.DefaultClient, address, "")
		testwait.Until(s, patience, "the history of "+address, func() bool {
			var history incidents.History
			err := admin.Read(s.Context(), "/v1/history", &history)
			return err == nil && !history.Since.IsZero()
		})
	}
}

// page returns the address of the page. The last replica serves it, since the tests stop the first ones.
func (s *testCluster) page() string {
	return s.admins[len(s.admins)-1] + "/"
}

// join connects a client to a replica.
func (s *testCluster) join(at int, name string) *client.Client {
	s.Helper()
	c, err := client.Dial(s.Context(), client.Config{
		Addresses: []string{s.clients[at]}, Realm: "shop", Login: client.Ticket(name, "ticket of "+name),
	})
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(c.Close)
	return c
}

func (s *testCluster) register(c *client.Client, uri, invoke string) {
	s.Helper()
	answer := func(context.Context, *client.Invocation) (any, error) { return nil, nil }
	if _, err := c.Register(s.Context(), uri, answer, client.Options{"invoke": invoke}); err != nil {
		s.Fatal(err)
	}
}

// registerMany registers as many procedures as all specifies. Each gets one callee per router, on as many routers as
// replicas specifies.
func (s *testCluster) registerMany(all, replicas int) {
	s.Helper()
	began := time.Now()
	var wg sync.WaitGroup
	for at := range replicas {
		for _, name := range principals[:2] {
			c := s.join(at, name)
			for part := range 16 {
				wg.Go(func() {
					for i := part; i < all; i += 16 {
						if i%2 == 0 == (name == principals[0]) {
							s.register(c, fmt.Sprintf("com.shop.article-%05d", i), "roundrobin")
						}
					}
				})
			}
		}
	}
	wg.Wait()
	s.Logf("registered %d procedures with %d callees each in %v", all, replicas, time.Since(began))
}

// load calls a procedure perSecond times a second until the returned function is called.
func (s *testCluster) load(c *client.Client, uri string, perSecond int) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		began, made := time.Now(), 0
		for {
			select {
			case <-ctx.Done():
				return
			case now := <-tick.C:
				for due := int(now.Sub(began).Seconds() * float64(perSecond)); made < due; made++ {
					c.Go(ctx, func(*client.Result, error) {}, uri)
				}
			}
		}
	}()
	return func() { cancel(); <-done }
}
