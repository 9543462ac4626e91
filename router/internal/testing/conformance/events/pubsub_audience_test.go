package events_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The exclude and eligible options select the same subscribers on every replica.
func TestSubscriberBlackAndWhitelisting(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		publisher := suite.Join(t, dev, 0)
		var clients []*wamptest.Client
		var inboxes []<-chan *wamptest.Message
		for i := range 3 {
			c := suite.Join(t, dev, i)
			clients, inboxes = append(clients, c), append(inboxes, c.Listen(suite.Topic, nil))
		}
		id := func(i int) uint64 { return uint64(clients[i].ID) }
		name := func(i int) any { return clients[i].Welcome["authid"] }
		role := clients[0].Welcome["authrole"]
		for _, c := range []struct {
			options map[string]any
			want    [3]bool
		}{
			{map[string]any{}, [3]bool{true, true, true}},
			{map[string]any{"exclude": []any{id(0), id(1)}}, [3]bool{false, false, true}},
			{map[string]any{"eligible": []any{id(1), uint64(77)}}, [3]bool{false, true, false}},
			{map[string]any{"eligible": []any{}}, [3]bool{}},
			{map[string]any{"eligible": []any{id(1), id(2)}, "exclude": []any{id(1)}}, [3]bool{false, false, true}},
			{map[string]any{"exclude_authid": []any{name(2)}}, [3]bool{true, true, false}},
			{map[string]any{"eligible_authid": []any{name(0), name(2)}}, [3]bool{true, false, true}},
			{map[string]any{"exclude_authrole": []any{role}}, [3]bool{}},
			{map[string]any{"eligible_authrole": []any{role}, "exclude_authid": []any{name(0)}}, [3]bool{false, true, true}},
			{map[string]any{"eligible_authrole": []any{"another"}}, [3]bool{}},
		} {
			publication, err := publisher.Publish(suite.Topic, c.options)
			if err != nil {
				t.Fatalf("publishing with %v: %v", c.options, err)
			}
			end, err := publisher.Publish(suite.Topic, nil, "the end")
			if err != nil {
				t.Fatal(err)
			}
			for i, inbox := range inboxes {
				m := receive(t, inbox)
				if got := m.Publication == publication; got != c.want[i] {
					t.Errorf("options %v: delivery to client %d = %v, want %v", c.options, i, got, c.want[i])
				}
				if m.Publication != end && receive(t, inbox).Publication != end {
					t.Errorf("options %v: client %d got an extra event", c.options, i)
				}
			}
		}
	})
}

// A publisher can select subscribers on any replica by the attributes in their HELLO, with the options of the nexus router.
func TestAudienceByAttribute(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		publisher := suite.Join(t, dev, 0)
		var inboxes []<-chan *wamptest.Message
		var ids []uint64
		for i, about := range []map[string]any{{"group": "a", "floor": "1"}, {"group": "b", "floor": "1"}, {}} {
			r := dev.Routers[i%len(dev.Routers)]
			c, err := wamptest.Enter(t, suite.Dial(t, r, wamp.CBOR), wamptest.HelloWith("realm1", wamp.CBOR, about), nil)
			if err != nil {
				t.Fatal(err)
			}
			inboxes, ids = append(inboxes, c.Listen(suite.Topic, nil)), append(ids, uint64(c.ID))
		}
		for _, c := range []struct {
			options map[string]any
			want    [3]bool
		}{
			{map[string]any{"eligible_group": []any{"a", "c"}}, [3]bool{true, false, false}},
			{map[string]any{"exclude_group": []any{"a"}}, [3]bool{false, true, true}},
			{map[string]any{"eligible_floor": []any{"1"}, "exclude_group": []any{"b"}}, [3]bool{true, false, false}},
			{map[string]any{"eligible_floor": []any{"1"}, "eligible": []any{ids[1], ids[2]}}, [3]bool{false, true, false}},
			{map[string]any{"eligible_authmethod": []any{"anonymous"}}, [3]bool{true, true, true}},
			{map[string]any{"eligible_group": nil, "exclude_floor": []any{}}, [3]bool{true, true, true}},
			{map[string]any{"eligible_group": []any{}}, [3]bool{}},
		} {
			publication, err := publisher.Publish(suite.Topic, c.options)
			if err != nil {
				t.Fatalf("publishing with %v: %v", c.options, err)
			}
			if _, err := publisher.Publish(suite.Topic, nil, "the end"); err != nil {
				t.Fatal(err)
			}
			for i, inbox := range inboxes {
				m := receive(t, inbox)
				if got := m.Publication == publication; got != c.want[i] {
					t.Errorf("options %v: delivery to client %d = %v, want %v", c.options, i, got, c.want[i])
				} else if got {
					receive(t, inbox)
				}
			}
		}
	})
}

func TestPublishOptionsOfTheWrongType(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	c, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	got := c.Listen(suite.Topic, nil)
	for _, options := range []map[string]any{
		{"exclude": 7}, {"exclude": []any{"x"}}, {"eligible": []any{-1}}, {"eligible_authid": "x"},
		{"exclude_authrole": []any{1}}, {"exclude_me": "no"}, {"disclose_me": 1}, {"retain": "x"}, {"acknowledge": "yes"},
		{"ppt_serializer": "cbor"}, {"ppt_scheme": 1}, {"eligible_group": "a"}, {"exclude_group": []any{1}}, {"x_share_custom": 1},
		{"_text": strings.Repeat("x", 4092)},
	} {
		if _, err := publisher.Publish(suite.Topic, options); wamptest.URI(err) != wamp.ErrInvalidArgument {
			t.Errorf("publishing with %v: got error %v, want %v", options, err, wamp.ErrInvalidArgument)
		}
	}
	if _, err := publisher.Publish(suite.Topic, nil, "good"); err != nil || receive(t, got).Args[0] != "good" {
		t.Errorf("the first event is not that of the valid publication; Publish error: %v", err)
	}
}

func TestUnacknowledgedEventIsRefusedOnlyIfItsAudienceIsInDoubt(t *testing.T) {
	t.Parallel()
	const realm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: com.news, allow: [publish, subscribe]}]}]
`
	var log suite.Logbook
	routertest.Run(t, routertest.Config{Documents: realm, Logger: slog.New(slog.NewTextHandler(&log, nil))}, func(t *testing.T, c *routertest.Cluster) {
		events := c.Join(0).Listen("com.news", nil)
		publisher := c.Join(0)
		for _, row := range []struct {
			option  string
			value   any
			arrives bool
			logged  string
		}{
			{"retain", "yes", true, "option retain must be"},
			{"exclude_me", 0, true, "option exclude_me must be"},
			{"disclose_me", 1, true, "option disclose_me must be"},
			{"disclose_me", true, true, "may not disclose"},
			{"_text", strings.Repeat("x", 4092), true, "larger than 4 KiB"},
			{"eligible_authid", "ann", false, "option eligible_authid must be"},
			{"eligible_group", "a", false, "option eligible_group must be"},
			{"exclude_group", 7, false, "option exclude_group must be"},
		} {
			options := wamp.MustDict(wamp.MessagePack, map[string]any{row.option: row.value})
			publisher.Start(&wamp.Message{Type: wamp.Publish, URI: "com.news", Dict: options, Payload: publisher.Payload(1)})
			time.Sleep(time.Second)
			if arrived := len(events) > 0; arrived != row.arrives {
				t.Fatalf("%s: the event has arrived: %t, want %t", row.option, arrived, row.arrives)
			}
			if row.arrives {
				expectCustomOptions(t, "the event with "+row.option, wamptest.Details(<-events), nil)
			}
			if !log.Has(row.logged) {
				t.Errorf("%s: the log lacks %q", row.option, row.logged)
			}
		}
	})
}
