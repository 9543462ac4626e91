package events_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestRegistrationMetaProcedures(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		var callees []wamp.ID
		var first wamp.ID
		for i := range 3 {
			c := suite.Join(t, dev, i)
			id, err := c.Register("com.example.shared", map[string]any{"invoke": "roundrobin"}, nil)
			if err != nil {
				t.Fatal(err)
			}
			callees, first = append(callees, c.ID), id
		}
		owner := suite.Join(t, dev, 1)
		prefix, err := owner.Register("com.example.", suite.ByPrefix, nil)
		if err != nil {
			t.Fatal(err)
		}
		wildcard, err := owner.Register("com..shared", suite.ByWildcard, nil)
		if err != nil {
			t.Fatal(err)
		}
		for i := range dev.Routers {
			c := suite.Join(t, dev, i)
			list := suite.Call(t, c, "wamp.registration.list", nil, nil).(map[string]any)
			if !same(list["exact"], suite.IDs(first)) || !same(list["prefix"], suite.IDs(prefix)) || !same(list["wildcard"], suite.IDs(wildcard)) {
				t.Errorf("wamp.registration.list = %v, want exact [%d], prefix [%d] and wildcard [%d]", list, first, prefix, wildcard)
			}
			for name, x := range map[string]struct {
				procedure string
				args      []any
				want      any
			}{
				"lookup":                             {"lookup", []any{"com.example.shared"}, int64(first)},
				"lookup exact":                       {"lookup", []any{"com.example.shared", map[string]any{"match": "exact"}}, int64(first)},
				"lookup prefix":                      {"lookup", []any{"com.example.", suite.ByPrefix}, int64(prefix)},
				"lookup wildcard":                    {"lookup", []any{"com..shared", suite.ByWildcard}, int64(wildcard)},
				"lookup of an unregistered URI":      {"lookup", []any{"com.example.other"}, nil},
				"lookup of an exact URI as a prefix": {"lookup", []any{"com.example.shared", suite.ByPrefix}, nil},
				"match exact":                        {"match", []any{"com.example.shared"}, int64(first)},
				"match prefix":                       {"match", []any{"com.example.other"}, int64(prefix)},
				"match wildcard":                     {"match", []any{"com.other.shared"}, int64(wildcard)},
				"match of an unregistered URI":       {"match", []any{"org.example"}, nil},
				"count":                              {"count_callees", []any{uint64(first)}, int64(3)},
			} {
				m, err := c.CallWith("wamp.registration."+x.procedure, x.args, nil)
				if err != nil || len(m.Args) != 1 || m.Args[0] != x.want {
					t.Errorf("%s: the meta procedure returned %+v, %v, want %v", name, m, err, x.want)
				}
			}
			got := suite.Call(t, c, "wamp.registration.list_callees", []any{uint64(first)}, nil).([]any)
			for j, id := range callees { // The result must list the callees in the order of their registration.
				if len(got) != 3 || got[j] != int64(id) {
					t.Errorf("list_callees %v, want %v", got, callees)
				}
			}
			d := suite.Call(t, c, "wamp.registration.get", []any{uint64(first)}, nil).(map[string]any)
			created, err := time.Parse(time.RFC3339, fmt.Sprint(d["created"]))
			if err != nil || time.Since(created).Abs() > time.Minute {
				t.Errorf("created = %v, want an RFC 3339 time within a minute of now", d["created"])
			}
			if d["id"] != int64(first) || d["uri"] != "com.example.shared" || d["match"] != "exact" || d["invoke"] != "roundrobin" {
				t.Errorf("wamp.registration.get = %v, want the exact roundrobin registration %d of com.example.shared", d, first)
			}
			for procedure, args := range map[string][]any{"get": {5}, "list_callees": {5}, "count_callees": {5}, "remove_callee": {5, 5}} {
				if _, err := c.CallWith("wamp.registration."+procedure, args, nil); wamptest.URI(err) != wamp.ErrNoSuchRegistration {
					t.Errorf("%s of an unknown registration: got error %v, want %v", procedure, err, wamp.ErrNoSuchRegistration)
				}
			}
		}
	})
}

func TestRegistrationMetaArguments(t *testing.T) {
	t.Parallel()
	c := suite.Join(t, suite.Start(t, 1), 0)
	for _, x := range []struct {
		procedure string
		args      []any
		want      string
	}{
		{"lookup", nil, wamp.ErrInvalidArgument},
		{"lookup", []any{1}, wamp.ErrInvalidArgument},
		{"lookup", []any{"com.x", 1}, wamp.ErrInvalidArgument},
		{"lookup", []any{"com.x", map[string]any{"match": "regex"}}, wamp.ErrInvalidArgument},
		{"lookup", []any{"com.x", map[string]any{"match": 1}}, wamp.ErrInvalidArgument},
		{"lookup", []any{"com..x"}, wamp.ErrInvalidURI},
		{"match", []any{"com..x"}, wamp.ErrInvalidURI},
		{"get", []any{-1}, wamp.ErrInvalidArgument},
		{"get", []any{"x"}, wamp.ErrInvalidArgument},
		{"get", []any{0}, wamp.ErrInvalidArgument},
	} {
		for _, of := range []string{"wamp.registration.", "wamp.subscription."} {
			if _, err := c.CallWith(of+x.procedure, x.args, nil); wamptest.URI(err) != x.want {
				t.Errorf("calling %s%s with %v: got error %v, want %s", of, x.procedure, x.args, err, x.want)
			}
		}
	}
}

// Meta procedures accept IDs as keyword arguments, also under the names that Crossbar.io uses.
func TestMetaArgumentsByName(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	c, peer := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	nothing := func(*wamptest.Message) {}
	peer.On(wamp.Unregistered, nothing)
	peer.On(wamp.Unsubscribed, nothing)
	registration, err := peer.Register("com.example.work", nil, nothing)
	if err != nil {
		t.Fatal(err)
	}
	subscription, err := peer.Subscribe("com.example.price", nothing)
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		procedure string
		args      map[string]any
	}{
		{"wamp.session.get", map[string]any{"session": peer.ID}},
		{"wamp.session.get", map[string]any{"session_id": peer.ID}},
		{"wamp.registration.get", map[string]any{"registration_id": registration}},
		{"wamp.registration.list_callees", map[string]any{"registration_id": registration}},
		{"wamp.registration.remove_callee", map[string]any{"registration_id": registration, "callee_id": peer.ID}},
		{"wamp.subscription.get", map[string]any{"subscription_id": subscription}},
		{"wamp.subscription.count_subscribers", map[string]any{"subscription_id": subscription}},
		{"wamp.subscription.remove_subscriber", map[string]any{"subscription_id": subscription, "subscriber_id": peer.ID}},
		{"wamp.session.kill", map[string]any{"session_id": peer.ID}},
	} {
		if _, err := c.CallWith(x.procedure, nil, x.args); err != nil {
			t.Errorf("calling %s with the keywords %v: %v", x.procedure, x.args, err)
		}
	}
}

// metaEvents collects the meta events that a subscriber receives about a URI.
type metaEvents struct{ from chan string }

func watchMeta(t *testing.T, c *wamptest.Client, of, uri string) *metaEvents {
	t.Helper()
	w := &metaEvents{from: make(chan string, 1024)}
	details := map[wamp.ID]bool{}
	for _, what := range []string{"on_create", "on_register", "on_unregister", "on_subscribe", "on_unsubscribe", "on_delete"} {
		if _, err := c.Subscribe(of+what, func(m *wamptest.Message) {
			if d, ok := m.Args[1].(map[string]any); ok {
				if d["uri"] == uri {
					details[wamp.ID(d["id"].(int64))] = true
					w.from <- fmt.Sprint(what, " ", m.Args[0], " ", d["match"])
				}
			} else if details[wamp.ID(m.Args[1].(int64))] {
				w.from <- fmt.Sprint(what, " ", m.Args[0])
			}
		}); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

func (w *metaEvents) expect(t *testing.T, want ...string) {
	t.Helper()
	for i := range want {
		select {
		case got := <-w.from:
			if got != want[i] {
				t.Errorf("was told %q, want %q", got, want[i])
			}
		case <-time.After(suite.Patience):
			t.Fatalf("the meta event %q did not arrive", want[i])
		}
	}
	select {
	case got := <-w.from:
		t.Errorf("got the unexpected meta event %q", got)
	default:
	}
}

// Each subscriber receives each registration meta event once and in order, whichever replica the callee uses.
func TestRegistrationEvents(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		var watchers []*metaEvents
		for i := range 3 {
			watchers = append(watchers, watchMeta(t, suite.Join(t, dev, i), "wamp.registration.", suite.URI))
		}
		expect := func(want ...string) {
			t.Helper()
			for _, w := range watchers {
				w.expect(t, want...)
			}
		}
		a, b := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		shared := map[string]any{"invoke": "first"}
		id, err := a.Register(suite.URI, shared, nil)
		if err != nil {
			t.Fatal(err)
		}
		expect(fmt.Sprint("on_create ", a.ID, " exact"), fmt.Sprint("on_register ", a.ID))
		if _, err := b.Register(suite.URI, shared, nil); err != nil {
			t.Fatal(err)
		}
		expect(fmt.Sprint("on_register ", b.ID))
		if err := a.Unregister(id); err != nil {
			t.Fatal(err)
		}
		expect(fmt.Sprint("on_unregister ", a.ID))
		b.Kill()
		expect(fmt.Sprint("on_unregister ", b.ID), fmt.Sprint("on_delete ", b.ID))
	})
}

func TestRemoveCallee(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		admin, stays, goes := suite.Join(t, dev, 0), suite.Join(t, dev, 2), suite.Join(t, dev, 1)
		revoked := make(chan *wamptest.Message, 1)
		goes.On(wamp.Unregistered, func(m *wamptest.Message) { revoked <- m })
		var id wamp.ID
		for _, c := range []*wamptest.Client{goes, stays} {
			var err error
			if id, err = c.Register(suite.URI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { c.Yield(m, uint64(c.ID)) }); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := admin.Call("wamp.registration.remove_callee", uint64(id), uint64(admin.ID)); wamptest.URI(err) != wamp.ErrNoSuchSession {
			t.Errorf("remove_callee for a session that is not a callee: got error %v, want %v", err, wamp.ErrNoSuchSession)
		}
		if _, err := admin.CallWith("wamp.registration.remove_callee", []any{uint64(id), uint64(goes.ID)}, map[string]any{"reason": "com.example.enough"}); err != nil {
			t.Fatal(err)
		}
		d := wamptest.Details(receive(t, revoked))
		if d["registration"] != int64(id) || d["reason"] != "com.example.enough" {
			t.Errorf("UNREGISTERED details = %v, want registration %d and reason com.example.enough", d, id)
		}
		if got := suite.Call(t, admin, suite.URI, nil, nil); got != int64(stays.ID) {
			t.Errorf("the call went to %v, want the remaining callee %d", got, stays.ID)
		}
		if got := suite.Call(t, admin, "wamp.registration.list_callees", []any{uint64(id)}, nil); !slices.Equal(got.([]any), suite.IDs(stays.ID)) {
			t.Errorf("list_callees = %v, want [%d]", got, stays.ID)
		}
	})
}
