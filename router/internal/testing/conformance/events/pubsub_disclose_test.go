package events_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestPublisherIdentification(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		got, pattern := c.Listen(suite.Topic, nil), c.Listen("com.", suite.ByPrefix)
		if _, err := publisher.Publish(suite.Topic, map[string]any{"disclose_me": true}); err != nil {
			t.Fatal(err)
		}
		for _, inbox := range []<-chan *wamptest.Message{got, pattern} {
			d := wamptest.Details(receive(t, inbox))
			if d["publisher"] != int64(publisher.ID) || d["publisher_authid"] != publisher.Welcome["authid"] || d["publisher_authrole"] != publisher.Welcome["authrole"] {
				t.Errorf("EVENT details = %v, want the publisher's ID, authid and role", d)
			}
		}
		if _, err := publisher.Publish(suite.Topic, nil); err != nil {
			t.Fatal(err)
		}
		if d := wamptest.Details(receive(t, got)); len(d) != 0 {
			t.Errorf("EVENT.Details %v of a publisher that does not want to be known", d)
		}
	})
}

// A publisher needs a permission for disclose_me. Events carry the trust level of its role without any option.
func TestDisclosureIsForThoseWhoMay(t *testing.T) {
	t.Parallel()
	dev := &router.Dev{Routers: []*router.Router{suite.Serve(t, narrowDocument).Router}}
	c, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	got, open := c.Listen(suite.Topic, nil), c.Listen("com.example.open.a", nil)
	me := map[string]any{"disclose_me": true}
	if _, err := publisher.Publish(suite.Topic, me); wamptest.URI(err) != wamp.ErrOptionDisallowedDiscloseMe {
		t.Errorf("disclose_me without the permission: got error %v, want %v", err, wamp.ErrOptionDisallowedDiscloseMe)
	}
	if _, err := publisher.Publish("com.example.open.a", me); err != nil {
		t.Fatal(err)
	}
	if d := wamptest.Details(receive(t, open)); d["publisher"] != int64(publisher.ID) || d["trustlevel"] != int64(3) {
		t.Errorf("EVENT details = %v, want the publisher's ID and trustlevel 3", d)
	}
	wamptest.Nothing(t, got, publisher, c)
}

func TestPublicationTrustLevels(t *testing.T) {
	t.Parallel()
	dev := &router.Dev{Routers: []*router.Router{suite.Serve(t, narrowDocument).Router}}
	c, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	got := c.Listen(suite.Topic, nil)
	if _, err := publisher.Publish(suite.Topic, nil); err != nil {
		t.Fatal(err)
	}
	if d := wamptest.Details(receive(t, got)); len(d) != 1 || d["trustlevel"] != int64(3) {
		t.Errorf("EVENT details = %v, want only trustlevel 3", d)
	}
}
