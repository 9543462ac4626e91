package dealer

import (
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// messages is a pool of outgoing messages, which any goroutine may use. Without it each message would be allocated on the
// heap, since it is passed to the connection through an interface.
var messages = sync.Pool{New: func() any { return new(wamp.Message) }}

func send(s *session.Session, via *backlog.Via, m wamp.Message) error {
	out := messages.Get().(*wamp.Message)
	*out = m
	err := s.SendVia(via, out)
	*out = wamp.Message{}
	messages.Put(out)
	return err
}

// formatToExtend returns the serialization to use for a copy of details to which entries are added before it is sent to s.
// That is the session's serialization, unless details is large. Large details keep their serialization, and are converted
// when they are sent.
func formatToExtend(s *session.Session, details wamp.Dict) wamp.Format {
	if len(details.Raw) > backlog.MaxLinkEncodeBytes {
		return details.Format
	}
	return s.Format()
}

// textPayload returns a payload with one human-readable argument.
func textPayload(text string) wamp.Payload {
	return wamp.MustPayload(wamp.MessagePack, []any{strings.ToValidUTF8(text, "?")}, nil)
}

func failure(uri, text string) *calls.Answer {
	return &calls.Answer{Error: uri, Payload: textPayload(text)}
}

// notExecuted returns an error answer that is marked as not executed, for a local caller's call that has reached no callee.
func notExecuted(uri, text string) *calls.Answer {
	return &calls.Answer{Error: uri, Payload: wampext.RefusalPayload(uri, text)}
}

// callChunk holds a later CALL message of a progressive call while the message is queued.
type callChunk struct {
	payload wamp.Payload
	flags   calls.CallFlags
}

func (c callChunk) size() int { return copyOverhead + c.payload.Size() }

// endedByPolicyKey is the keyword argument that marks the error of a call that was ended because its duringHandover is End.
// The caller's router, which may not be the callee's, does not count such a call as failed.
const endedByPolicyKey = "ended_by_handover"

var endedByPolicy = wamp.MustDict(wamp.MessagePack, map[string]any{endedByPolicyKey: true}).Raw

func isEndedByPolicy(a *calls.Answer) bool {
	_, marked := wamp.Dict{Format: a.Payload.Format, Raw: a.Payload.Kwargs}.Get(endedByPolicyKey)
	return marked
}
