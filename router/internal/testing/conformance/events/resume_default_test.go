package events_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

const priceHistory = routertest.OpenRealm + "  http: {}\n  eventHistory: [{uri: com.price}]\n"

// display subscribes to com.price as the client packages do: in each session it sends the last position that it has received.
type display struct {
	*wamptest.Client
	t        *testing.T
	options  map[string]any
	messages <-chan *wamptest.Message
}

func newDisplay(t *testing.T, options map[string]any) *display {
	options["_position"] = ""
	return &display{t: t, options: options}
}

func (d *display) subscribeIn(session *wamptest.Client) {
	d.Client = session
	d.messages = session.Listen("com.price", d.options)
}

// want checks the arguments of the events since the last check. A gap notice counts as "gap".
func (d *display) want(want ...string) {
	d.t.Helper()
	time.Sleep(time.Second)
	var got []string
	for len(d.messages) > 0 {
		m := <-d.messages
		details := wamptest.Details(m)
		if position, ok := details["_position"]; ok {
			d.options["_position"] = position
		}
		switch details["_notice"] {
		case nil:
			got = append(got, fmt.Sprint(m.Args...))
		case "gap":
			got = append(got, "gap")
		}
	}
	if !slices.Equal(got, want) {
		d.t.Errorf("the subscriber got %q, want %q", got, want)
	}
}

func withPriceHistory(t *testing.T, test func(t *testing.T, c *routertest.Cluster)) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: priceHistory}, test)
}

func TestResumingSubscriberGetsOnlyThePositionOfItsOwnEvent(t *testing.T) {
	withPriceHistory(t, func(t *testing.T, c *routertest.Cluster) {
		d := newDisplay(t, map[string]any{})
		d.subscribeIn(c.Join(0))
		if d.Welcome["x_resumes"] != true {
			t.Errorf("WELCOME has the details %v, want x_resumes", d.Welcome)
		}
		must.Value(d.Publish("com.price", map[string]any{"exclude_me": false}, "wanted"))
		must.Value(d.Publish("com.price", nil, "own"))
		d.want("wanted")
		d.subscribeIn(c.Join(1))
		d.want()
	})
}

func TestReplayOmitsTheOwnEventsOfAClient(t *testing.T) {
	withPriceHistory(t, func(t *testing.T, c *routertest.Cluster) {
		d := newDisplay(t, map[string]any{"_subscriber": "one client"})
		other := newDisplay(t, map[string]any{"_subscriber": "another client"})
		d.subscribeIn(c.Join(0))
		d.want()
		other.options["_position"] = d.options["_position"]

		must.Value(d.Publish("com.price", nil, "old session"))
		must.Value(d.Publish("com.price", map[string]any{"exclude_me": false}, "wanted"))
		d.Kill()
		time.Sleep(time.Second)
		next := c.Join(1)
		must.Value(next.Publish("com.price", nil, "new session"))
		d.subscribeIn(next)
		d.want("wanted")
		other.subscribeIn(c.Join(1))
		other.want("old session", "wanted", "new session")
	})
}

func TestEventsWithExcludeAreResumedInOrder(t *testing.T) {
	withPriceHistory(t, func(t *testing.T, c *routertest.Cluster) {
		shop := c.Join(0)
		clerk := newDisplay(t, map[string]any{})
		clerk.subscribeIn(c.Join(1))
		notClerk := []any{uint64(clerk.ID)}
		must.Value(shop.Publish("com.price", map[string]any{"retain": true}, 1))
		d := newDisplay(t, map[string]any{"get_retained": true})
		d.subscribeIn(c.Join(0))
		d.want("1")
		d.Kill()
		stream := &resumer{t: t, c: c, path: "com.price"}
		stream.want(0)

		must.Value(shop.Publish("com.price", map[string]any{"retain": true}, "2"))
		must.Value(shop.Publish("com.price", map[string]any{"exclude": notClerk}, "3"))
		must.Value(shop.Publish("com.price", map[string]any{"retain": true, "exclude": notClerk}, "4"))
		clerk.want("1", "2")
		clerk.subscribeIn(c.Join(0))
		clerk.want()

		c.Restart(1) // The new router has only a copy of the history.
		d.subscribeIn(c.Join(1))
		d.want("2", "3", "4")
		d.subscribeIn(c.Join(0))
		d.want()
		stream.want(1, "2", "3", "4")
	})
}

func TestSubscriptionGetsPositionsWhenItsTopicGetsAHistory(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		shop := c.Join(1)
		d := newDisplay(t, map[string]any{})
		d.subscribeIn(c.Join(0))
		plain := c.Join(0).Listen("com.price", nil)
		must.Value(shop.Publish("com.price", nil, 1))
		d.want("1")
		if position := d.options["_position"]; position != "" {
			t.Errorf("a topic without a history has the position %q, want none", position)
		}

		c.Declare(priceHistory)
		d.want()
		must.Value(shop.Publish("com.price", nil, 2))
		d.want("2")
		d.Kill()
		must.Value(shop.Publish("com.price", nil, 3))
		d.subscribeIn(c.Join(1))
		d.want("3")
		if len(plain) != 3 {
			t.Errorf("a subscriber without _position got %d messages, want the 3 events", len(plain))
		}
	})
}

func TestResumingARemovedHistoryCausesAGapNotice(t *testing.T) {
	withPriceHistory(t, func(t *testing.T, c *routertest.Cluster) {
		d := newDisplay(t, map[string]any{})
		d.subscribeIn(c.Join(0))
		d.want()
		d.Kill()
		c.Declare(routertest.OpenRealm)
		time.Sleep(time.Second)
		d.subscribeIn(c.Join(1))
		must.Value(c.Join(0).Publish("com.price", nil, 1))
		d.want("gap", "1")
	})
}
