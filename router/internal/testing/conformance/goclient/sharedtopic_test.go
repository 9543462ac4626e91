package goclient_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestRetainedEventReachesOnlyHandlersThatAsk(t *testing.T) {
	t.Parallel()
	for _, yes := range []any{true, wamp.Value{Format: wamp.JSON, Raw: []byte("true")}} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			publisher := dial(t, virtual(c, 0))
			if err := publisher.Publish(t.Context(), "com.state", "old", client.PublishOptions{Retain: true, Acknowledge: true}); err != nil {
				t.Fatal(err)
			}
			subscriber := dial(t, virtual(c, 0))
			subscribe := func(options client.Options) <-chan string {
				events := make(chan string, 2)
				if _, err := subscriber.Subscribe(t.Context(), "com.state", func(e *client.Event) { events <- e.Args()[0].(string) }, options); err != nil {
					t.Fatal(err)
				}
				return events
			}
			plain := subscribe(nil)
			declining := subscribe(client.Options{"get_retained": false})
			asking := subscribe(client.Options{"get_retained": yes})
			publish(t, publisher, "com.state", "new")
			expectEvents(t, asking, "old", "new")
			expectEvents(t, plain, "new")
			expectEvents(t, declining, "new")
		})
	}
}

func TestTypedMatchBesideAFollowedTopic(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		for _, test := range []struct {
			followed, subscribed any
			refused              bool
		}{
			{"exact", client.MatchPrefix, false},
			{client.MatchWildcard, client.MatchPrefix, false},
			{"prefix", client.MatchPrefix, true},
			{client.MatchWildcard, "wildcard", true},
			{"exact", client.MatchExact, true},
			{"prefix", "prefix", true},
			{client.MatchPrefix, client.MatchPrefix, true},
		} {
			subscriber := dial(t, virtual(c, 0))
			if _, err := subscriber.Follow(t.Context(), "com.news", func(*client.Event) {}, nil, client.Options{"match": test.followed}); err != nil {
				t.Fatal(err)
			}
			_, err := subscriber.Subscribe(t.Context(), "com.news", func(*client.Event) {}, client.Options{"match": test.subscribed})
			if (err != nil) != test.refused {
				t.Errorf("%+v: Subscribe returned error %v, want refused = %t", test, err, test.refused)
			}
		}
	})
}
