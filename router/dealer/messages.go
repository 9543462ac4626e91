package dealer

import (
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/refusals"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// messages recycles outgoing messages of senders other than the goroutine that reads the
// connection. Without it each would be allocated, since a connection is behind an interface.
var messages = sync.Pool{New: func() any { return new(wamp.Message) }}

func send(s *session.Session, via *backlog.Via, m wamp.Message) error {
	out := messages.Get().(*wamp.Message)
	*out = m
	err := s.SendVia(via, out)
	*out = wamp.Message{}
	messages.Put(out)
	return err
}

// formatToExtend returns the serialization in which entries are added to details for a session. Large details keep their
// own, and are converted when they are sent.
func formatToExtend(s *session.Session, details wamp.Dict) wamp.Format {
	if len(details.Raw) > backlog.LinkWork {
		return details.Format
	}
	return s.Format()
}

// textPayload returns a payload with one human-readable argument.
func textPayload(text string) wamp.Payload {
	return wamp.MustPayload(wamp.MessagePack, []any{strings.ToValidUTF8(text, "?")}, nil)
}

func failure(uri, text string) *cluster.Answer {
	return &cluster.Answer{Error: uri, Payload: textPayload(text)}
}

// notExecuted returns the answer for a call of a session at this router that no callee has got.
func notExecuted(uri, text string) *cluster.Answer {
	return &cluster.Answer{Error: uri, Payload: refusals.Payload(uri, text)}
}

// piece is a further piece of a progressive call.
type piece struct {
	payload wamp.Payload
	flags   cluster.CallFlags
}

func (p piece) size() int { return copyHead + p.payload.Size() }

// endedByPolicyKey is the keyword argument of the error for a call whose duringHandover is End. The caller's router, which
// may be another one, counts no failure for it.
const endedByPolicyKey = "ended_by_handover"

var endedByPolicy = wamp.MustDict(wamp.MessagePack, map[string]any{endedByPolicyKey: true}).Raw

func isEndedByPolicy(a *cluster.Answer) bool {
	_, marked := wamp.Dict{Format: a.Payload.Format, Raw: a.Payload.Kwargs}.Get(endedByPolicyKey)
	return marked
}
