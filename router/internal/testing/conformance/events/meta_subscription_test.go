package events_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestSubscriptionMetaProcedures(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		var sessions []wamp.ID
		var exact wamp.ID
		subscribe := func(c *wamptest.Client, topic string, options map[string]any) wamp.ID {
			id, err := c.SubscribeWith(topic, options, nil)
			if err != nil {
				t.Fatal(err)
			}
			return id
		}
		for i := range 3 {
			c := suite.Join(t, dev, i)
			exact, sessions = subscribe(c, suite.Topic, nil), append(sessions, c.ID)
		}
		other := suite.Join(t, dev, 1)
		prefix, wildcard := subscribe(other, "com.", suite.ByPrefix), subscribe(other, "com..news", suite.ByWildcard)
		for i := range dev.Routers {
			c := suite.Join(t, dev, i)
			list := suite.Call(t, c, "wamp.subscription.list", nil, nil).(map[string]any)
			if !same(list["exact"], suite.IDs(exact)) || !same(list["prefix"], suite.IDs(prefix)) || !same(list["wildcard"], suite.IDs(wildcard)) {
				t.Errorf("wamp.subscription.list = %v, want exact [%d], prefix [%d] and wildcard [%d]", list, exact, prefix, wildcard)
			}
			for name, x := range map[string]struct {
				procedure string
				args      []any
				want      any
			}{
				"lookup":                                {"lookup", []any{suite.Topic}, int64(exact)},
				"lookup prefix":                         {"lookup", []any{"com.", suite.ByPrefix}, int64(prefix)},
				"lookup wildcard":                       {"lookup", []any{"com..news", suite.ByWildcard}, int64(wildcard)},
				"lookup of a topic without subscribers": {"lookup", []any{"com.example.other"}, nil},
				"match of a topic without subscribers":  {"match", []any{"org.example"}, nil},
				"count":                                 {"count_subscribers", []any{uint64(exact)}, int64(3)},
			} {
				m, err := c.CallWith("wamp.subscription."+x.procedure, x.args, nil)
				if err != nil || len(m.Args) != 1 || m.Args[0] != x.want {
					t.Errorf("%s: the meta procedure returned %+v, %v, want %v", name, m, err, x.want)
				}
			}
			if got := suite.Call(t, c, "wamp.subscription.match", []any{suite.Topic}, nil); !same(got, suite.IDs(exact, prefix, wildcard)) {
				t.Errorf("wamp.subscription.match = %v, want %d, %d and %d", got, exact, prefix, wildcard)
			}
			got := suite.Call(t, c, "wamp.subscription.list_subscribers", []any{uint64(exact)}, nil).([]any)
			for j, id := range sessions {
				if len(got) != 3 || got[j] != int64(id) {
					t.Errorf("list_subscribers %v, want %v", got, sessions)
				}
			}
			d := suite.Call(t, c, "wamp.subscription.get", []any{uint64(wildcard)}, nil).(map[string]any)
			if d["id"] != int64(wildcard) || d["uri"] != "com..news" || d["match"] != "wildcard" || d["created"] == nil {
				t.Errorf("wamp.subscription.get = %v, want the wildcard subscription %d of com..news with its creation time", d, wildcard)
			}
			for procedure, args := range map[string][]any{"get": {5}, "list_subscribers": {5}, "count_subscribers": {5}, "remove_subscriber": {5, 5}} {
				if _, err := c.CallWith("wamp.subscription."+procedure, args, nil); wamptest.URI(err) != wamp.ErrNoSuchSubscription {
					t.Errorf("%s of an unknown subscription: got error %v, want %v", procedure, err, wamp.ErrNoSuchSubscription)
				}
			}
		}
	})
}

func TestSubscriptionEvents(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		var watchers []*metaEvents
		for i := range 3 {
			watchers = append(watchers, watchMeta(t, suite.Join(t, dev, i), "wamp.subscription.", "com..news"))
		}
		expect := func(want ...string) {
			t.Helper()
			for _, w := range watchers {
				w.expect(t, want...)
			}
		}
		a, b := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		id, err := a.SubscribeWith("com..news", suite.ByWildcard, nil)
		if err != nil {
			t.Fatal(err)
		}
		expect(fmt.Sprint("on_create ", a.ID, " wildcard"), fmt.Sprint("on_subscribe ", a.ID))
		if _, err := b.SubscribeWith("com..news", suite.ByWildcard, nil); err != nil {
			t.Fatal(err)
		}
		expect(fmt.Sprint("on_subscribe ", b.ID))
		if _, err := b.SubscribeWith("com..news", suite.ByWildcard, nil); err != nil { // a repeated SUBSCRIBE changes nothing
			t.Fatal(err)
		}
		if err := a.Unsubscribe(id); err != nil {
			t.Fatal(err)
		}
		expect(fmt.Sprint("on_unsubscribe ", a.ID))
		b.Kill()
		expect(fmt.Sprint("on_unsubscribe ", b.ID), fmt.Sprint("on_delete ", b.ID))
	})
}

func TestRemoveSubscriber(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		admin, goes, quiet := suite.Join(t, dev, 0), suite.Join(t, dev, 1), joinWithoutFeature(t, dev, 1, "subscriber.subscription_revocation")
		revoked := make(chan *wamptest.Message, 1)
		goes.On(wamp.Unsubscribed, func(m *wamptest.Message) { revoked <- m })
		got, gotQuiet := goes.Listen(suite.Topic, nil), quiet.Listen(suite.Topic, nil)
		id := suite.Call(t, admin, "wamp.subscription.lookup", []any{suite.Topic}, nil).(int64)
		if _, err := admin.Call("wamp.subscription.remove_subscriber", id, uint64(admin.ID)); wamptest.URI(err) != wamp.ErrNoSuchSession {
			t.Errorf("remove_subscriber for a session that is not a subscriber: got error %v, want %v", err, wamp.ErrNoSuchSession)
		}
		for _, c := range []*wamptest.Client{goes, quiet} {
			if _, err := admin.Call("wamp.subscription.remove_subscriber", id, uint64(c.ID), "com.example.enough"); err != nil {
				t.Fatal(err)
			}
		}
		d := wamptest.Details(receive(t, revoked))
		if d["subscription"] != id || d["reason"] != "com.example.enough" {
			t.Errorf("UNSUBSCRIBED details = %v, want subscription %v and reason com.example.enough", d, id)
		}
		suite.Eventually(t, "nobody subscribes any more", func() bool {
			return suite.Call(t, admin, "wamp.subscription.lookup", []any{suite.Topic}, nil) == nil
		})
		if _, err := admin.Publish(suite.Topic, nil); err != nil {
			t.Fatal(err)
		}
		wamptest.Nothing(t, got, admin, goes)
		wamptest.Nothing(t, gotQuiet, admin, quiet)
	})
}

// Clients cannot register the router's meta procedures or publish to its meta topics.
func TestNobodySpeaksForTheRouter(t *testing.T) {
	t.Parallel()
	c := suite.Join(t, suite.Start(t, 1), 0)
	if _, err := c.Register("wamp.session.count", nil, nil); wamptest.URI(err) != wamp.ErrInvalidURI {
		t.Errorf("registering a meta procedure: got error %v, want %v", err, wamp.ErrInvalidURI)
	}
	if _, err := c.Publish("wamp.session.on_join", nil); wamptest.URI(err) != wamp.ErrInvalidURI {
		t.Errorf("publishing to a meta topic: got error %v, want %v", err, wamp.ErrInvalidURI)
	}
}

func TestRemovedSubscriberGetsNoLaterEvent(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		if c.Size() > 1 {
			c.Net.SetPath(c.IP(0), c.IP(1), memnet.Path{Delay: 20 * time.Millisecond})
		}
		admin := c.Join(0)
		subscriber := c.Join(1)
		publisher := c.Join(1)
		subscriber.On(wamp.Unsubscribed, func(*wamptest.Message) {})
		events := subscriber.Listen(suite.Topic, nil)
		id := suite.Call(t, admin, "wamp.subscription.lookup", []any{suite.Topic}, nil)
		if _, err := admin.Call("wamp.subscription.remove_subscriber", id, uint64(subscriber.ID)); err != nil {
			t.Fatal(err)
		}
		if _, err := publisher.Publish(suite.Topic, nil); err != nil {
			t.Fatal(err)
		}
		wamptest.Nothing(t, events, publisher, subscriber)
	})
}
