package broker

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A client that reads the history from a position cannot get past an answer that is too large for it: it would ask
// for the same answer again and again. So each page is cut to a size that the client accepts.

const (
	// maxAnswerBytes is the maximum size of a get_events answer with more than one event. It is conservative because a
	// WebSocket client cannot announce its maximum message size, which is 1 MiB in Autobahn|Python.
	maxAnswerBytes = 512 << 10
	// answerOverhead is an upper bound on the bytes of a get_events answer apart from its events and its position.
	answerOverhead = 128
	// entryOverhead is an upper bound on the bytes of one event in a get_events answer, apart from its topic, details,
	// custom options and payload. It also holds for an EVENT.
	entryOverhead = 192
)

// fitToAnswer truncates the history page p so that it fits into one message to the session. An event that the session cannot
// receive even alone is skipped and reported as a gap. It converts payloads, so the caller must hold no lock.
func (b *Broker) fitToAnswer(to *session.Session, p historyPage) historyPage {
	room := to.SendLimit() - answerOverhead - len(p.end.String())
	fitted := historyPage{gap: p.gap, more: true, start: p.start, end: p.start}
	used := 0
	for _, e := range p.events {
		size, err := entrySize(to, e, room)
		switch {
		case err != nil:
			b.recordUndelivered(reasonOf(err), e.Topic, to, err)
			fitted.gap = true
		case used > 0 && used+size > min(room, maxAnswerBytes):
			return fitted
		default:
			fitted.events = append(fitted.events, e)
			used += size
		}
		fitted.end = fitted.end.With(e.Origin, sequenceOf(e))
	}
	fitted.end = p.end
	fitted.more = p.more
	return fitted
}

// entrySize returns the encoded size of e in a get_events answer for the given session. It returns an error if e needs more
// than room bytes, or cannot be converted to the session's serialization.
func entrySize(to *session.Session, e *events.Event, room int) (int, error) {
	content, err := contentSize(to, e)
	if err != nil {
		return 0, err
	}
	size := entryOverhead + len(e.Topic) + content
	if size > room {
		return 0, transport.ErrTooLarge
	}
	return size, nil
}

// contentSize returns the size of the details, custom options and payload of e in the session's serialization.
func contentSize(to *session.Session, e *events.Event) (int, error) {
	payload, err := to.Convert(e.Payload)
	if err != nil {
		return 0, err
	}
	details, err := to.Convert(wamp.Payload{Format: e.Details.Format, Kwargs: e.Details.Raw})
	if err != nil {
		return 0, err
	}
	custom, _ := CustomOf(e.Options).In(to.Format()) // all serializations can represent strings
	return details.Size() + len(custom.Raw) + payload.Size(), nil
}
