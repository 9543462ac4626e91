package collisions_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestCallsReachOnlyTheirOwnProcedure(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "roundrobin", "first"} {
		t.Run(invoke, func(t *testing.T) {
			routertest.Everywhere(t, routertest.Config{Documents: twoRealms}, func(t *testing.T, c *routertest.Cluster) {
				for _, realm := range realms {
					callees := []*wamptest.Client{join(t, c, 0, realm), join(t, c, 1, realm), join(t, c, 2, realm)}
					for i := range names {
						answerWith(t, callees[i%3], uri(i), map[string]any{"invoke": invoke}, realm+uri(i))
						answerWith(t, callees[i%3], uri(i)+".", map[string]any{"invoke": invoke, "match": "prefix"}, realm+uri(i)+".*")
					}
				}
				// Restart one replica, so that it learns the names in another order and assigns different IDs to them.
				if c.Size() > 1 {
					c.Restart(2)
					for _, realm := range realms {
						callee := join(t, c, 2, realm)
						for i := 2; i < names; i += 3 {
							answerWith(t, callee, uri(i), map[string]any{"invoke": invoke}, realm+uri(i))
							answerWith(t, callee, uri(i)+".", map[string]any{"invoke": invoke, "match": "prefix"}, realm+uri(i)+".*")
						}
					}
				}
				for replica := range c.Size() {
					for _, realm := range realms {
						caller := join(t, c, replica, realm)
						for i := range names {
							expect(t, "exact", outcome(caller.Call(uri(i))), realm+uri(i))
							expect(t, "prefix", outcome(caller.Call(uri(i)+".below")), realm+uri(i)+".*")
							expect(t, "not registered", outcome(caller.Call(fmt.Sprint("org.none", i))), wamp.ErrNoSuchProcedure)
						}
					}
				}
			})
		})
	}
}

func TestHeldCallsWaitForTheirOwnProcedure(t *testing.T) {
	t.Parallel()
	documents := twoRealms + routertest.Procedure("com.example", "match: prefix, invoke: single, hold: 1m")
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		caller := c.Join(0)
		var replies []<-chan *wamptest.Message
		for i := range names {
			replies = append(replies, caller.StartCall(uri(i)))
		}
		stranger := join(t, c, 1, "other")
		for i := range names {
			answerWith(t, stranger, uri(i), nil, "the other realm")
		}
		callee := c.Join(2)
		for i, reply := range slices.Backward(replies) {
			answerWith(t, callee, uri(i), nil, uri(i))
			expect(t, "held call", outcome(caller.Await(reply)), uri(i))
		}
	})
}

// Calls that wait for room keep their procedure and their order. The credit requests, credits and path probes between replicas must
// identify the procedure despite hash collisions.
func TestQueuedCallsKeepTheirProcedureAndOrder(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		const calls = 5
		for i := range names {
			callee := c.Join(i)
			served := 0
			_, err := callee.Register(uri(i), map[string]any{"invoke": "roundrobin", "concurrency": 1}, func(m *wamptest.Message) {
				text := fmt.Sprint(uri(i), "/", served)
				served++
				time.AfterFunc(10*time.Millisecond, func() { callee.Yield(m, text) })
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		caller := c.Join(1)
		began := time.Now()
		var replies []<-chan *wamptest.Message
		for n := range names * calls {
			replies = append(replies, caller.StartCall(uri(n%names)))
		}
		for n, reply := range replies {
			expect(t, "queued call", outcome(caller.Await(reply)), fmt.Sprint(uri(n%names), "/", n/names))
		}
		if took := time.Since(began); took > 900*time.Millisecond {
			t.Errorf("the calls took %v, want at most 900ms: a credit or a path probe was lost", took)
		}
	})
}

func TestRotationsContinueAfterTheOwnerLeaves(t *testing.T) {
	t.Parallel()
	for leaving := range 3 {
		routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
			const callees = 4
			for place := range callees {
				callee := c.Join(leaving + 1 + place%2)
				for i := range names {
					answerWith(t, callee, uri(i), map[string]any{"invoke": "roundrobin"}, fmt.Sprint(place))
				}
			}
			caller := c.Join(leaving + 1)
			for i := range names {
				for turn := range i {
					expect(t, "turn", outcome(caller.Call(uri(i))), turn%callees)
				}
			}
			c.Restart(leaving)
			for i := range names {
				expect(t, "turn with the next owner", outcome(caller.Call(uri(i))), i%callees)
			}
		})
	}
}

func TestSwitchoverMovesOnlyItsOwnProcedure(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm
	for i := range names {
		documents += routertest.Procedure(uri(i), "invoke: first, failover: {}")
	}
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		for i := range names {
			for place, name := range []string{"active", "standby"} {
				answerWith(t, c.Join(i+place), uri(i), map[string]any{"invoke": "first"}, name+uri(i))
			}
		}
		admin := c.Join(0)
		for moved := range names {
			if _, err := admin.Call("wamp.registration.switchover", uri(moved)); err != nil {
				t.Fatal(err)
			}
			for i := range names {
				want := "active"
				if i <= moved {
					want = "standby"
				}
				expect(t, "callee", outcome(admin.Call(uri(i))), want+uri(i))
			}
		}
	})
}

func TestAuthenticatorIsFoundByName(t *testing.T) {
	t.Parallel()
	documents := twoRealms + `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: bank}
spec:
  clusterRef: {name: test}
  realm: bank
  roles: [{name: teller}]
  authenticators: [{methods: [ticket], procedure: com.example.authenticate, realm: realm1}]
`
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		for _, realm := range realms {
			guest := join(t, c, 1, realm)
			for i := range names {
				_, err := guest.Register(uri(i), nil, func(m *wamptest.Message) {
					t.Errorf("%s of %s is not the authenticator, but was called with %v", uri(i), realm, m.Args)
					guest.Yield(m, "teller")
				})
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		logIn := func() error {
			_, err := wamptest.LogIn(t, c.Dial(0, wamp.MessagePack), "bank", wamptest.WithTicket("joe", "secret"))
			return err
		}
		if logIn() == nil {
			t.Error("a client was admitted without an authenticator")
		}
		answerWith(t, c.Join(2), "com.example.authenticate", nil, "teller")
		if err := logIn(); err != nil {
			t.Error(err)
		}
	})
}
