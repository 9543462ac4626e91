package compat_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const crossbarRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: moved}
spec:
  clusterRef: {name: demo}
  realm: realm1
  dialect: Crossbar
  anonymous: {role: web}
  roles:
  - name: web
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe]}
    - {uri: com.shop..private, match: wildcard, allow: []}
    - {uri: com.shop.hr.private, allow: [call]}
    - {uri: com.closed., match: prefix, allow: []}
    - {uri: com.closed..open, match: wildcard, allow: [subscribe]}
  eventHistory: [{uri: com.example.price}]
  authenticators: [{methods: [ticket], procedure: com.example.authenticate, realm: realm1}]
`

// crossbarEverywhere runs a test in a realm with dialect: Crossbar, on one replica and on three.
func crossbarEverywhere(t *testing.T, test func(t *testing.T, dev *router.Dev)) {
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) {
			test(t, suite.Start(t, replicas, suite.Documents(t, crossbarRealm)))
		})
	}
}

// Call timeouts are in seconds, both for the router and for a callee with forward_timeout. A caller that sets disclose_me
// without permission stays undisclosed, and its call succeeds.
func TestCrossbarCalls(t *testing.T) {
	t.Parallel()
	crossbarEverywhere(t, func(t *testing.T, dev *router.Dev) {
		caller, callee := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		got := make(chan *wamptest.Message, 1)
		register := map[string]any{"forward_timeout": true, "disclose_caller": true}
		if _, err := callee.Register("com.example.work", register, func(m *wamptest.Message) {
			got <- m
			time.AfterFunc(20*time.Millisecond, func() { callee.Yield(m, "done") })
		}); err != nil {
			t.Fatal(err)
		}
		_, reply := caller.StartOptions("com.example.work", map[string]any{"timeout": 5, "disclose_me": true}, nil)
		m, err := caller.Await(reply)
		if err != nil || m.Args[0] != "done" {
			t.Errorf("a call with a timeout of 5 seconds did not return done; error: %v", err)
		}
		details := wamptest.Details(<-got)
		if details["timeout"] != int64(5) || details["caller"] != nil {
			t.Errorf("INVOCATION details = %v, want timeout 5 and no caller", details)
		}
	})
}

// A publication with disclose_me succeeds without the permission. on_leave carries only the session ID. The event history is
// returned as one list, newest event first.
func TestCrossbarEvents(t *testing.T) {
	t.Parallel()
	crossbarEverywhere(t, func(t *testing.T, dev *router.Dev) {
		watcher, leaver := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		left := watcher.Listen("wamp.session.on_leave", nil)
		events := watcher.Listen("com.example.price", nil)
		for i := range 12 {
			if _, err := leaver.Publish("com.example.price", map[string]any{"disclose_me": true}, i); err != nil {
				t.Fatal(err)
			}
			if m := <-events; wamptest.Details(m)["publisher"] != nil {
				t.Errorf("EVENT details = %v, want no publisher", wamptest.Details(m))
			}
		}
		id, err := watcher.Call("wamp.subscription.lookup", "com.example.price")
		if err != nil {
			t.Fatal(err)
		}
		for limit, want := range map[int]int{0: 10, 3: 3} {
			args := []any{id.Args[0]}
			if limit > 0 {
				args = append(args, limit)
			}
			m, err := watcher.Call("wamp.subscription.get_events", args...)
			if err != nil {
				t.Fatal(err)
			}
			list, _ := m.Args[0].([]any)
			if len(list) != want || len(m.Args) != 1 {
				t.Fatalf("get_events with limit %d returned %v, want one list of %d events", limit, m.Args, want)
			}
			for i, e := range list {
				event := e.(map[string]any)
				if args, _ := event["args"].([]any); len(args) != 1 || args[0] != int64(11-i) || event["topic"] != "com.example.price" {
					t.Errorf("event %d is %v, want the argument %d on com.example.price", i, event, 11-i)
				}
			}
		}
		leaver.Kill()
		if m := <-left; !slices.Equal(m.Args, []any{int64(leaver.ID)}) {
			t.Errorf("on_leave has %v, want only the session ID", m.Args)
		}
	})
}

// An exact permission takes precedence, followed by a wildcard permission and then by the longest prefix.
func TestCrossbarPermissions(t *testing.T) {
	t.Parallel()
	crossbarEverywhere(t, func(t *testing.T, dev *router.Dev) {
		c := suite.Join(t, dev, 1)
		for uri, want := range map[string]string{
			"com.shop.it.private": wamp.ErrNotAuthorized, "com.closed.shop.open": "", "com.closed.shop": wamp.ErrNotAuthorized, "com.shop.it": "",
		} {
			if _, err := c.Subscribe(uri, nil); wamptest.URI(err) != want {
				t.Errorf("subscribing to %s: got error %v, want %q", uri, err, want)
			}
		}
		if _, err := c.Call("com.shop.hr.private"); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
			t.Errorf("call that an exact permission allows: got error %v, want %v", err, wamp.ErrNoSuchProcedure)
		}
		victim := suite.Join(t, dev, 1)
		m, err := c.Call("wamp.session.kill_by_authrole", "web")
		if err != nil || len(m.Args) != 1 {
			t.Fatal(err)
		}
		if killed, _ := m.Args[0].([]any); !slices.Equal(killed, []any{int64(victim.ID)}) {
			t.Errorf("the kill procedure returned %v, want a list with session %d", m.Args, victim.ID)
		}
	})
}

// wamp.session.flush_testaments returns the number of testaments that it removed.
func TestCrossbarTestaments(t *testing.T) {
	t.Parallel()
	crossbarEverywhere(t, func(t *testing.T, dev *router.Dev) {
		c := suite.Join(t, dev, 0)
		for range 2 {
			if _, err := c.Call("wamp.session.add_testament", "com.example.gone", []any{}, map[string]any{}); err != nil {
				t.Fatal(err)
			}
		}
		for _, want := range []int64{2, 0} {
			if m, err := c.Call("wamp.session.flush_testaments"); err != nil || !slices.Equal(m.Args, []any{want}) {
				t.Errorf("flush_testaments returned %v, %v, want %d", m, err, want)
			}
		}
	})
}

// wamp.registration.list and wamp.subscription.list can be restricted to one session.
func TestCrossbarListsOfASession(t *testing.T) {
	t.Parallel()
	crossbarEverywhere(t, func(t *testing.T, dev *router.Dev) {
		one, other := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		nothing := func(*wamptest.Message) {}
		registration, err := one.Register("com.example.work", nil, nothing)
		if err != nil {
			t.Fatal(err)
		}
		subscription, err := one.Subscribe("com.example.price", nothing)
		if err != nil {
			t.Fatal(err)
		}
		for list, id := range map[string]wamp.ID{"wamp.registration.list": registration, "wamp.subscription.list": subscription} {
			for session, want := range map[wamp.ID][]any{one.ID: {int64(id)}, other.ID: {}} {
				for _, args := range []struct {
					list  []any
					named map[string]any
				}{{list: []any{session}}, {named: map[string]any{"session_id": session}}} {
					m, err := other.CallWith(list, args.list, args.named)
					if err != nil {
						t.Fatal(err)
					}
					if exact, _ := m.Args[0].(map[string]any)["exact"].([]any); !slices.Equal(exact, want) {
						t.Errorf("%s of %v: %v, want %v", list, args, exact, want)
					}
				}
			}
			if _, err := other.Call(list, 1); wamptest.URI(err) != wamp.ErrNoSuchSession {
				t.Errorf("%s for an unknown session: got error %v, want %v", list, err, wamp.ErrNoSuchSession)
			}
		}
	})
}

// The meta API reports the authextra that a client or its authenticator supplied.
func TestCrossbarAuthExtra(t *testing.T) {
	t.Parallel()
	crossbarEverywhere(t, func(t *testing.T, dev *router.Dev) {
		watcher := suite.Join(t, dev, 0)
		joined := watcher.Listen("wamp.session.on_join", nil)
		if _, err := watcher.Register("com.example.authenticate", nil, func(m *wamptest.Message) {
			watcher.Yield(m, map[string]any{"role": "web", "extra": map[string]any{"device": "till 8"}})
		}); err != nil {
			t.Fatal(err)
		}
		named := wamptest.WithTicket("dave", suite.Password)
		named.Extra = map[string]any{"device": "mine"}
		for _, c := range []struct {
			login *wamptest.Login
			want  any
		}{
			{&wamptest.Login{Extra: map[string]any{"device": "till 7"}}, "till 7"},
			{&wamptest.Login{Extra: map[string]any{"device": strings.Repeat("x", 5000)}}, nil},
			{named, "till 8"},
		} {
			client, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[len(dev.Routers)-1], wamp.JSON), "realm1", c.login)
			if err != nil {
				t.Fatal(err)
			}
			got, err := watcher.Call("wamp.session.get", client.ID)
			if err != nil {
				t.Fatal(err)
			}
			for where, details := range map[string]any{"WELCOME": client.Welcome, "get": got.Args[0], "on_join": (<-joined).Args[0]} {
				extra, _ := details.(map[string]any)["authextra"].(map[string]any)
				if extra["device"] != c.want {
					t.Errorf("%s has the authextra %v, want device %v", where, extra, c.want)
				}
			}
		}
	})
}

// The meta API nests authextra one level deeper than HELLO does, so it omits an authextra that would exceed the depth limit.
func TestCrossbarAuthExtraTooDeepForMetaAPIIsLeftOut(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, crossbarRealm))
	watcher := suite.Join(t, dev, 0)
	joined := watcher.Listen("wamp.session.on_join", nil)
	for _, c := range []struct{ depth, entries int }{{wamp.MaxDepth - 2, 1}, {wamp.MaxDepth - 1, 0}} {
		sent := map[string]any{}
		for range c.depth - 1 {
			sent = map[string]any{"a": sent}
		}
		client, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[0], wamp.JSON), "realm1", &wamptest.Login{Extra: sent})
		if err != nil {
			t.Fatal(err)
		}
		event := wamptest.Receive(t, joined)
		got, err := watcher.Call("wamp.session.get", client.ID)
		if err != nil {
			t.Fatal(err)
		}
		for where, details := range map[string]any{"get": got.Args[0], "on_join": event.Args[0]} {
			extra, ok := details.(map[string]any)["authextra"].(map[string]any)
			if !ok || len(extra) != c.entries {
				t.Errorf("with %d levels, %s has the authextra %v, want %d entries", c.depth, where, extra, c.entries)
			}
		}
	}
}

// The publisher of a retained event receives that event when it subscribes later.
func TestCrossbarRetainedEvent(t *testing.T) {
	t.Parallel()
	crossbarEverywhere(t, func(t *testing.T, dev *router.Dev) {
		c := suite.Join(t, dev, 1)
		if _, err := c.Publish("com.example.price", map[string]any{"retain": true}, 7); err != nil {
			t.Fatal(err)
		}
		m := <-c.Listen("com.example.price", map[string]any{"get_retained": true})
		if wamptest.Details(m)["retained"] != true || !slices.Equal(m.Args, []any{int64(7)}) {
			t.Errorf("got an event with %v %v, want the retained event [7]", wamptest.Details(m), m.Args)
		}
	})
}
