package calls_test

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The clients in this file send requests without waiting for the previous answers, or react at once to a message.

// pipelined is how often a test repeats its sequence of requests.
const pipelined = 40

// spread returns three clients, each on a different replica if there are three replicas.
func spread(t *testing.T, dev *router.Dev) (a, b, c *wamptest.Client) {
	t.Helper()
	return suite.Join(t, dev, 0), suite.Join(t, dev, 1), suite.Join(t, dev, 2)
}

func numbered(name string, i int) string { return "com.example." + name + strconv.Itoa(i) }

func succeeds(t *testing.T, c *wamptest.Client, replies ...<-chan *wamptest.Message) {
	t.Helper()
	for _, reply := range replies {
		if _, err := c.Await(reply); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPublishBehindSubscribe(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c, _, _ := spread(t, dev)
		events, toItself := make(chan *wamptest.Message, pipelined), wamp.MustDict(wamp.MessagePack, map[string]any{"exclude_me": false, "acknowledge": true})
		for i := range pipelined {
			c.StartSubscribe(numbered("topic", i), nil, func(m *wamptest.Message) { events <- m })
			c.Start(&wamp.Message{Type: wamp.Publish, URI: numbered("topic", i), Dict: toItself})
		}
		for range pipelined {
			wamptest.Receive(t, events)
		}
	})
}

// A subscription is in effect before the session's next call arrives, even if the callee then publishes from another replica.
func TestCallBehindSubscribe(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c, service, _ := spread(t, dev)
		if _, err := service.Register("com.example.greet", nil, func(m *wamptest.Message) {
			if err := service.Tell(m.Args[0].(string), "hello"); err != nil {
				t.Error(err)
			}
			service.Yield(m)
		}); err != nil {
			t.Fatal(err)
		}
		events := make(chan *wamptest.Message, pipelined)
		for i := range pipelined {
			c.StartSubscribe(numbered("topic", i), nil, func(m *wamptest.Message) { events <- m })
			c.StartCall("com.example.greet", numbered("topic", i))
		}
		for range pipelined {
			wamptest.Receive(t, events)
		}
	})
}

func TestCallBehindRegisterAndUnregister(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c, _, _ := spread(t, dev)
		for i := range pipelined {
			uri := numbered("procedure", i)
			registered := c.StartRegister(uri, map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) { c.Yield(m) })
			succeeds(t, c, c.StartCall(uri))
			unregistered, called := c.Start(&wamp.Message{Type: wamp.Unregister, ID: wamptest.Receive(t, registered).ID}), c.StartCall(uri)
			succeeds(t, c, unregistered)
			if _, err := c.Await(called); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
				t.Fatalf("call sent right after UNREGISTER: got error %v, want %v", err, wamp.ErrNoSuchProcedure)
			}
		}
	})
}

// A new subscriber gets an event that a service publishes in reaction to wamp.subscription.on_create.
func TestFirstValueForNewSubscribers(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		_, service, c := spread(t, dev)
		created := func(m *wamptest.Message) {
			if err := service.Tell(m.Args[1].(map[string]any)["uri"].(string), "first"); err != nil {
				t.Error(err)
			}
		}
		if _, err := service.Subscribe("wamp.subscription.on_create", created); err != nil {
			t.Fatal(err)
		}
		for i := range pipelined {
			wamptest.Receive(t, c.Listen(numbered("topic", i), nil))
		}
	})
}

// A standby can register a procedure as soon as it receives wamp.registration.on_delete for that procedure.
func TestRegisterAfterOnDelete(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		_, standby, c := spread(t, dev)
		free, answers := map[wamp.ID]string{}, make(chan *wamptest.Message, 1)
		deleted := func(m *wamptest.Message) {
			id, _ := m.Args[1].(int64)
			go func() { answers <- <-standby.StartRegister(free[wamp.ID(id)], nil, nil) }()
		}
		if _, err := standby.Subscribe("wamp.registration.on_delete", deleted); err != nil {
			t.Fatal(err)
		}
		for i := range pipelined {
			id, err := c.Register(numbered("single", i), nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			free[id] = numbered("single", i)
			if err := c.Unregister(id); err != nil {
				t.Fatal(err)
			}
			if got := wamptest.Receive(t, answers); got.Type != wamp.Registered {
				t.Fatalf("round %d: REGISTER returned %v %v, want REGISTERED", i, got.URI, got.Args)
			}
		}
	})
}

// As soon as a session has received WELCOME, the meta API finds it from every replica.
func TestSessionsAreKnownAtOnce(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		admin, _, _ := spread(t, dev)
		for i := range pipelined {
			c := suite.Join(t, dev, i)
			got, err := admin.Call("wamp.session.kill_all")
			if err != nil {
				t.Fatal(err)
			}
			if n, _ := got.Args[0].(int64); n < 1 {
				t.Fatalf("round %d: %v sessions were killed, want at least 1", i, got.Args[0])
			}
			c.End()
		}
	})
}

// The calls of one caller reach one callee in order, even across procedures that have different owners or need no owner.
func TestCallsArriveInOrder(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		const procedures, calls = 12, 600
		callee, caller, _ := spread(t, dev)
		last := int64(-1)
		for i := range procedures {
			policy := []string{"roundrobin", "single", "first"}[i%3]
			if _, err := callee.Register(numbered("procedure", i), map[string]any{"invoke": policy}, func(m *wamptest.Message) {
				if n := m.Args[0].(int64); n != last+1 {
					t.Errorf("call %d came after call %d", n, last)
				}
				last = m.Args[0].(int64)
				callee.Yield(m)
			}); err != nil {
				t.Fatal(err)
			}
		}
		random := rand.New(rand.NewPCG(1, 1))
		var replies []<-chan *wamptest.Message
		for i := range calls {
			replies = append(replies, caller.StartCall(numbered("procedure", random.IntN(procedures)), i))
		}
		succeeds(t, caller, replies...)
	})
}
