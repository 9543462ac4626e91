package dealer

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The caller's session converts a large answer on its own goroutine (session/deferred.go). If it refuses the answer, it
// sends an ERROR in its place, and drops the call's later answers.

// mustDefer reports whether an answer is deferred instead of passed to send.
func (c *call) mustDefer(via *backlog.Via, m *wamp.Message) bool {
	return c.client.session.MustDefer(via, m) && !c.lacksPassthru(m.Dict)
}

// deferAnswer defers the final answer. The call counts as open until that is sent, so that a stopping router waits for it.
func (c *call) deferAnswer(m *wamp.Message, a *cluster.Answer) {
	uri := strings.Clone(m.URI)
	how := outcomeOf(a, c.killed.Load())
	served := a.Served
	done := func(err error) *wamp.Message {
		c.countFinal(nil, how, uri, served, err)
		c.client.callEnded()
		return c.replacement(err)
	}
	c.client.callsOpen.Add(1)
	if err := c.client.session.Defer(a.Via, contract.Deferred{Message: *m, Done: done}); err != nil {
		done(err)
	}
}

// deferProgress defers a progressive result. Called with extras.mu held.
func (c *call) deferProgress(via *backlog.Via, m *wamp.Message) error {
	return c.client.session.Defer(via, contract.Deferred{Message: *m, Done: func(err error) *wamp.Message {
		if isRefusal(err) {
			c.extras.mu.Lock()
			defer c.extras.mu.Unlock()
			c.abort(refusalURI(err), func() {})
		}
		return c.replacement(err)
	}})
}

// replacement returns the ERROR that refuseAnswer would send, or nil.
func (c *call) replacement(err error) *wamp.Message {
	text := c.refusalText(err)
	if text == "" {
		return nil
	}
	payload := wamp.MustPayload(c.client.session.Format(), []any{strings.ToValidUTF8(text, "?")}, nil)
	return &wamp.Message{Type: wamp.Error, Of: wamp.Call, Request: c.request, URI: refusalURI(err), Payload: payload}
}
