package client

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// Entry is a value that [Service.Events] yields: an event, a gap in the events, or only a new position in the history.
type Entry struct {
	// Event is nil if the entry reports a gap or only a position, such as the starting position.
	Event *Event
	// Gap is true if events may be missing at this point.
	Gap bool
	// Position is the value to pass to [Service.Events] to resume after this entry. For a topic without a history it does
	// not change.
	Position string
}

// Events reads a topic of the realm's eventHistory from a position, until ctx ends. The empty position means from now on.
//
// To handle each event in only one instance, call Events in a job, with the job's context. Store each entry's position in
// the transaction that handles the entry, fenced by [Lease.Term], and start from the stored position. Read the stored
// position in a fenced transaction too, or the previous instance may still advance it. Then each event takes effect once, or
// an entry reports a gap. Also store the position of an invalid event: a job that returns an error gets the same event
// again.
//
// Events opens a separate session, so it also yields the service's own events. A slow loop catches up from the history. An
// error ends the iteration: the router has refused or revoked the subscription, or the configuration is invalid.
func (s *Service) Events(ctx context.Context, topic, position string, options ...SubscribeOptions) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		r := &eventReader{service: s, topic: topic, position: position, yield: yield}
		for _, o := range options {
			r.options = merged(r.options, o.Options())
		}
		for again := s.configErr == nil; again; {
			again = r.read(ctx)
		}
		if s.configErr != nil {
			yield(Entry{}, s.configErr)
		}
	}
}

// eventReader is the state of one range loop over Service.Events. Only that loop's goroutine modifies it.
type eventReader struct {
	service *Service
	topic   string
	options Options
	yield   func(Entry, error) bool
	// position is the history position of the last yielded entry, or the starting position before the first.
	position string
	// receivedAny is true once the subscription has delivered anything but retained events.
	receivedAny bool
}

// readingLoop is the part of an eventReader that its subscription uses. The handler of such a subscription also receives the
// router's notices, and each event keeps its position in its details.
type readingLoop struct {
	// start is the position at which the subscription begins.
	start string
	// overflow is a sentinel that the handler receives as its last event when the queue is full.
	overflow *Event
	// onLoss is called as soon as the router reports a gap in which events were certainly lost.
	onLoss func()
}

// read connects a new client, subscribes at r.position, and yields the entries. It returns true if the loop has fallen so
// far behind that it has to subscribe again.
func (r *eventReader) read(parent context.Context) (again bool) {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	cfg := r.service.client.cfg
	cfg.Instance = ""
	cfg.OnConnect = nil
	cfg.Tracer = nil // the loop's body is not a handler, so it gets no spans
	c := newClient(cfg)
	c.checksSilenceWhenIdle = true
	c.logsRetries = r.service.client.logsRetries
	c.headerMu = r.service.client.headerMu
	c.running.Go(c.connectAndRun)
	defer c.Close()

	// offer passes an event to the program's range loop and blocks until it is processed, so that any backlog stays in the
	// subscription's bounded queue.
	arrived := make(chan *Event)
	processed := make(chan struct{}, 1)
	offer := func(e *Event) {
		select {
		case arrived <- e:
			<-processed
		case <-ctx.Done():
		}
	}
	defer close(processed)
	sub := c.newSubscription(r.topic, eventHandlers{handler: offer, onGap: func() { offer(nil) }, follows: true}, []Options{r.options})
	loop := &readingLoop{start: r.position, overflow: new(Event), onLoss: func() { r.noteGap(true) }}
	sub.queue.loop = loop
	if err := c.addBinding(ctx, &sub.binding); err != nil {
		r.fail(ctx, err)
		return false
	}
	r.service.eventReaders.Store(sub, nil)
	defer r.service.eventReaders.Delete(sub)
	progress := &r.service.client.progress
	defer progress.end(sub)
	for {
		progress.advance(sub, r.position)
		select {
		case <-ctx.Done():
			return false
		case <-sub.Done():
			r.fail(ctx, sub.Err())
			return false
		case e := <-arrived:
			if e == loop.overflow {
				return r.position != "" || r.yieldEntry(ctx, nil)
			}
			if !r.yieldEntry(ctx, e) {
				return false
			}
			processed <- struct{}{}
		}
	}
}

// yieldEntry yields the Entry for e, which is an event, a router's notice about the event history, or nil if events may be
// missing. It reports whether the program's range loop continues.
func (r *eventReader) yieldEntry(ctx context.Context, e *Event) bool {
	if ctx.Err() != nil {
		return false
	}
	// A retained event never has a position, so it does not show whether the topic has a history.
	if e != nil && e.isRetained() {
		return r.yield(Entry{Event: e, Position: r.position}, nil)
	}
	first := !r.receivedAny
	r.receivedAny = true
	if e == nil {
		r.noteGap(false)
		return r.yield(Entry{Gap: true, Position: r.position}, nil)
	}
	position, hasHistory := e.details.Str(wampext.PositionKey)
	if first && !hasHistory && !r.yieldEntry(ctx, nil) {
		return false
	}
	previous := r.position
	if hasHistory {
		r.position = strings.Clone(position)
	}
	if _, isNotice := e.details.Str(wampext.NoticeKey); isNotice {
		return r.position == previous || r.yield(Entry{Position: r.position}, nil)
	}
	if hasHistory {
		e.details = wampext.WithoutPosition(e.details)
	}
	return r.yield(Entry{Event: e, Position: r.position}, nil)
}

func (r *eventReader) noteGap(lost bool) {
	r.service.client.progress.noteGap(newTopicKey(r.topic, r.options), lost)
}

func (r *eventReader) fail(ctx context.Context, err error) {
	if ctx.Err() == nil {
		r.yield(Entry{}, fmt.Errorf("reading %s: %w", r.topic, err))
	}
}
