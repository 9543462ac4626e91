package realms

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// OnOversizedMessage fails the call whose answer from this callee exceeds the size limit, before the session is closed.
// Otherwise the call would count as lost and be retried, although the next callee would give the same answer.
func (h *handler) OnOversizedMessage(message *transport.OversizeError) {
	format := h.session.Format()
	request, readable := message.Invocation(format)
	if !readable { // the message's request id is unreadable; if only one invocation is open, use its id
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
