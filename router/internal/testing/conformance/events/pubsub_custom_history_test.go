package events_test

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The custom options make the answer of get_events larger than 1 MiB.
func TestLargeHistoryAnswerHasAllCustomOptions(t *testing.T) {
	t.Parallel()
	const (
		topic  = "com.orders.paid"
		events = 300
	)
	documents := routertest.OpenRealm + "  eventHistory: [{uri: com.orders., match: prefix}]\n"
	options := map[string]any{"_text": strings.Repeat("o", 4000)}
	routertest.Run(t, routertest.Config{Replicas: 1, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		publisher := c.Join(0)
		for range events {
			publishWithOptions(t, publisher, topic, []any{1}, options)
		}
		for _, f := range wamp.Formats {
			reader := enterOver(t, c.Dial(0, f))
			id := must.Value(reader.Subscribe(topic, func(*wamptest.Message) {}))
			answer := must.Value(reader.Call("wamp.subscription.get_events", uint64(id)))
			if len(answer.Args) != events {
				t.Fatalf("%v: the answer has %d events, want %d", f, len(answer.Args), events)
			}
			for _, entry := range answer.Args {
				expectCustomOptions(t, "an event in "+f.String(), entry.(map[string]any)["details"].(map[string]any), options)
			}
		}
	})
}
