package httpapi

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// aliveEvery is how often a stream without events carries a comment, so that proxies keep it.
	aliveEvery = 15 * time.Second
	// minRetry is the shortest time until browsers connect again. Up to the same time is added, so that the
	// clients of a router that stops do not all come at once.
	minRetry = 500 * time.Millisecond
	// clockMargin is subtracted from the time of the last event, since the clocks of replicas differ.
	clockMargin = time.Second
)

// subscription is what a request for events asks for.
type subscription struct {
	topic    string
	match    wamp.Match
	retained bool
	// last is the last event that the client got, and at its time. They are zero for a new client.
	last wamp.ID
	at   time.Time
}

// eventsQuery parses the query of a request for events. Besides credentials it may have match and get_retained.
func eventsQuery(raw string) (url.Values, error) {
	query, err := url.ParseQuery(raw)
	if err != nil {
		return nil, fmt.Errorf("the query is malformed: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(query)) {
		switch {
		case name == webhookParameter || slices.Contains(signatureParameters, name):
		case name != "match" && name != "get_retained":
			return nil, fmt.Errorf("the query parameter %.40q is unknown: use match or get_retained", name)
		case len(query[name]) > 1:
			return nil, fmt.Errorf("the query parameter %s is repeated: write it once", name)
		}
	}
	return query, nil
}

func (q *request) subscription() (s subscription, err error) {
	query, err := eventsQuery(q.r.URL.RawQuery)
	if err != nil {
		return s, err
	}
	s.topic = q.uri
	if s.match, err = wamp.ParseMatch(query.Get("match")); err != nil {
		return s, err
	}
	switch text := query.Get("get_retained"); text {
	case "", "false":
	case "true":
		s.retained = true
	default:
		return s, fmt.Errorf("the query parameter get_retained is %.20q: write true or false", text)
	}
	if id := q.r.Header.Get("Last-Event-ID"); id != "" {
		s.last, s.at, err = parseEventID(id)
		s.retained = false
	}
	return s, err
}

// events sends the events of a topic or pattern until the client leaves, as server-sent events (HTML
// Standard, section 9.2). With Last-Event-ID the stream begins with the stored events after that one.
func (q *request) events(*input) {
	s, err := q.subscription()
	if err != nil {
		q.refuse(http.StatusBadRequest, wamp.ErrInvalidArgument, err.Error())
		return
	}
	if expires := q.session.Identity.Expires; !expires.IsZero() {
		defer time.AfterFunc(time.Until(expires), func() { q.end(errRevoked) }).Stop()
	}
	defer func() {
		q.subscriber.EndSubscriptions()
		q.server.cfg.Close(q.session.ID)
		q.stream.close()
		q.r.LimitAnswer(q.w) // for the end of the body
	}()
	options := wamp.MustDict(wamp.JSON, map[string]any{"match": s.match.String(), "get_retained": s.retained})
	m := &wamp.Message{Type: wamp.Subscribe, Request: 1, URI: s.topic, Dict: options}
	q.subscriber.Subscribe(m)
	switch a := q.wait(); {
	case a == nil:
		return
	case a.error != "":
		q.fail(a)
		return
	}
	h := q.w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("X-Accel-Buffering", "no") // nginx would wait for more
	q.w.WriteHeader(http.StatusOK)
	retry := minRetry + rand.N(minRetry)
	if !q.write(fmt.Appendf(nil, "retry: %d\n\n", retry.Milliseconds())) {
		return
	}
	if known, ok := q.sendMissed(&s); ok {
		q.sendEvents(known)
	}
}

// sendMissed sends the stored events after the last one that the client got, and returns their ids, since the
// stream can have them too.
func (q *request) sendMissed(s *subscription) (known map[wamp.ID]bool, ok bool) {
	known = map[wamp.ID]bool{}
	if s.last == 0 {
		return known, true
	}
	known[s.last] = true
	history := func(f broker.Filter) []*cluster.Event {
		events, _ := q.subscriber.History(s.match, s.topic, f)
		return events
	}
	last, at := s.last, s.at
	for events := eventsAfter(history, last, at); len(events) > 0; events = eventsAfter(history, last, at) {
		for i, e := range events {
			events[i] = nil
			last, at = e.Publication, time.UnixMicro(int64(e.Stamp))
			details, err := e.Details.In(wamp.JSON)
			payload, failed := e.Payload.In(wamp.JSON)
			if err == nil && failed == nil && !known[last] {
				text := appendEvent(nil, last, at, e.Topic, details, payload)
				if !q.unread.take(cap(text)) || !q.write(text) {
					return nil, false
				}
				q.unread.give(cap(text))
			}
			known[last] = true
		}
	}
	return known, true
}

// eventsAfter returns the next stored events after one from this time. When that one is no longer stored,
// some before it can be among them.
func eventsAfter(history func(broker.Filter) []*cluster.Event, last wamp.ID, at time.Time) []*cluster.Event {
	events := history(broker.Filter{AfterPublication: last})
	if len(events) == 0 && len(history(broker.Filter{FromPublication: last, UntilPublication: last})) == 0 {
		return history(broker.Filter{AfterTime: at.Add(-clockMargin)})
	}
	return events
}

// sendEvents sends events, except for known ones, until the client leaves, may no longer have them, or is to
// connect elsewhere.
func (q *request) sendEvents(known map[wamp.ID]bool) {
	alive := time.NewTicker(aliveEvery)
	defer alive.Stop()
	for q.output.flush(q.ctx) {
		select {
		case <-q.ctx.Done():
			return
		case <-q.server.leave:
			return
		case <-alive.C:
			known = nil // the stream is beyond the history by now
			if !q.write([]byte(":\n\n")) {
				return
			}
		case <-q.stream.ready:
			events, ok := q.stream.take()
			if !ok {
				return
			}
			for i, e := range events {
				if !known[e.publication] && !q.write(e.text) {
					return
				}
				events[i].text = nil
				q.unread.give(cap(e.text))
			}
		}
	}
}

// write writes a part of a stream, without flushing it.
func (q *request) write(text []byte) bool {
	q.r.LimitAnswer(q.w)
	return q.output.write(q.ctx, text)
}

// parseEventID reads the id of an event: that of the publication, and its time in microseconds since 1970 for
// when it is no longer stored.
func parseEventID(text string) (id wamp.ID, at time.Time, err error) {
	publication, stamp, _ := strings.Cut(text, "-")
	n, errID := strconv.ParseUint(publication, 10, 64)
	micros, errTime := strconv.ParseInt(stamp, 10, 64)
	if errID != nil || errTime != nil || n == 0 {
		return 0, at, errors.New("the Last-Event-ID is not that of an event of this router: leave it out")
	}
	return wamp.ID(n), time.UnixMicro(micros), nil
}

// appendEvent writes an event in the format of server-sent events.
func appendEvent(b []byte, publication wamp.ID, at time.Time, topic string, details wamp.Dict, payload wamp.Payload) []byte {
	b = fmt.Appendf(b, "id: %d-%d\ndata: ", publication, at.UnixMicro())
	w := wamp.StartDict(wamp.JSON, nil)
	w.Str("topic", topic)
	w.Value("args", wamp.Value{Format: wamp.JSON, Raw: orElse(payload.Args, "[]")})
	w.Value("kwargs", wamp.Value{Format: wamp.JSON, Raw: orElse(payload.Kwargs, "{}")})
	others, some := wamp.StartDict(wamp.JSON, nil), false
	for key, value := range details.All() {
		if key != "topic" {
			others.Value(key, value)
			some = true
		}
	}
	if some {
		w.Value("details", wamp.Value{Format: wamp.JSON, Raw: others.Dict().Raw})
	}
	start := len(b)
	b = append(b, w.Dict().Raw...)
	for i := start; i < len(b); i++ {
		if b[i] == '\n' || b[i] == '\r' { // white space between values: strings have none
			b[i] = ' '
		}
	}
	return append(b, "\n\n"...)
}
