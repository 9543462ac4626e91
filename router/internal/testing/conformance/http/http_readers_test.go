package http_test

import (
	"bufio"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// The readers of a topic share each formatted event, and get bursts in few writes. Each must still get whole events in order,
// and its own position in the history.
func TestReadersOfATopicGetTheSameEvents(t *testing.T) {
	t.Parallel()
	documents := realmWithHTTP + "  eventHistory: [{uri: news.stored}]\n"
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		topics := map[string][]string{
			"news.plain": {"news.plain"}, "news.stored": {"news.stored"}, "news.?match=prefix": {"news.plain", "news.stored"},
		}
		readers := map[*callResponse][]string{}
		for path, expected := range topics {
			for range 3 {
				request := must.Value(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.Address(0)+"/realm1/events/"+path, nil))
				response, err := c.HTTP().Do(request)
				must.Succeed(t, err)
				defer response.Body.Close()
				readers[&callResponse{Response: response, t: t, body: bufio.NewReader(response.Body)}] = expected
			}
		}
		texts := []string{"", "two\n\nlines", strings.Repeat("é", 3000), strings.Repeat("large", 20_000)}
		for i := range 40 {
			texts = append(texts, strings.Repeat("x", 150*i))
		}
		for at := range 2 {
			publisher := c.Join(at)
			for _, topic := range []string{"news.plain", "news.stored"} {
				for _, text := range texts {
					must.Succeed(t, publisher.Tell(topic, text))
				}
			}
			for r, expected := range readers {
				for _, topic := range expected {
					for _, text := range texts {
						r.wantPublished(topic, text)
					}
				}
			}
		}
	})
}

// wantPublished reads the next published event.
func (r *callResponse) wantPublished(topic, text string) {
	r.t.Helper()
	var id, data string
	for found := false; !found; {
		id, data, found = strings.Cut(r.next(), "\ndata: ")
	}
	var event struct {
		Topic string
		Args  []string
	}
	must.Succeed(r.t, json.Unmarshal([]byte(data), &event))
	if event.Topic != topic || len(event.Args) != 1 || event.Args[0] != text {
		r.t.Fatalf("the event is %.200s, want %.50q of %s", data, text, topic)
	}
	if hasPosition := strings.Count(id, "-") >= 2; topic == "news.stored" && !hasPosition {
		r.t.Fatalf("a stored event has %q, want an id with a position", id)
	}
}
