package dealer

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The caller's session converts a large answer to its serialization on its own goroutine (session/deferred.go). If the
// client cannot accept the answer, the session sends an ERROR instead, and drops the call's later answers.

// mustDefer reports whether the answer m must be queued for the session to convert and send later.
func (c *call) mustDefer(via *backlog.Via, m *wamp.Message) bool {
	return c.client.session.MustDefer(via, m) && !c.lacksPassthru(m.Dict)
}

// deferAnswer queues the final answer for the session to convert and send. The call counts as open until the answer is sent,
// so that a stopping router waits for it.
func (c *call) deferAnswer(m *wamp.Message, a *calls.Answer) {
	uri := strings.Clone(m.URI)
	outcome := outcomeOf(a, c.killed.Load())
	served := a.Served
	done := func(err error) *wamp.Message {
		c.countFinal(nil, outcome, uri, served, err)
		c.client.callEnded()
		return c.replacementError(err)
	}
	c.client.callsOpen.Add(1)
	if err := c.client.session.Defer(a.Via, session.Deferred{Message: *m, Done: done}); err != nil {
		done(err)
	}
}

// deferProgress queues a progressive result for the session to convert and send. Called with extras.mu held.
func (c *call) deferProgress(via *backlog.Via, m *wamp.Message) error {
	return c.client.session.Defer(via, session.Deferred{Message: *m, Done: func(err error) *wamp.Message {
		if isRefusal(err) {
			c.extras.mu.Lock()
			defer c.extras.mu.Unlock()
			c.abort(refusalURI(err), func() {})
		}
		return c.replacementError(err)
	}})
}

// replacementError returns the ERROR to send if err means that the client cannot accept an answer. Otherwise it returns nil.
func (c *call) replacementError(err error) *wamp.Message {
	text := c.refusalText(err)
	if text == "" {
		return nil
	}
	payload := wamp.MustPayload(c.client.session.Format(), []any{strings.ToValidUTF8(text, "?")}, nil)
	return &wamp.Message{Type: wamp.Error, Of: wamp.Call, Request: c.request, URI: refusalURI(err), Payload: payload}
}
