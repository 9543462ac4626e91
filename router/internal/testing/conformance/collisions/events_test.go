package collisions_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestEventsReachOnlyTheirOwnSubscriptions(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{Documents: twoRealms}, func(t *testing.T, c *routertest.Cluster) {
		got := map[string]<-chan *wamptest.Message{}
		for _, realm := range realms {
			subscribers := []*wamptest.Client{join(t, c, 1, realm), join(t, c, 2, realm)}
			for i := range names {
				got[realm+uri(i)] = subscribers[i%2].Listen(uri(i), nil)
				got[realm+uri(i)+".below"] = subscribers[i%2].Listen(uri(i)+".", map[string]any{"match": "prefix"})
			}
		}
		for _, realm := range realms {
			publisher := join(t, c, 0, realm)
			for i := range names {
				for _, topic := range []string{uri(i), uri(i) + ".below"} {
					if _, err := publisher.Publish(topic, nil, realm+topic); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		time.Sleep(time.Second)
		for name, events := range got {
			if len(events) != 1 {
				t.Errorf("%s got %d events, want 1", name, len(events))
				continue
			}
			expect(t, "event", (<-events).Args[0], name)
		}
	})
}

func TestHistoriesAreSeparate(t *testing.T) {
	t.Parallel()
	var rules []string
	for i := range names {
		rules = append(rules, fmt.Sprintf("{uri: %s, limit: 5}", uri(i)))
	}
	documents := strings.ReplaceAll(twoRealms, "  anonymous:", "  eventHistory: ["+strings.Join(rules, ", ")+"]\n  anonymous:")
	routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		for _, realm := range realms {
			publisher := join(t, c, 0, realm)
			for i := range names {
				publisher.Listen(fmt.Sprint("org.plain", i), nil)
				if _, err := publisher.Publish(uri(i), nil, realm+uri(i)); err != nil {
					t.Fatal(err)
				}
			}
		}
		time.Sleep(time.Second)
		for _, realm := range realms {
			reader := join(t, c, 1, realm)
			for i := range names {
				id := outcome(reader.Call("wamp.subscription.lookup", uri(i)))
				if i%2 == 0 {
					subscribed, _ := reader.Subscribe(uri(i), func(*wamptest.Message) {})
					expect(t, "id in SUBSCRIBED", subscribed, id)
				}
				event, _ := outcome(reader.Call("wamp.subscription.get_events", id)).(map[string]any)
				expect(t, "history", event["args"], []any{realm + uri(i)})
			}
		}
	})
}

func TestMetaProceduresActOnTheNamedEntry(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{Documents: twoRealms}, func(t *testing.T, c *routertest.Cluster) {
		member := c.Join(1)
		member.On(wamp.Unregistered, func(*wamptest.Message) {})
		member.On(wamp.Unsubscribed, func(*wamptest.Message) {})
		admin := c.Join(0)
		stranger := join(t, c, 2, "other")
		ids := map[string][]wamp.ID{}
		for i := range names {
			answerWith(t, stranger, uri(i), nil, "")
			stranger.Listen(uri(i), nil)
			ids["registration"] = append(ids["registration"], answerWith(t, member, uri(i), nil, ""))
			id, _ := member.Subscribe(uri(i), func(*wamptest.Message) {})
			ids["subscription"] = append(ids["subscription"], id)
		}
		for kind, remove := range map[string]string{"registration": "remove_callee", "subscription": "remove_subscriber"} {
			meta := "wamp." + kind + "."
			for i, id := range ids[kind] {
				expect(t, meta+"lookup", outcome(admin.Call(meta+"lookup", uri(i))), id)
				details, _ := outcome(admin.Call(meta+"get", id)).(map[string]any)
				expect(t, meta+"get", details["uri"], uri(i))
				expect(t, meta+"get in another realm", outcome(stranger.Call(meta+"get", id)), "wamp.error.no_such_"+kind)
				if i%2 == 0 {
					expect(t, meta+remove, outcome(admin.Call(meta+remove, id, member.ID)), nil)
				}
			}
			time.Sleep(time.Second)
			for i := range names {
				expect(t, meta+"lookup of "+uri(i)+" finds none", outcome(admin.Call(meta+"lookup", uri(i))) == nil, i%2 == 0)
			}
		}
	})
}
