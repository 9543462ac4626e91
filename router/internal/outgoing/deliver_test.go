package outgoing

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestEventThatIsTooLargeAsJSONIsRejected(t *testing.T) {
	withHooks(t, http.StatusOK, func(t *testing.T, h *hooks) {
		h.Close()
		h.Webhooks = NewWebhooks(h.client, budget.New(1<<30, nil), h.peers, h.log)
		h.declare(1, "a")
		controls := strings.Repeat("\x01", maxConverted/5) // each control character takes six bytes in JSON
		h.Exporter("realm")(&events.Event{Topic: "a", Publication: 7, Payload: wamp.MustPayload(wamp.MessagePack, []any{controls}, nil)})
		h.publish("a", 1)
		h.want("rejected", 1)
		if ids := h.answer(http.StatusOK); !slices.Equal(ids, []string{"1"}) {
			t.Errorf("sent %v, want only the later event", ids)
		}
	})
}
