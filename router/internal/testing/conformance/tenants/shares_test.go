package tenants_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestRealmHasItsShareWhenAnotherTookEverything(t *testing.T) {
	t.Parallel()
	held := strings.ReplaceAll(routertest.Procedure("com.held", "invoke: single, hold: 1m"), routertest.Realm, noisy)
	documents := twoRealms + held + routertest.Procedure("com.charge", "invoke: single, idempotent: true")
	routertest.Run(t, routertest.Config{Documents: documents, Configure: withSmallMemory}, func(t *testing.T, c *routertest.Cluster) {
		if got, err := subscribeUntilRefused(c, 0, join(t, c, 0, noisy)); got < smallMemory/2*9/10 {
			t.Errorf("the only active realm got %d bytes before the error %v, want about half of the memory", got, err)
		}
		for range 3 {
			caller := join(t, c, 0, noisy)
			for range 200 {
				caller.StartCall("com.held", strings.Repeat("x", 24<<10))
			}
		}
		time.Sleep(time.Second)
		if used := c.Metrics().Sum("client_memory_bytes"); used < smallMemory {
			t.Fatalf("only %v bytes are used, want at least %d", used, smallMemory)
		}

		callee := c.Join(0)
		if _, err := callee.Register("com.charge", nil, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if _, err := c.Join(0).Call("com.charge", strings.Repeat("x", 200<<10)); err != nil || time.Since(began) > 100*time.Millisecond {
			t.Errorf("an idempotent call took %v with error %v, want a result within 100 ms", time.Since(began), err)
		}
		if got, err := subscribeUntilRefused(c, 0, c.Join(0)); got < smallMemory/8*9/10 {
			t.Errorf("the second realm got %d bytes before the error %v, want at least about an eighth of the memory", got, err)
		}
	})
}

// A realm keeps its share of memory when another realm exceeds its own. That can happen because a router cannot refuse what
// other routers have admitted.
func TestRealmHasItsShareWhenAnotherExceedsItsPart(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: twoRealms, Configure: withSmallMemory}, func(t *testing.T, c *routertest.Cluster) {
		c.Split(1)
		time.Sleep(10 * time.Second)
		for replica := range 2 {
			guest := join(t, c, replica, noisy)
			var refusal error
			for i := 0; refusal == nil; i++ {
				_, refusal = guest.Subscribe(fmt.Sprintf("com.%d.%d.%s", replica, i, strings.Repeat("x", 4000)), ignore)
			}
		}
		c.Heal()
		c.Eventually("the realm exceeds its part", func() bool { return c.Metrics(0).Sum("client_memory_bytes") > smallMemory/5*4 })
		if _, err := c.Join(0).Register("com.charge", nil, ignore); err != nil {
			t.Error(err)
		}
	})
}

const capped = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec:
  realmLimits:
    - {realm: "*", sessions: 3, memory: 1Mi}
    - {realm: realm1}
`

func TestRealmLimits(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{Documents: twoRealms + capped}, func(t *testing.T, c *routertest.Cluster) {
		var clients []*wamptest.Client
		for i := range 3 {
			clients = append(clients, join(t, c, i, noisy))
		}
		time.Sleep(time.Second)
		if _, err := tryJoin(t, c, 0, noisy); wamptest.URI(err) != wamp.ErrUnavailable {
			t.Errorf("a fourth session: got error %v, want %v", err, wamp.ErrUnavailable)
		}
		for range 4 {
			c.Join(0)
		}

		got, err := subscribeUntilRefused(c, 0, clients[0])
		if got < 500<<10 || got > 520<<10 || !strings.Contains(err.Error(), "realmLimits") {
			t.Errorf("subscriptions took %d bytes, want half of the cap: %v", got, err)
		}
		for i := range 20 {
			if _, err := clients[0].Publish("com.state"+strings.Repeat("x", i), map[string]any{"retain": true}, strings.Repeat("x", 100<<10)); err != nil {
				t.Fatal(err)
			}
		}
		if used := c.Metrics(0).Sum("client_memory_bytes"); used > 1<<20 {
			t.Errorf("with retained events the realm has %v bytes, want at most 1 MiB", used)
		}

		clients[2].Kill()
		time.Sleep(time.Second)
		join(t, c, 0, noisy)
		c.Declare(twoRealms)
		time.Sleep(time.Second)
		if _, err := join(t, c, 0, noisy).Subscribe("com."+strings.Repeat("y", 4000), ignore); err != nil {
			t.Errorf("subscribing after the limits were removed: %v", err)
		}
	})
}

// withAuthorizer declares the realm "noisy" with an authorizer, and the procedure com.held with the given fields.
func withAuthorizer(fields string) string {
	return routertest.OpenRealm + `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: noisy}
spec:
  clusterRef: {name: test}
  realm: noisy
  anonymous: {role: asks}
  roles: [{name: asks, authorizer: {procedure: com.decide, realm: realm1}}]
` + strings.ReplaceAll(routertest.Procedure("com.held", fields), routertest.Realm, noisy)
}

// allowOneCall registers the authorizer of withAuthorizer. It allows a call only when it is first asked.
func allowOneCall(t *testing.T, c *routertest.Cluster) (revoke func()) {
	t.Helper()
	authorizer := c.Join(0)
	calls := 0
	if _, err := authorizer.Register("com.decide", nil, func(m *wamptest.Message) {
		if m.Args[2] == "call" {
			calls++
		}
		authorizer.Yield(m, m.Args[2] != "call" || calls == 1)
	}); err != nil {
		t.Fatal(err)
	}
	return func() {
		if _, err := authorizer.Publish("com.decide.clear", nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
	}
}

func TestHeldCallEndsWhenItsAuthorizerRefuses(t *testing.T) {
	t.Parallel()
	documents := withAuthorizer("invoke: single, hold: 1m")
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		revoke := allowOneCall(t, c)
		caller := join(t, c, 1, noisy)
		reply := caller.StartCall("com.held")
		time.Sleep(time.Second)
		revoke()
		callee := join(t, c, 2, noisy)
		if _, err := callee.Register("com.held", nil, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
			t.Fatal(err)
		}
		if _, err := caller.Await(reply); wamptest.URI(err) != wamp.ErrNotAuthorized {
			t.Errorf("the held call ended with %v, want %v", err, wamp.ErrNotAuthorized)
		}
	})
}

func TestLostCallEndsWhenItsAuthorizerRefuses(t *testing.T) {
	t.Parallel()
	documents := withAuthorizer("invoke: single, hold: 1m, idempotent: true")
	for _, refuses := range []string{"before the loss", "after the loss"} {
		t.Run(refuses, func(t *testing.T) {
			routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				revoke := allowOneCall(t, c)
				lost := join(t, c, 2, noisy)
				if _, err := lost.Register("com.held", nil, func(*wamptest.Message) {}); err != nil {
					t.Fatal(err)
				}
				caller := join(t, c, 1, noisy)
				reply := caller.StartCall("com.held")
				time.Sleep(time.Second)
				if refuses == "before the loss" {
					revoke()
				}
				lost.Kill()
				time.Sleep(time.Second)
				if refuses == "after the loss" {
					revoke()
				}
				callee := join(t, c, 2, noisy)
				if _, err := callee.Register("com.held", nil, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
					t.Fatal(err)
				}
				if _, err := caller.Await(reply); wamptest.URI(err) != wamp.ErrNotAuthorized {
					t.Errorf("the lost call ended with %v, want %v", err, wamp.ErrNotAuthorized)
				}
			})
		})
	}
}

func TestDeclinedCallEndsWhenItsAuthorizerRefuses(t *testing.T) {
	t.Parallel()
	documents := withAuthorizer("invoke: first, enforcement: Override")
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		revoke := allowOneCall(t, c)
		first := join(t, c, 2, noisy)
		offered := make(chan *wamptest.Message, 1)
		if _, err := first.Register("com.held", nil, func(m *wamptest.Message) { offered <- m }); err != nil {
			t.Fatal(err)
		}
		second := join(t, c, 2, noisy)
		if _, err := second.Register("com.held", nil, func(m *wamptest.Message) { second.Yield(m) }); err != nil {
			t.Fatal(err)
		}
		caller := join(t, c, 1, noisy)
		reply := caller.StartCall("com.held")
		invocation := wamptest.Receive(t, offered)
		revoke()
		first.Fail(invocation, wamp.ErrUnavailable)
		if _, err := caller.Await(reply); wamptest.URI(err) != wamp.ErrNotAuthorized {
			t.Errorf("the declined call ended with %v, want %v", err, wamp.ErrNotAuthorized)
		}
	})
}

func TestCallerCannotSetTheTerm(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		if _, err := callee.Register("com.pay", nil, func(m *wamptest.Message) { callee.Yield(m, wamptest.Details(m)["_term"]) }); err != nil {
			t.Fatal(err)
		}
		caller := c.Join(0)
		_, reply := caller.StartOptions("com.pay", map[string]any{"_term": 7}, nil)
		if result, err := caller.Await(reply); err != nil || result.Args[0] != nil {
			t.Errorf("the call returned %v, %v, want the callee to see no term", result, err)
		}
	})
}
