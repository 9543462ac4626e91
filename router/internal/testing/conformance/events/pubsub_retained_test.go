package events_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	retain      = map[string]any{"retain": true}
	getRetained = map[string]any{"get_retained": true}
)

// Every replica has the same last retained event of a topic, wherever it was published. A new subscriber receives it before all
// later events.
func TestEventRetention(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		var inboxes []<-chan *wamptest.Message
		for i := range 3 {
			inboxes = append(inboxes, suite.Join(t, dev, i).Listen(suite.Topic, nil))
		}
		var last wamp.ID
		for i := range 4 {
			var err error
			if last, err = suite.Join(t, dev, i).Publish(suite.Topic, retain, i); err != nil {
				t.Fatal(err)
			}
			for _, inbox := range inboxes {
				receive(t, inbox)
			}
		}
		publisher := suite.Join(t, dev, 0)
		if _, err := publisher.Publish(suite.Topic, nil, "not retained"); err != nil {
			t.Fatal(err)
		}
		for i := range 3 {
			receive(t, inboxes[i]) // Skip the event that was published without retain.
			c := suite.Join(t, dev, i)
			got, without := c.Listen(suite.Topic, getRetained), suite.Join(t, dev, i).Listen(suite.Topic, nil)
			if _, err := publisher.Publish(suite.Topic, nil, "new"); err != nil {
				t.Fatal(err)
			}
			m := receive(t, got)
			if d := wamptest.Details(m); m.Publication != last || m.Args[0] != int64(3) || d["retained"] != true || len(d) != 1 {
				t.Errorf("replica %d: got the event %v with %v, want [3] with only the detail retained", i, m.Args, d)
			}
			if m := receive(t, got); m.Args[0] != "new" || len(wamptest.Details(m)) != 0 {
				t.Errorf("the event after the retained one is %v with %v, want [new] without details", m.Args, wamptest.Details(m))
			}
			if m := receive(t, without); m.Args[0] != "new" {
				t.Errorf("a subscriber without get_retained got %v, want %q", m.Args, "new")
			}
		}
	})
}

func TestRetainedEventsOfAPattern(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
		for _, topic := range []string{"com.a.x", "com.b.x", "com.b.y", "org.a.x"} {
			if _, err := publisher.Publish(topic, retain, topic); err != nil {
				t.Fatal(err)
			}
		}
		for pattern, want := range map[string][]string{"com..x": {"com.a.x", "com.b.x"}, "com.b..": nil, "..y": {"com.b.y"}} {
			got := c.Listen(pattern, map[string]any{"match": "wildcard", "get_retained": true})
			for _, topic := range want {
				m := receive(t, got)
				if d := wamptest.Details(m); m.Args[0] != topic || d["topic"] != topic || d["retained"] != true {
					t.Errorf("pattern %s: got the event %v with %v, want the retained event of %s", pattern, m.Args, d, topic)
				}
			}
			wamptest.Nothing(t, got, publisher, c)
		}
	})
}

// A retained event goes only to subscribers that were eligible when it was published.
func TestRetainedEventsKeepTheirAudience(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		chosen, publisher := suite.Join(t, dev, 1), suite.Join(t, dev, 0)
		options := map[string]any{"retain": true, "eligible": []any{uint64(chosen.ID), uint64(publisher.ID)}}
		if _, err := publisher.Publish(suite.Topic, options, "for one"); err != nil {
			t.Fatal(err)
		}
		suite.Eventually(t, "the eligible subscriber gets the retained event", func() bool {
			got := chosen.Listen(suite.Topic, getRetained)
			if _, err := publisher.Publish(suite.Topic, nil, "for all"); err != nil {
				t.Fatal(err)
			}
			return receive(t, got).Args[0] == "for one"
		})
		if _, err := publisher.Publish(suite.Topic, map[string]any{"retain": true, "exclude": []any{uint64(chosen.ID)}}, "for others"); err != nil {
			t.Fatal(err)
		}
		suite.Eventually(t, "each subscriber gets the last retained event that it is eligible for", func() bool {
			got, others := chosen.Listen(suite.Topic, getRetained), suite.Join(t, dev, 2).Listen(suite.Topic, getRetained)
			if _, err := publisher.Publish(suite.Topic, nil, "for all"); err != nil {
				t.Fatal(err)
			}
			return receive(t, got).Args[0] == "for one" && receive(t, others).Args[0] == "for others"
		})
		for _, c := range []*wamptest.Client{publisher} {
			got := c.Listen(suite.Topic, getRetained)
			if _, err := suite.Join(t, dev, 0).Publish(suite.Topic, nil, "for all"); err != nil {
				t.Fatal(err)
			}
			if m := receive(t, got); m.Args[0] != "for all" {
				t.Errorf("the event %v reached session %d, want %q", m.Args, c.ID, "for all")
			}
		}
	})
}
