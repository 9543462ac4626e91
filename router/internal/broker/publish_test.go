package broker

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestTopicIsValidWhateverWasPublishedBefore(t *testing.T) {
	valid := map[string]bool{"com.example.a": true, "com.example": true, "com.example.": false, "com.example.#": false, "wamp.a": false, "": false}
	for first := range valid {
		for second := range valid {
			publisher := join(t, newBroker(&realm{}), wamp.JSON)
			for _, topic := range []string{first, second, second} {
				publisher.publish(topic, map[string]any{"acknowledge": true})
				sent := publisher.conn.Sent()
				if len(sent) != 1 || (sent[0].Type == wamp.Published) != valid[topic] {
					t.Errorf("%q after %q: the answers are %v, want one answer, which is PUBLISHED only for a valid topic", topic, first, sent)
				}
			}
		}
	}
}
