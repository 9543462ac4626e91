package realms

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/sizelimit"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Oversized fails the call whose answer is above the size limit, before the session ends. The next callee would
// give the same answer, so the call does not count as lost, and is not sent again.
func (h *handler) Oversized(message *sizelimit.Error) {
	format := h.session.Format()
	request, readable := message.Invocation(format)
	if !readable { // it is taken for the answer to the only open invocation
		open := h.dealer.UnfinishedOf(func(wamp.Match, string) bool { return true }, time.Now())
		ids := slices.Concat(open.Ending, open.Overlapping)
		if !open.Done() {
			ids = append(ids, open.Oldest, open.Newest)
		}
		if len(ids) > 0 && slices.Min(ids) == slices.Max(ids) {
			request = ids[0]
		}
	}
	if request == 0 {
		return
	}
	text := "the callee's answer was too large, and the router has ended its session: " + message.Error()
	h.Handle(&wamp.Message{
		Type: wamp.Error, Of: wamp.Invocation, Request: request,
		URI: wamp.ErrPayloadSizeExceeded, Payload: wamp.MustPayload(format, []any{text}, nil),
	})
}
