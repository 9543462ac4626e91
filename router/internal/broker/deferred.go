package broker

import (
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// defersConversion reports whether the subscriber's session converts a large event on its own goroutine
// (session/deferred.go). That happens only if the current goroutine must not be delayed, because it may be reading the link
// from another router, or holds the lock that orders history events.
func (d *delivery) defersConversion(to *session.Session) bool {
	e := d.event
	return (e.Via.MayBeLinkReader() || d.positionAfter != nil) && to.DefersConversion(e.Via, e.Details, e.Payload)
}

// writeDeferred queues the event with the subscriber's session, which converts and sends it later. If that fails, a
// resumable subscription is notified that it has missed an event. Called with s.mu held.
func (d *delivery) writeDeferred(s *subscription) {
	b := d.broker
	e := d.event
	to := s.client.session
	topic := strings.Clone(e.Topic)
	format := to.Format()
	if len(e.Details.Raw) > backlog.MaxLinkEncodeBytes {
		format = e.Details.Format
	}
	details := extendDict(e.Details, format, nil, func(w *wamp.DictWriter) {
		AddCustomTo(w, d.custom)
		if d.positionAfter != nil {
			w.Str(wampext.PositionKey, s.resumeState.position.String())
		}
		if s.match != wamp.Exact {
			w.Str("topic", topic)
		}
	})
	var gap *wamp.Message
	if d.positionAfter != nil {
		gap = s.notice(wampext.GapNotice, false)
	}
	done := func(err error) *wamp.Message {
		if err != nil {
			b.recordUndelivered(reasonOf(err), topic, to, err)
			return gap
		}
		b.counts.delivered.Add(1)
		return nil
	}
	m := wamp.Message{Type: wamp.Event, ID: s.id, Publication: e.Publication, Dict: details}
	deferred := session.Deferred{Message: m, Shared: d.sharedPayloadFor(to), Done: done}
	if err := to.Defer(e.Via, deferred); err != nil {
		done(err)
	}
}

// conversion is a serialization and a message size limit. Subscribers with the same conversion can share one converted
// payload.
type conversion struct {
	format wamp.Format
	limit  int
}

// sharedPayloadFor returns a copy of the event's payload that the given session shares with all sessions of the same
// serialization and size limit. It is converted once, by the first session that needs it.
func (d *delivery) sharedPayloadFor(to *session.Session) *session.SharedPayload {
	key := conversion{to.Format(), to.SendLimit()}
	if d.shared == nil {
		d.shared = map[conversion]*session.SharedPayload{}
	}
	if d.shared[key] == nil {
		payload := d.event.Payload.Clone()
		convert := sync.OnceValues(func() (wamp.Payload, error) { return to.Convert(payload) })
		d.shared[key] = &session.SharedPayload{Size: payload.Size(), Convert: convert}
	}
	return d.shared[key]
}
