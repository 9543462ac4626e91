package httpapi

import (
	"bytes"
	"context"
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

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/internal/base/opencalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// keepAliveInterval is how often a stream of server-sent events carries a comment line, so that proxies do not close an
	// idle stream.
	keepAliveInterval = 15 * time.Second
	keepAliveComment  = ":\n\n"
	// minReconnectDelay is the shortest reconnection delay that browsers are told to use. Random jitter of up to the same length is
	// added, so that the clients of a stopping router do not all reconnect at once.
	minReconnectDelay = 500 * time.Millisecond
)

// subscription holds the parameters of a request for an event stream.
type subscription struct {
	topic    string
	match    wamp.Match
	retained bool
	position string // where to resume in the topic's event history; empty without Last-Event-ID
}

// eventsQuery parses the query of a request for an event stream. Besides credentials, only match and get_retained are
// allowed.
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
		s.position, err = q.positionOf(id, &s)
	}
	return s, err
}

// events sends the events of a topic or pattern as server-sent events (HTML Standard, section 9.2), until the client
// disconnects. With Last-Event-ID, the stream begins with the stored events that follow the event with that ID.
func (q *request) events(*input) {
	s, err := q.subscription()
	if err != nil {
		q.refuse(http.StatusBadRequest, wamp.ErrInvalidArgument, err.Error())
		return
	}
	defer func() {
		q.subscriber.EndSubscriptions()
		q.server.cfg.Close(q.session.ID)
		q.stream.close()
		q.r.LimitAnswer(q.w) // sets a deadline for writing the end of the response
	}()
	options := wamp.MustDict(wamp.JSON, map[string]any{"match": s.match.String(), "get_retained": s.retained, cursor.Key: s.position})
	m := &wamp.Message{Type: wamp.Subscribe, Request: 1, URI: s.topic, Dict: options}
	q.subscriber.Subscribe(m)
	switch a := q.wait(); {
	case a == nil:
		return
	case a.error != "":
		q.closeInMinority()
		if !q.authorizerIsDown() || !q.postponeStream(http.StatusServiceUnavailable) {
			q.fail(a)
		}
		return
	}
	q.beginStream()
	if q.write(appendRetry(nil, minReconnectDelay)) {
		q.sendEvents(&s)
	}
}

// authorizerIsDown reports whether the request's authorizer was unreachable, timed out or raised an unexpected exception. It
// returns false for other errors, since an authorizer may raise them to deny a request.
func (q *request) authorizerIsDown() bool {
	last := q.session.LastAnswer()
	if last == nil {
		return false
	}
	if raised, ok := errors.AsType[*auth.ProcedureError](last.Err); ok {
		return raised.URI == wamp.ErrRuntime
	}
	return errors.Is(last.Err, auth.ErrUnreachable) || errors.Is(last.Err, context.DeadlineExceeded) || errors.Is(last.Err, opencalls.ErrNotAnswering)
}

func (q *request) beginStream() {
	h := q.w.Header()
	h.Set("Content-Type", "text/event-stream")
	// Without these headers, nginx and compressing proxies would buffer the events.
	h.Set("X-Accel-Buffering", "no")
	h.Set("Cache-Control", "no-store, no-transform")
	q.w.WriteHeader(http.StatusOK)
}

func appendRetry(b []byte, least time.Duration) []byte {
	return fmt.Appendf(b, "retry: %d\n\n", (least + rand.N(least)).Milliseconds())
}

// postponeStream replaces a 429 or 503 response to a browser's EventSource with a stream that sets a retry delay and ends.
// It reports whether it did so. EventSource never reconnects after a status other than 200.
func (q *request) postponeStream(status int) bool {
	temporary := status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable
	if !temporary || q.r.Method != http.MethodGet || q.r.Header.Get("Accept") != "text/event-stream" {
		return false
	}
	seconds, _ := strconv.Atoi(q.w.Header().Get("Retry-After"))
	q.r.LimitAnswer(q.w)
	q.beginStream()
	comment := fmt.Appendf(nil, ": %d %s\n", status, http.StatusText(status))
	q.output.write(context.Background(), appendRetry(comment, time.Duration(max(seconds, 1))*time.Second))
	return true
}

// sendEvents sends events until the client disconnects or loses its permission, or the router drains.
func (q *request) sendEvents(s *subscription) {
	alive := time.NewTicker(keepAliveInterval)
	defer alive.Stop()
	for q.output.flush(q.ctx) {
		select {
		case <-q.ctx.Done():
			return
		case <-q.server.endStreams:
			q.subscriber.SendPosition(s.match, s.topic)
			q.sendQueuedEvents()
			return
		case <-alive.C:
			q.subscriber.SendPosition(s.match, s.topic)
			if !q.write([]byte(keepAliveComment)) {
				return
			}
		case <-q.stream.ready:
			if !q.sendQueuedEvents() {
				return
			}
		}
	}
}

func (q *request) sendQueuedEvents() bool {
	events, ok := q.stream.take()
	for i, text := range events {
		if !q.write(text) {
			return false
		}
		events[i] = nil
		q.responseMemory.refund(cap(text))
	}
	return ok
}

// write writes whole events of a stream, without flushing them.
func (q *request) write(text []byte) bool {
	return q.output.writeASCII(q.ctx, text)
}

// positionOf returns the position in the event history for a Last-Event-ID. Such an ID consists of the publication ID, a
// time in microseconds since 1970 and, for a topic with a history, the position. A missing position is estimated.
func (q *request) positionOf(id string, s *subscription) (string, error) {
	publication, rest, _ := strings.Cut(id, "-")
	stamp, at, _ := strings.Cut(rest, "-")
	n, errID := strconv.ParseUint(publication, 10, 64)
	micros, errTime := strconv.ParseInt(stamp, 10, 64)
	if errID != nil || errTime != nil || n == 0 {
		return "", errors.New("the Last-Event-ID is not that of an event of this router: leave it out")
	}
	if at == "" {
		at = q.realm.Broker.EstimatePosition(s.match, s.topic, wamp.ID(n), time.UnixMicro(micros))
	}
	return at, nil
}

// appendData writes an event in the format of server-sent events, without its id.
func appendData(b []byte, topic string, details wamp.Dict, payload wamp.Payload) []byte {
	b = append(b, "data: "...)
	w := wamp.StartDict(wamp.JSON, nil)
	w.Str("topic", topic)
	w.Value("args", wamp.Value{Format: wamp.JSON, Raw: orElse(payload.Args, "[]")})
	w.Value("kwargs", wamp.Value{Format: wamp.JSON, Raw: orElse(payload.Kwargs, "{}")})
	others, some := wamp.StartDict(wamp.JSON, nil), false
	for key, value := range details.All() {
		if key != "topic" && key != cursor.Key {
			others.Value(key, value)
			some = true
		}
	}
	if some {
		w.Value("details", wamp.Value{Format: wamp.JSON, Raw: others.Dict().Raw})
	}
	start := len(b)
	b = append(b, w.Dict().Raw...)
	blankLineBreaks(b[start:])
	return append(b, endOfEvent...)
}

// blankLineBreaks replaces the line breaks in a JSON text with spaces, so that the text cannot end its server-sent event or
// begin another. The value is unchanged, because JSON strings contain no raw line breaks.
func blankLineBreaks(text []byte) {
	if bytes.IndexByte(text, '\n') < 0 && bytes.IndexByte(text, '\r') < 0 {
		return // the usual case; IndexByte is much faster than the loop below
	}
	for i, c := range text {
		if c == '\n' || c == '\r' {
			text[i] = ' '
		}
	}
}
