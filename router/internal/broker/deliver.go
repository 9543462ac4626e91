package broker

import (
	"errors"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// delivery holds the state for delivering one event to the local subscribers. The event is encoded once for each
// subscription id and serialization. Each subscriber then costs one copy of those bytes, and no allocation.
type delivery struct {
	event     *events.Event
	custom    wamp.Dict // the event's custom options
	audience  *audience
	except    *Client // the publisher, when it is excluded from its own event
	publisher *Client // nil if the publisher is connected to another router
	broker    *Broker
	// inHistory is true if the event is stored in the event history. Resumable subscriptions then receive it in a separate
	// delivery, with their position in the history.
	inHistory     bool
	positionAfter *wampext.Position
	retain        bool // the event becomes its topic's retained event

	encoded [wamp.CBOR + 1]encodedEvent
	m       wamp.Message // the EVENT to send, filled in for each subscriber's serialization

	// large is true if the event is too large to convert on this goroutine; see deferred.go.
	large  bool
	shared map[conversion]*session.SharedPayload

	// role and decision cache the last permission check of mayReceive, which is the same for all sessions of a role.
	role     *auth.Role
	decision access.Decision

	delivered uint64
	// work estimates the cost of the delivery so far, to detect when it would block an event loop for too long.
	work         int
	backpressure backpressure
	// clone is a copy of event that is shared by the subscriptions still waiting for SUBSCRIBED.
	clone *events.Event
}

// encodedEvent caches an event's payload, details and EVENT message in one serialization.
type encodedEvent struct {
	conversionTried bool
	limit           int // the size limit that aborted the conversion, or 0
	err             error
	payload         wamp.Payload
	details         wamp.Dict // includes the custom options
	// detailsWithTopic holds the EVENT.Details for subscribers to patterns, which include the key "topic".
	detailsWithTopic wamp.Dict
	buffer           []byte // reusable storage for detailsWithTopic
	frame            []byte // the EVENT for the current subscription; empty when it is not encoded yet
	// frameCheck caches whether Autobahn|Python can read frame. It is reset whenever frame is encoded.
	frameCheck session.ReadabilityCheck
	// detailsWithPosition caches the EVENT details that tell a subscriber where in the history to resume, namely at
	// position. Most resumable subscriptions of a topic are at the same position, and share them.
	detailsWithPosition wamp.Dict
	position            wampext.Position
}

// maxBuffer is the capacity of the largest buffer that a pooled delivery keeps for reuse.
const maxBuffer = 64 << 10

var deliveries = sync.Pool{New: func() any { return new(delivery) }}

// largeDeliveries limits the number of concurrent deliveries of large events, because each holds up to three copies of its
// event.
var largeDeliveries budget.Semaphore

// deliver sends an event to every local subscriber that may receive it, and returns whether they kept up. A subscriber does
// not get an event that its serialization cannot encode or that exceeds its maximum message size.
func (b *Broker) deliver(e *events.Event, o *options, except *Client) backpressure {
	var buf [8]*topic
	topics := b.find(e.Topic, buf[:0])
	if len(topics) == 0 {
		return backpressure{}
	}
	if size := e.Payload.Size(); size >= budget.LargeMessageSize {
		defer largeDeliveries.Take(size)()
	}
	d := deliveries.Get().(*delivery)
	d.event = e
	if e.Options.Raw != nil {
		d.custom = CustomOf(e.Options)
	}
	d.audience = o.audience
	d.except = except
	d.publisher = o.localPublisher
	d.broker = b
	d.inHistory, d.positionAfter = o.inHistory, o.positionAfter
	d.retain = o.retain
	d.large = e.Via.TooMuchWork(e.Payload.Size() + len(e.Details.Raw))
	d.m.Type = wamp.Event
	d.m.Publication = e.Publication
	for _, t := range topics {
		d.sendToTopic(t)
	}
	if d.delivered > 0 {
		b.counts.delivered.Add(d.delivered)
	}
	pressure := d.backpressure
	d.release()
	return pressure
}

// release resets d and returns it to the pool. Only its buffers are kept.
func (d *delivery) release() {
	d.event, d.audience, d.except, d.publisher, d.broker = nil, nil, nil, nil, nil
	d.custom = wamp.Dict{}
	d.m.Payload = wamp.Payload{}
	d.m.Dict = wamp.Dict{}
	d.role = nil
	d.delivered = 0
	d.clone = nil
	d.shared = nil
	d.work = 0
	d.backpressure = backpressure{}
	for f := range d.encoded {
		if s := &d.encoded[f]; s.conversionTried {
			*s = encodedEvent{frame: reuse(s.frame), buffer: reuse(s.buffer)}
		}
	}
	deliveries.Put(d)
}

func reuse(buffer []byte) []byte {
	if cap(buffer) > maxBuffer {
		return nil
	}
	return buffer[:0]
}

// manySubscribers is the number of subscribers above which a delivery would block an event loop for too long. Each
// subscriber is counted once more for each KiB of payload, because the event may have to be compressed for each subscriber.
const manySubscribers = 256

// sendToTopic sends the event to the subscribers of one topic or pattern.
func (d *delivery) sendToTopic(t *topic) {
	for f := range d.encoded {
		d.encoded[f].frame = d.encoded[f].frame[:0]
		d.encoded[f].detailsWithPosition = wamp.Dict{}
	}
	subscribers := t.list()
	d.work += len(subscribers) * (1 + (d.event.Payload.Size()+len(d.custom.Raw))>>10)
	if d.work > manySubscribers {
		d.event.Via.BeforeLongWork()
	}
	if d.positionAfter != nil {
		d.sendToResumables(subscribers)
		return
	}
	for _, s := range subscribers {
		if s.client == d.except || !d.audience.admits(s.client.session) || t.match != wamp.Exact && !d.mayReceive(s) {
			continue
		}
		d.write(s, t.match != wamp.Exact, len(subscribers) > 1 && s.id == t.id)
	}
}

// hugeEvent is the payload size from which an EVENT is encoded directly into each connection's buffer. A shared encoding would
// save little work, and be one more copy for each serialization that no memory budget counts.
const hugeEvent = 4 << 20

// write sends the event to the subscriber s. pattern is true if s subscribed to a pattern. If several is true, other
// subscribers may share the subscription id, so the encoded EVENT is cached for them.
func (d *delivery) write(s *subscription, pattern, several bool) {
	to := s.client.session
	if several && d.event.Payload.Size() >= hugeEvent && to.OnlyCopies() {
		several = false
	}
	deferred := d.large && d.defersConversion(to)
	var encoded *encodedEvent
	var err error
	if !deferred {
		encoded = d.encodedFor(to)
		err = encoded.err
	}
	d.m.ID = s.id
	s.mu.Lock()
	if !s.subscribedSent {
		d.sendSubscribedIfQueueFull(s)
	}
	if d.retain {
		s.noteNewerRetained(d.event.Topic)
	}
	switch {
	case s.ended || !pattern && !s.permitted():
		s.mu.Unlock()
		return
	case d.inHistory && s.resumeState.getsFromHistory(d.event):
		s.mu.Unlock()
		d.recordBackpressure(s)
		return
	case !s.subscribedSent:
		d.queueUntilSubscribed(s)
		s.mu.Unlock()
		return
	case deferred:
		d.writeDeferred(s)
		s.mu.Unlock()
		d.recordBackpressure(s)
		return
	case err != nil:
	case several:
		if len(encoded.frame) == 0 {
			d.fillMessage(encoded, pattern)
			encoded.setFrame(to.Format(), &d.m)
		}
		err = to.SendSharedEvent(d.event.Via, encoded.frame, &encoded.frameCheck)
	default:
		d.fillMessage(encoded, pattern)
		err = to.SendVia(d.event.Via, &d.m)
	}
	s.mu.Unlock()
	if err != nil {
		d.broker.recordUndelivered(reasonOf(err), d.event.Topic, to, err)
		return
	}
	d.delivered++
	d.recordBackpressure(s)
}

// setFrame encodes the EVENT m for the subscribers that share its subscription id. The frame must be empty.
func (e *encodedEvent) setFrame(f wamp.Format, m *wamp.Message) {
	e.frame = wamp.Append(e.frame, f, m)
	e.frameCheck = session.ReadabilityCheck{}
}

// recordBackpressure records in d.backpressure whether the send buffer of s is full, in which case the publisher may have to wait.
func (d *delivery) recordBackpressure(s *subscription) {
	if s.client.session.Congested() {
		d.backpressure.slow = s
	} else {
		d.backpressure.keptUp = true
		s.throttle.Reset()
		s.burstAllowance.Renew()
	}
}

// encodedFor returns the event in the serialization of the given session. The result is cached. The conversion is repeated
// only if it was aborted at another subscriber's smaller size limit.
func (d *delivery) encodedFor(to *session.Session) *encodedEvent {
	f := to.Format()
	s := &d.encoded[f]
	if s.conversionTried && (s.limit == 0 || to.SendLimit() <= s.limit) {
		return s
	}
	s.conversionTried = true
	s.limit = 0
	// The usual case: there is nothing to convert, so no size limit applies here.
	if e := d.event; e.Payload.Format == f && e.Details.Raw == nil && d.custom.Raw == nil {
		s.payload = e.Payload
		s.details = wamp.Dict{Format: f}
		s.err = nil
		return s
	}
	limit := to.SendLimit()
	s.payload, s.err = d.event.Payload.InWithin(f, limit)
	if s.err == nil {
		s.details, s.err = d.event.Details.InWithin(f, limit)
	}
	if s.err == nil && d.custom.Raw != nil {
		s.details = extendDict(s.details, f, nil, func(w *wamp.DictWriter) { AddCustomTo(w, d.custom) })
	}
	if errors.Is(s.err, wamp.ErrTooLarge) {
		s.limit = limit
		s.err = transport.ErrTooLarge
	}
	return s
}

func (d *delivery) fillMessage(s *encodedEvent, pattern bool) {
	d.m.Payload, d.m.Dict = s.payload, s.details
	if !pattern {
		return
	}
	if s.detailsWithTopic.Raw == nil {
		s.detailsWithTopic = extendDict(s.details, s.payload.Format, s.buffer, func(w *wamp.DictWriter) { w.Str("topic", d.event.Topic) })
		s.buffer = s.detailsWithTopic.Raw
	}
	d.m.Dict = s.detailsWithTopic
}

// extendDict returns a copy of details in format f, plus the entries that add writes. It reuses buffer, which may be nil.
func extendDict(details wamp.Dict, f wamp.Format, buffer []byte, add func(*wamp.DictWriter)) wamp.Dict {
	w := wamp.StartDict(f, buffer[:0])
	for key, value := range details.All() {
		w.Value(key, value)
	}
	add(&w)
	return w.Dict()
}
