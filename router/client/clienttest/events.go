package clienttest

import (
	"maps"
	"strconv"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// event is a published event, as the fake router stores it in its history.
type event struct {
	topic   string
	details map[string]any
	payload wamp.Payload
}

func (r *router) subscribe(p *peer, m *wamp.Message) {
	b := r.bind(&r.subscriptions, p, m, wamp.Subscribed)
	position, follows := m.Dict.Str(wampext.PositionKey)
	if b == nil || !follows {
		return
	}
	b.wantsPositions = true
	notice := wampext.StartNotice
	read, err := strconv.Atoi(position)
	if err != nil || read < 0 || read > len(r.history) {
		read = len(r.history)
		if position != "" {
			notice = wampext.GapNotice
		}
	}
	r.deliver(b, event{topic: b.uri, details: map[string]any{wampext.NoticeKey: notice}}, read)
	for i := read; i < len(r.history); i++ {
		if b.matches(r.history[i].topic) {
			r.deliver(b, r.history[i], i+1)
		}
	}
}

func (r *router) publish(from *peer, m *wamp.Message) {
	acknowledge, _ := m.Dict.Bool("acknowledge")
	if err := (wamp.URILimits{}).Check(m.URI, wamp.Exact); err != nil {
		if acknowledge {
			from.refuse(m, wamp.ErrInvalidURI, err.Error())
		}
		return
	}
	e := event{topic: m.URI, details: r.details(from, m, "publisher"), payload: m.Payload}
	recorded := e
	recorded.details, _ = m.Dict.Decode()
	delete(recorded.details, wampext.ShareCustomOption)
	admitted := r.admitsService(recorded.details)
	// Only the service under test reads the event history, so store only the events that it may receive.
	if admitted {
		r.history = append(r.history, e)
	}
	excludeMe, given := m.Dict.Bool("exclude_me")
	for _, b := range r.subscriptions {
		switch {
		case !b.matches(e.topic):
		case b.peer == from && (excludeMe || !given):
		case b.peer.isTest:
			r.deliver(b, recorded, 0)
		case admitted:
			r.deliver(b, e, len(r.history))
		}
	}
	if acknowledge {
		from.send(wamp.Message{Type: wamp.Published, Request: m.Request, ID: r.newID()}, nil)
	}
}

// deliver sends an event or history notice to the subscription b. position is the history position at which to resume after
// e.
func (r *router) deliver(b *binding, e event, position int) {
	details := map[string]any{"topic": e.topic}
	maps.Copy(details, e.details)
	if b.wantsPositions {
		details[wampext.PositionKey] = strconv.Itoa(position)
	}
	b.peer.send(wamp.Message{Type: wamp.Event, ID: b.id, Publication: r.newID(), Payload: e.payload}, details)
}
