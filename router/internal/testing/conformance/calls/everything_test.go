package calls_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The empty prefix matches every URI, as a catch-all gateway or a logger needs. A permission that denies some of the router's own
// procedures does not prevent registering or subscribing with it.
func TestEmptyPrefix(t *testing.T) {
	t.Parallel()
	for _, replicas := range []int{1, 3} {
		dev := suite.Start(t, replicas, suite.WithDocument(t, suite.OpenButForKill))
		gateway, logger, client := suite.Join(t, dev, 0), suite.Join(t, dev, 1), suite.Join(t, dev, 2)
		registration, err := gateway.Register("", suite.ByPrefix, func(m *wamptest.Message) {
			gateway.Yield(m, "gateway", wamptest.Details(m)["procedure"])
		})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := logger.Register("com.example.log", nil, func(m *wamptest.Message) { logger.Yield(m, "logger", nil) }); err != nil {
			t.Fatal(err)
		}
		for procedure, want := range map[string][]any{
			"com.example.other": {"gateway", "com.example.other"}, "x": {"gateway", "x"}, "com.example.log": {"logger", nil},
		} {
			if m, err := client.Call(procedure); err != nil || m.Args[0] != want[0] || m.Args[1] != want[1] {
				t.Errorf("calling %s returned %v, %v, want %v", procedure, m, err, want)
			}
		}
		if _, err := client.Call("wamp.example"); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
			t.Errorf("call of an unknown procedure below wamp.: got error %v, want %v", err, wamp.ErrNoSuchProcedure)
		}

		got := make(chan *wamptest.Message, 99)
		subscription, err := logger.SubscribeWith("", suite.ByPrefix, func(m *wamptest.Message) { got <- m })
		if err != nil {
			t.Fatal(err)
		}
		if err := client.Tell("com.example.topic", 1); err != nil {
			t.Fatal(err)
		}
		for m := wamptest.Receive(t, got); wamptest.Details(m)["topic"] != "com.example.topic"; m = wamptest.Receive(t, got) {
			if topic, _ := wamptest.Details(m)["topic"].(string); topic[:5] != "wamp." {
				t.Errorf("got an event on %v, want only meta events", topic)
			}
		}

		for procedure, id := range map[string]wamp.ID{"registration": registration, "subscription": subscription} {
			if m, err := client.Call("wamp."+procedure+".lookup", "", suite.ByPrefix); err != nil || m.Args[0] != int64(id) {
				t.Errorf("%s lookup: %v, %v, want %d", procedure, m, err, id)
			}
			m, err := client.Call("wamp."+procedure+".match", "com.example.any")
			if err != nil {
				t.Fatal(err)
			}
			found := m.Args[0]
			if list, ok := found.([]any); ok && len(list) == 1 {
				found = list[0]
			}
			if found != int64(id) {
				t.Errorf("%s match: %v, want %d", procedure, m.Args, id)
			}
			if m, err := client.Call("wamp."+procedure+".get", id); err != nil || m.Args[0].(map[string]any)["uri"] != "" {
				t.Errorf("wamp.%s.get returned %v, %v, want an empty uri", procedure, m, err)
			}
		}
	}
}

// A role that is denied any application URI may neither register nor subscribe to the empty prefix.
func TestEmptyPrefixNeedsAllPermissions(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.WithDocument(t, narrow))
	c := suite.Join(t, dev, 0)
	if _, err := c.Register("", suite.ByPrefix, nil); wamptest.URI(err) != wamp.ErrNotAuthorized {
		t.Errorf("registering the empty prefix: got error %v, want %v", err, wamp.ErrNotAuthorized)
	}
	if _, err := c.SubscribeWith("", suite.ByPrefix, nil); wamptest.URI(err) != wamp.ErrNotAuthorized {
		t.Errorf("subscribing to the empty prefix: got error %v, want %v", err, wamp.ErrNotAuthorized)
	}
}
