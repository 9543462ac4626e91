package access_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const authorizedRealms = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: back}
spec:
  clusterRef: {name: any}
  realm: back
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call, register, publish]}]}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: any}
  realm: shop
  anonymous: {role: user}
  roles:
  - name: user
    authorizer: {procedure: com.back.authorize, realm: back}
    permissions:
    - {uri: com.shop.declared, allow: [call, register]}
    - {uri: com.shop.private., match: prefix, allow: []}
`

// recordingAuthorizer is an authorizer that records what it was asked.
type recordingAuthorizer struct {
	mu     sync.Mutex
	asked  []string
	answer func(uri, action string) any
}

func (r *recordingAuthorizer) authorize(_ context.Context, call *client.Invocation) (any, error) {
	var session, options map[string]any
	var uri, action string
	if err := call.Decode(&session, &uri, &action, &options); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.asked = append(r.asked, fmt.Sprint(session["realm"], " ", session["authrole"], " ", action, " ", uri, " ", options["match"]))
	return r.answer(uri, action), nil
}

func (r *recordingAuthorizer) set(answer func(uri, action string) any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer = answer
}

// takeRequests returns the authorization requests since its previous call.
func (r *recordingAuthorizer) takeRequests() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.asked
	r.asked = nil
	return all
}

func authorizedEverywhere(t *testing.T, test func(t *testing.T, join func(i int, realm string) *client.Client)) {
	file := filepath.Join(t.TempDir(), "realms.yaml")
	if err := os.WriteFile(file, []byte(authorizedRealms), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) {
			dev := suite.Start(t, replicas, func(c *router.DevConfig) { c.Documents = []string{file} })
			test(t, func(i int, realm string) *client.Client {
				t.Helper()
				c, err := client.Dial(t.Context(), client.Config{Addresses: []string{suite.WebSocket(dev.Routers[i%replicas])}, Realm: realm})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { c.Close() })
				return c
			})
		})
	}
}

func answers(context.Context, *client.Invocation) (any, error) { return "done", nil }

func refusal(err error) string {
	if e, ok := errors.AsType[*client.Error](err); ok {
		return e.URI
	}
	return fmt.Sprint(err)
}

func TestAuthorizerDecides(t *testing.T) {
	t.Parallel()
	authorizedEverywhere(t, func(t *testing.T, join func(i int, realm string) *client.Client) {
		ctx := t.Context()
		r := &recordingAuthorizer{answer: func(uri, action string) any {
			return map[string]any{"allow": action == "register" || uri == "com.shop.open", "match": "prefix"}
		}}
		if _, err := join(0, "back").Register(ctx, "com.back.authorize", r.authorize); err != nil {
			t.Fatal(err)
		}
		callee, caller := join(1, "shop"), join(2, "shop")
		for _, uri := range []string{"com.shop.declared", "com.shop.open", "com.shop.closed"} {
			if _, err := callee.Register(ctx, uri, answers); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := callee.Register(ctx, "com.other.", answers, client.Options{"match": "prefix"}); err != nil {
			t.Fatal(err)
		}
		if _, err := callee.Register(ctx, "com.", answers, client.Options{"match": "prefix"}); refusal(err) != wamp.ErrNotAuthorized {
			t.Errorf("registering a prefix that covers private procedures: got error %v, want %v", err, wamp.ErrNotAuthorized)
		}
		want := []string{"shop user register com.shop.open <nil>", "shop user register com.shop.closed <nil>", "shop user register com.other. prefix"}
		if got := r.takeRequests(); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("the authorizer was asked %q, want %q", got, want)
		}
		for uri, want := range map[string]string{
			"com.shop.declared": "<nil>", "com.shop.open": "<nil>", "com.shop.closed": wamp.ErrNotAuthorized,
			"com.shop.private.open": wamp.ErrNotAuthorized, "wamp.session.count": wamp.ErrNotAuthorized,
		} {
			if _, err := caller.Call(ctx, uri); refusal(err) != want {
				t.Errorf("calling %s: got error %v, want %s", uri, err, want)
			}
		}
		if _, err := caller.Subscribe(ctx, "com.shop.closed", func(*client.Event) {}); refusal(err) != wamp.ErrNotAuthorized {
			t.Errorf("subscribing to a denied topic: got error %v, want %v", err, wamp.ErrNotAuthorized)
		}
		r.set(func(string, string) any { return 7 })
		if _, err := caller.Call(ctx, "com.shop.open"); refusal(err) != wamp.ErrNotAuthorized {
			t.Errorf("call with a malformed answer from the authorizer: got error %v, want %v", err, wamp.ErrNotAuthorized)
		}
	})
}

// Routers use a cached authorization without calling the authorizer, until an event clears the cache on every replica.
func TestAuthorizerIsCached(t *testing.T) {
	t.Parallel()
	authorizedEverywhere(t, func(t *testing.T, join func(i int, realm string) *client.Client) {
		ctx := t.Context()
		allow := true
		// The registration stays allowed: a router that rechecks it after the cache was cleared would otherwise revoke it.
		r := &recordingAuthorizer{answer: func(_, action string) any {
			return map[string]any{"allow": allow || action == "register", "cache": true, "disclose": true}
		}}
		back := join(0, "back")
		if _, err := back.Register(ctx, "com.back.authorize", r.authorize); err != nil {
			t.Fatal(err)
		}
		callee, caller := join(1, "shop"), join(2, "shop")
		_, err := callee.Register(ctx, "com.shop.who", func(_ context.Context, call *client.Invocation) (any, error) {
			role, _ := call.Details()["caller_authrole"].(string)
			return role, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		r.takeRequests()
		for range 3 {
			var role string
			result, err := caller.Call(ctx, "com.shop.who")
			if err != nil {
				t.Fatal(err)
			}
			if err := result.Decode(&role); err != nil || role != "user" {
				t.Errorf("the callee saw the caller's role as %q (error %v), want user", role, err)
			}
		}
		if got := r.takeRequests(); len(got) != 1 {
			t.Errorf("the authorizer was asked %q, want one request", got)
		}
		r.mu.Lock()
		allow = false
		r.mu.Unlock()
		if err := join(1, "back").Publish(ctx, "com.back.authorize.clear", client.Options{"acknowledge": true}); err != nil {
			t.Fatal(err)
		}
		suite.Eventually(t, "the cached authorization is cleared", func() bool {
			_, err := caller.Call(ctx, "com.shop.who")
			return refusal(err) == wamp.ErrNotAuthorized
		})
		r.mu.Lock()
		allow = true
		r.mu.Unlock()
		if err := back.Publish(ctx, "com.back.authorize.clear", client.Options{"acknowledge": true}); err != nil {
			t.Fatal(err)
		}
		suite.Eventually(t, "the permission is restored", func() bool {
			_, err := caller.Call(ctx, "com.shop.who")
			return err == nil
		})
		back.Close()
		if _, err := caller.Call(ctx, "com.shop.who"); err != nil {
			t.Errorf("calling with a cached authorization while the authorizer is absent: %v", err)
		}
		next := make(chan error)
		go func() {
			_, err := caller.Call(ctx, "com.shop.declared")
			next <- err
		}()
		if err := <-next; refusal(err) != wamp.ErrNoSuchProcedure {
			t.Errorf("call with a declared permission, which needs no authorizer: got error %v, want %v", err, wamp.ErrNoSuchProcedure)
		}
		go func() {
			_, err := caller.Call(ctx, "com.shop.other")
			next <- err
		}()
		if _, err := join(0, "back").Register(ctx, "com.back.authorize", r.authorize); err != nil {
			t.Fatal(err)
		}
		if err := <-next; refusal(err) != wamp.ErrNoSuchProcedure {
			t.Errorf("a request that waited for the authorizer: %v", err)
		}
	})
}
