package events_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var ppt = map[string]any{"ppt_scheme": "x_mine", "ppt_serializer": "cbor", "ppt_cipher": "none", "ppt_keyid": "7"}

// joinWithoutFeature returns a client on replica i that does not announce feature.
func joinWithoutFeature(t *testing.T, dev *router.Dev, i int, feature string) *wamptest.Client {
	t.Helper()
	hello := wamptest.HelloWith("realm1", wamp.MessagePack, map[string]any{"roles": wamptest.Roles(feature)})
	c, err := wamptest.Enter(t, suite.Dial(t, dev.Routers[i%len(dev.Routers)], wamp.MessagePack), hello, nil)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// A passthru payload goes to every subscriber, including those that did not announce the feature. The event's details describe
// the payload.
func TestPublishInPayloadPassthruMode(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		publisher, able := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		inboxes := []<-chan *wamptest.Message{
			able.Listen(suite.Topic, nil), joinWithoutFeature(t, dev, 1, "subscriber.payload_passthru_mode").Listen(suite.Topic, nil),
		}
		if _, err := publisher.Publish(suite.Topic, ppt, []byte{1, 2, 3}); err != nil {
			t.Fatal(err)
		}
		for _, inbox := range inboxes {
			m := receive(t, inbox)
			d := wamptest.Details(m)
			for key, want := range ppt {
				if d[key] != want {
					t.Errorf("EVENT.Details.%s is %v, want %v", key, d[key], want)
				}
			}
			if string(m.Args[0].([]byte)) != "\x01\x02\x03" {
				t.Errorf("payload = %v, want the bytes 1, 2, 3", m.Args)
			}
		}
	})
}

func TestPassthruUnannouncedIsAViolation(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	publisher := joinWithoutFeature(t, dev, 0, "publisher.payload_passthru_mode")
	if _, err := publisher.Publish(suite.Topic, ppt, []byte{1}); err == nil {
		t.Error("a passthru publication succeeded although the feature was not announced")
	}
	if end := publisher.End(); end == nil || end.Type != wamp.Abort || end.URI != wamp.ErrProtocolViolation {
		t.Errorf("the session ended with %+v, want ABORT with protocol_violation", end)
	}
}
