package events_test

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A client receives one EVENT for each matching subscription. The events of a pattern subscription name their topic.
func TestPatternSubscriptions(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		exact := c.Listen("com.example.a.b", nil)
		prefix := c.Listen("com.example.", suite.ByPrefix)
		longer := c.Listen("com.example.a", suite.ByPrefix)
		wildcard := c.Listen("com..a.b", suite.ByWildcard)
		other := c.Listen("com..a.", suite.ByWildcard)
		for _, topic := range []string{"com.example.a.b", "com.examples.a.b", "com.example", "com.example.ab", "com.example.a.b.c"} {
			if _, err := publisher.Publish(topic, nil, topic); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := publisher.Publish("com.example.a.b", nil, "the end"); err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]struct {
			from   <-chan *wamptest.Message
			topics []string
		}{
			"exact":            {exact, []string{"com.example.a.b"}},
			"prefix":           {prefix, []string{"com.example.a.b", "com.example.ab", "com.example.a.b.c"}},
			"longer prefix":    {longer, []string{"com.example.a.b", "com.example.ab", "com.example.a.b.c"}},
			"wildcard":         {wildcard, []string{"com.example.a.b", "com.examples.a.b"}},
			"another wildcard": {other, []string{"com.example.a.b", "com.examples.a.b"}},
		} {
			var got []string
			for {
				m := receive(t, want.from)
				if m.Args[0] == "the end" {
					break
				}
				got = append(got, m.Args[0].(string))
				if topic, told := wamptest.Details(m)["topic"]; told == (name == "exact") || told && topic != m.Args[0] {
					t.Errorf("%s: got the details %v for an event on %v, want the topic only for a pattern subscription", name, wamptest.Details(m), m.Args[0])
				}
			}
			if !slices.Equal(got, want.topics) {
				t.Errorf("%s: received topics = %v, want %v", name, got, want.topics)
			}
		}
	})
}

func TestPatternsAreSubscriptionsOfTheirOwn(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c, other, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 1), suite.Join(t, dev, 2)
		got := make(chan *wamptest.Message, 9)
		handle := func(m *wamptest.Message) { got <- m }
		ids := map[wamp.ID]bool{}
		for _, options := range []map[string]any{nil, suite.ByPrefix, suite.ByWildcard} {
			id, err := c.SubscribeWith(suite.Topic, options, handle)
			if err != nil {
				t.Fatal(err)
			}
			again, err := c.SubscribeWith(suite.Topic, options, handle)
			elsewhere, err2 := other.SubscribeWith(suite.Topic, options, func(*wamptest.Message) {})
			if err != nil || err2 != nil || again != id || elsewhere != id {
				t.Errorf("subscribing with %v gave ID %d, then %d, and %d in another session (errors %v, %v), want the same ID", options, id, again, elsewhere, err, err2)
			}
			ids[id] = true
		}
		for id := range ids {
			if _, err := publisher.Publish(suite.Topic, nil); err != nil {
				t.Fatal(err)
			}
			publications := map[wamp.ID]bool{}
			for range ids {
				publications[receive(t, got).Publication] = true
			}
			if len(publications) != 1 {
				t.Errorf("one publication arrived with %d publication IDs, want 1", len(publications))
			}
			if err := c.Unsubscribe(id); err != nil {
				t.Fatal(err)
			}
			delete(ids, id)
		}
		wamptest.Nothing(t, got, publisher, c)
	})
}

func TestPatternArguments(t *testing.T) {
	t.Parallel()
	c := suite.Join(t, suite.Start(t, 1), 0)
	for pattern, want := range map[string]string{
		"com.a b":     wamp.ErrInvalidURI,
		"com..b":      wamp.ErrInvalidURI,
		"com.example": "",
	} {
		if _, err := c.SubscribeWith(pattern, suite.ByPrefix, nil); wamptest.URI(err) != want {
			t.Errorf("prefix %q: got error %v, want %q", pattern, err, want)
		}
	}
	for _, options := range []map[string]any{{"match": 1}, {"match": "regex"}, {"get_retained": "yes"}} {
		if _, err := c.SubscribeWith(suite.Topic, options, nil); wamptest.URI(err) != wamp.ErrInvalidArgument {
			t.Errorf("subscribing with %v: got error %v, want %v", options, err, wamp.ErrInvalidArgument)
		}
	}
}

const narrowDocument = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: guest}
  roles:
    - name: guest
      trustLevel: 3
      permissions:
        - {uri: "", match: prefix, allow: [call, publish, subscribe]}
        - {uri: com.example.secret., match: prefix, allow: [publish]}
        - {uri: com.example.open., match: prefix, allow: [publish, subscribe, disclose]}
`

// A pattern subscription does not deliver events of topics that a narrower permission forbids.
func TestPatternSubscribersGetOnlyWhatTheyMaySubscribeTo(t *testing.T) {
	t.Parallel()
	dev := &router.Dev{Routers: []*router.Router{suite.Serve(t, narrowDocument).Router}}
	c, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	if _, err := c.Subscribe("com.example.secret.a", nil); wamptest.URI(err) != wamp.ErrNotAuthorized {
		t.Errorf("subscribing to a denied topic: got error %v, want %v", err, wamp.ErrNotAuthorized)
	}
	prefix, wildcard := c.Listen("com.example.", suite.ByPrefix), c.Listen("com.example..", suite.ByWildcard)
	for _, topic := range []string{"com.example.secret.a", "com.example.open.a"} {
		if _, err := publisher.Publish(topic, nil, topic); err != nil {
			t.Fatal(err)
		}
	}
	for _, got := range []<-chan *wamptest.Message{prefix, wildcard} {
		if m := receive(t, got); m.Args[0] != "com.example.open.a" {
			t.Errorf("got the event %v, want %q", m.Args, "com.example.open.a")
		}
	}
}
