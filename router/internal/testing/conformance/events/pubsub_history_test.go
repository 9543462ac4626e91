package events_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const historyDocument = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: guest}
  roles:
    - name: guest
      permissions:
        - {uri: "", match: prefix, allow: [call, publish, subscribe]}
  eventHistory:
    - {uri: com.example., match: prefix, limit: 5}
    - {uri: com..news, match: wildcard, limit: 10}
    - {uri: com.a.news, limit: 10}
`

// history returns the events that wamp.subscription.get_events reports for a subscription.
func history(t *testing.T, c *wamptest.Client, subscription wamp.ID, kwargs map[string]any) []map[string]any {
	t.Helper()
	m, err := c.CallWith("wamp.subscription.get_events", []any{uint64(subscription)}, kwargs)
	if err != nil {
		t.Fatalf("get_events %v: unexpected error: %v", kwargs, err)
	}
	var events []map[string]any
	for _, e := range m.Args {
		events = append(events, e.(map[string]any))
	}
	return events
}

func firstArguments(events []map[string]any) (all []int) {
	for _, e := range events {
		all = append(all, int(e["args"].([]any)[0].(int64)))
	}
	return all
}

// Every replica stores the same events in the same order, including events that had no subscriber.
func TestEventHistory(t *testing.T) {
	t.Parallel()
	for _, replicas := range []int{1, 3} {
		dev := suite.Start(t, replicas, suite.Documents(t, historyDocument))
		for i := range 8 {
			publisher := suite.Join(t, dev, i)
			for _, topic := range []string{"com.example.a", "org.example.a"} {
				if _, err := publisher.Publish(topic, nil, i); err != nil {
					t.Fatal(err)
				}
			}
		}
		if _, err := suite.Join(t, dev, 0).Publish("com.example.b", map[string]any{"exclude_authrole": []any{"guest"}}, 99); err != nil {
			t.Fatal(err)
		}
		if _, err := suite.Join(t, dev, 0).Publish("com.example.a", map[string]any{"eligible": []any{1}}, 98); err != nil {
			t.Fatal(err)
		}
		for i := range dev.Routers {
			c := suite.Join(t, dev, i)
			id, err := c.SubscribeWith("com.example.a", nil, func(*wamptest.Message) {})
			if err != nil {
				t.Fatal(err)
			}
			suite.Eventually(t, "the last four events remembered", func() bool {
				return slices.Equal(firstArguments(history(t, c, id, nil)), []int{4, 5, 6, 7})
			})
			all := history(t, c, id, nil)
			second, third := all[1], all[2]
			for name, x := range map[string]struct {
				kwargs map[string]any
				want   []int
			}{
				"limit":              {map[string]any{"limit": 2}, []int{4, 5}},
				"reverse":            {map[string]any{"limit": 2, "reverse": true}, []int{7, 6}},
				"from_publication":   {map[string]any{"from_publication": third["publication"]}, []int{6, 7}},
				"after_publication":  {map[string]any{"after_publication": third["publication"]}, []int{7}},
				"before_publication": {map[string]any{"before_publication": third["publication"]}, []int{4, 5}},
				"until_publication":  {map[string]any{"until_publication": third["publication"]}, []int{4, 5, 6}},
				"page back":          {map[string]any{"before_publication": third["publication"], "reverse": true, "limit": 1}, []int{5}},
				"unknown":            {map[string]any{"after_publication": 12345}, nil},
				"from_time":          {map[string]any{"from_time": third["timestamp"]}, []int{6, 7}},
				"after_time":         {map[string]any{"after_time": third["timestamp"]}, []int{7}},
				"before_time":        {map[string]any{"before_time": third["timestamp"]}, []int{4, 5}},
				"until_time":         {map[string]any{"until_time": third["timestamp"], "from_time": second["timestamp"]}, []int{5, 6}},
				"another topic":      {map[string]any{"topic": "com.example.b"}, nil},
			} {
				if got := firstArguments(history(t, c, id, x.kwargs)); !slices.Equal(got, x.want) {
					t.Errorf("%s: history = %v, want %v", name, got, x.want)
				}
			}
			if second["subscription"] != int64(id) || len(second["details"].(map[string]any)) != 0 {
				t.Errorf("the event is %v, want subscription %d and empty details", second, id)
			}
		}
	}
}

// A client can read the history of a pattern without subscribing to it. Each event names its topic.
func TestHistoryOfAPattern(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, historyDocument))
	c := suite.Join(t, dev, 0)
	for i, topic := range []string{"com.a.news", "com.b.news"} {
		if _, err := c.Publish(topic, nil, i); err != nil {
			t.Fatal(err)
		}
	}
	m, err := c.CallWith("wamp.subscription.lookup", []any{"com..news", suite.ByWildcard}, nil)
	if err != nil || m.Args[0] == nil {
		t.Fatalf("wamp.subscription.lookup returned %v, %v, want an ID", m, err)
	}
	var topics []string
	for _, e := range history(t, c, wamp.ID(m.Args[0].(int64)), nil) {
		topics = append(topics, fmt.Sprint(e["details"].(map[string]any)["topic"]))
	}
	if !slices.Equal(topics, []string{"com.a.news", "com.b.news"}) {
		t.Errorf("the history has the topics %v, want [com.a.news com.b.news]", topics)
	}
}

func TestHistoryArguments(t *testing.T) {
	t.Parallel()
	c := suite.Join(t, suite.Start(t, 1), 0)
	id, err := c.Subscribe(suite.Topic, nil)
	if err != nil {
		t.Fatal(err)
	}
	for want, calls := range map[string][]map[string]any{
		wamp.ErrInvalidArgument: {
			{"limit": 0}, {"limit": "x"}, {"reverse": 1}, {"from_time": "yesterday"}, {"until_time": 5},
			{"topic": 1}, {"from_publication": 0}, {"before_publication": "x"},
		},
		"": {{}, {"limit": nil}},
	} {
		for _, kwargs := range calls {
			if _, err := c.CallWith("wamp.subscription.get_events", []any{uint64(id)}, kwargs); wamptest.URI(err) != want {
				t.Errorf("get_events with %v: got error %v, want %q", kwargs, err, want)
			}
		}
	}
	if _, err := c.CallWith("wamp.subscription.get_events", []any{5}, nil); wamptest.URI(err) != wamp.ErrNoSuchSubscription {
		t.Errorf("get_events of an unknown subscription: got error %v, want %v", err, wamp.ErrNoSuchSubscription)
	}
	if _, err := c.CallWith("wamp.subscription.get_events", nil, nil); wamptest.URI(err) != wamp.ErrInvalidArgument {
		t.Errorf("get_events without arguments: got error %v, want %v", err, wamp.ErrInvalidArgument)
	}
}
