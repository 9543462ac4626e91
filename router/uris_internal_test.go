package router

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func replicas(t *testing.T, n int, configure func(int, *v1alpha1.RouterConfiguration)) *Dev {
	t.Helper()
	dev, err := StartDev(DevConfig{Replicas: n, Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler), Configure: configure})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	if err := dev.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	return dev
}

func joinRouter(t *testing.T, r *Router) *wamptest.Client {
	t.Helper()
	return wamptest.Join(t, "tcp://"+r.Address(), "realm1", wamp.MessagePack)
}

// waitForMemoryUse waits until the router's used memory has returned to want.
func waitForMemoryUse(t *testing.T, r *Router, want int64, when string) {
	t.Helper()
	for end := time.Now().Add(wamptest.Timeout); r.memory.Used() != want; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%s, %d bytes are charged, want %d", when, r.memory.Used(), want)
		}
	}
}

// Registrations, subscriptions, testaments and publications are charged to the router's memory, and released however they end.
func TestMemoryOfSessionsIsGivenBack(t *testing.T) {
	t.Parallel()
	dev := replicas(t, 2, nil)
	for seed := range uint64(6) {
		random := rand.New(rand.NewPCG(seed, 5))
		var clients []*wamptest.Client
		for range 6 {
			c := joinRouter(t, dev.Routers[random.IntN(2)])
			c.On(wamp.Unregistered, func(*wamptest.Message) {})
			c.On(wamp.Unsubscribed, func(*wamptest.Message) {})
			clients = append(clients, c)
		}
		matches := []string{"exact", "prefix", "wildcard"}
		uri := func() string {
			return fmt.Sprintf("com.example%d.%s", random.IntN(5), strings.Repeat("x", 1+random.IntN(3)))
		}
		registrations, subscriptions := map[wamp.ID]bool{}, map[wamp.ID]bool{}
		some := func(ids map[wamp.ID]bool) wamp.ID {
			for id := range ids {
				return id
			}
			return 1
		}
		for range 150 {
			c, other := clients[random.IntN(len(clients))], clients[random.IntN(len(clients))]
			options := map[string]any{"match": matches[random.IntN(3)]}
			switch random.IntN(9) {
			case 0, 1:
				// Mixed policies make many registrations fail, which must not leak memory.
				options["invoke"] = []string{"single", "roundrobin"}[random.IntN(2)]
				options["force_reregister"] = random.IntN(4) == 0
				if id, err := c.Register(uri(), options, nil); err == nil {
					registrations[id] = true
				}
			case 2, 3:
				got, err := c.Await(c.Start(&wamp.Message{Type: wamp.Subscribe, URI: uri(), Dict: wamp.MustDict(wamp.MessagePack, options)}))
				if err != nil {
					t.Fatal(err)
				}
				subscriptions[got.ID] = true
			case 4:
				_ = c.Unregister(some(registrations))
			case 5:
				_ = c.Unsubscribe(some(subscriptions))
			case 6:
				_, _ = c.Call("wamp.registration.remove_callee", some(registrations), other.ID)
				_, _ = c.Call("wamp.subscription.remove_subscriber", some(subscriptions), other.ID)
			case 7:
				if _, err := c.Call("wamp.session.add_testament", "org.example.gone", []any{"gone"}, map[string]any{}); err != nil {
					t.Fatal(err)
				}
			case 8:
				_, _ = c.Call("wamp.session.flush_testaments")
			}
		}
		if dev.Routers[0].memory.Used()+dev.Routers[1].memory.Used() == 0 {
			t.Error("no memory is charged while the sessions are open")
		}
		random.Shuffle(len(clients), func(i, j int) { clients[i], clients[j] = clients[j], clients[i] })
		for i, c := range clients {
			if i%2 == 0 {
				c.Kill()
			} else {
				_ = c.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal})
			}
		}
		for _, r := range dev.Routers {
			waitForMemoryUse(t, r, 0, fmt.Sprintf("seed %d: when all sessions are gone", seed))
		}
	}
}

// Removing a realm releases the memory of its sessions and events.
func TestMemoryOfARemovedRealmIsGivenBack(t *testing.T) {
	t.Parallel()
	r := replicas(t, 1, nil).Routers[0]
	c := joinRouter(t, r)
	if _, err := c.Register("com.example.add", nil, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Publish("com.example.news", map[string]any{"retain": true, "acknowledge": true}, "old"); err != nil {
		t.Fatal(err)
	}
	if r.memory.Used() < 400 {
		t.Errorf("%d bytes are taken for a registration and an event, want at least 400", r.memory.Used())
	}
	r.apply(&config.Documents{}, nil)
	waitForMemoryUse(t, r, 0, "without the realm")
}

// When the memory is used up, registrations, subscriptions and testaments are refused with an error that names the limit. They succeed
// again when memory is free.
func TestUsedUpMemoryRefusesURIs(t *testing.T) {
	t.Parallel()
	r := replicas(t, 1, nil).Routers[0]
	c := joinRouter(t, r)
	requests := map[string]func() error{
		"REGISTER":  func() error { _, err := c.Register("com.example.add", nil, nil); return err },
		"SUBSCRIBE": func() error { _, err := c.Subscribe("com.example.news", nil); return err },
		"testament": func() error {
			_, err := c.Call("wamp.session.add_testament", "com.example.gone", []any{}, map[string]any{})
			return err
		},
	}
	all := int(r.memory.Limit())
	lasting := r.realms.Limits.Realms.Get("realm1").LongLived
	if err := lasting.Take(all / 2); err != nil {
		t.Fatal(err)
	}
	for name, request := range requests {
		if err := request(); wamptest.URI(err) != wamp.ErrUnavailable || !strings.Contains(err.Error(), "limits.memory") {
			t.Errorf("%s without memory: %v, want unavailable with limits.memory", name, err)
		}
	}
	lasting.Give(all / 2)
	r.memory.Force(all) // memory held by calls must not prevent registrations, because the calls may be waiting for them
	defer r.memory.Give(all)
	for name, request := range requests {
		if err := request(); err != nil {
			t.Errorf("%s, when there is room again: %v, want success", name, err)
		}
	}
}

// A limit on the number of a session's registrations or subscriptions also bounds the total size of their URIs.
func TestBytesOfURIsAreLimited(t *testing.T) {
	t.Parallel()
	r := replicas(t, 1, func(_ int, c *v1alpha1.RouterConfiguration) {
		three := int32(3)
		c.Limits.Registrations, c.Limits.Subscriptions = &three, &three
	}).Routers[0]
	c := joinRouter(t, r)
	uri := func(letter string) string { return strings.Repeat(letter, 1500) }
	for limit, take := range map[string]func(string) (wamp.ID, error){
		"limits.registrations": func(uri string) (wamp.ID, error) { return c.Register(uri, map[string]any{"invoke": "first"}, nil) },
		"limits.subscriptions": func(uri string) (wamp.ID, error) { return c.Subscribe(uri, nil) },
	} {
		first, err := take(uri("a"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := take(uri("b")); err != nil {
			t.Fatal(err)
		}
		if _, err := take(uri("a")); err != nil {
			t.Errorf("%s: the same URI again: %v, want success", limit, err)
		}
		if _, err := take(uri("c")); wamptest.URI(err) != wamp.ErrUnavailable || !strings.Contains(err.Error(), limit) {
			t.Errorf("%s: URIs of 4500 bytes in total: %v, want unavailable with the limit's name", limit, err)
		}
		if limit == "limits.registrations" {
			err = c.Unregister(first)
		} else {
			err = c.Unsubscribe(first)
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, err := take(uri("c")); err != nil {
			t.Errorf("%s: when there is room again: %v, want success", limit, err)
		}
	}
}
