package events_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The test reads ever longer answers of get_events, from below 1 MiB to above it. That is the limit of Autobahn|Python.
func TestHistoryAnswerLacksCustomOptionsOnlyIfTheyMakeItCrossALimit(t *testing.T) {
	t.Parallel()
	const (
		limit  = 1 << 20
		topic  = "com.orders.paid"
		events = 1000
		// tolerance is how closely the router knows the size of an answer in advance.
		tolerance = 10 * events
	)
	documents := routertest.OpenRealm + "  eventHistory: [{uri: com.orders., match: prefix}]\n"
	options := map[string]any{"_request_id": "0123456789abcdef"}
	routertest.Run(t, routertest.Config{Replicas: 1, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		publisher := c.Join(0)
		for range events {
			publishWithOptions(t, publisher, topic, []any{strings.Repeat("x", 1000)}, options)
		}
		for _, f := range wamp.Formats {
			optionBytes := len(wamp.MustDict(f, options).Raw) - len(wamp.MustDict(f, map[string]any{}).Raw)
			for match, uri := range map[string]string{"exact": topic, "prefix": "com.orders."} {
				reader := enterOver(t, c.Dial(0, f))
				id := must.Value(reader.SubscribeWith(uri, map[string]any{"match": match}, func(*wamptest.Message) {}))
				for count := 860; count <= 980; count += 10 {
					answer := must.Value(reader.Call("wamp.subscription.get_events", uint64(id), count))
					size := wamp.MustPayload(f, answer.Args, answer.Kwargs).Size()
					details := answer.Args[0].(map[string]any)["details"].(map[string]any)
					what := fmt.Sprintf("%v, %s: the answer with %d events has %d bytes", f, match, count, size)
					switch hasOptions := details["_request_id"] != nil; {
					case hasOptions && size > limit && size-count*optionBytes <= limit:
						t.Errorf("%s, and would fit without its custom options", what)
					case !hasOptions && (size > limit+tolerance || size+count*optionBytes < limit-tolerance):
						t.Errorf("%s, and lacks custom options that would cross no limit", what)
					}
				}
			}
		}
	})
}
