package client

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
)

// Entry is one step of [Service.Events]: an event, a gap, or only a new position.
type Entry struct {
	// Event is nil for a gap, and for a position alone, as at the beginning.
	Event *Event
	// Gap reports that events may be missing here.
	Gap bool
	// Position is where the reading goes on after this entry. In a topic without a history it does not change.
	Position string
}

// Events reads a topic of the realm's eventHistory from a position, until ctx ends. The empty position means from now on.
//
// To handle each event in one instance, call it in a job with the job's context. Store the position of each entry in the transaction
// that handles the entry, fenced by [Lease.Term], and begin at the stored one. Read that in a fenced transaction too, or the
// previous instance may still advance it. Then each event takes effect once, or an entry reports a gap. Also store the position
// of an invalid event: a job that returns an error gets the same event again.
//
// The reading has a session of its own, so it includes the service's own events. A slow loop catches up from the history.
// An error is the last value: the router has refused or revoked the subscription.
func (s *Service) Events(ctx context.Context, topic, position string, options ...SubscribeOptions) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		r := &reading{service: s, topic: topic, position: position, yield: yield}
		for _, o := range options {
			r.options = merged(r.options, o.Options())
		}
		for again := s.invalid == nil; again; {
			again = r.read(ctx)
		}
		if s.invalid != nil {
			yield(Entry{}, s.invalid)
		}
	}
}

// reading is one loop over Service.Events. It belongs to the goroutine of that loop.
type reading struct {
	service *Service
	topic   string
	options Options
	yield   func(Entry, error) bool
	// position is that of the last entry.
	position string
	// begun is set by the first entry.
	begun bool
}

// read reads in one client. It reports true if the loop has fallen too far behind, and has to subscribe again.
func (r *reading) read(parent context.Context) (again bool) {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	cfg := r.service.client.cfg
	cfg.Instance = ""
	cfg.OnConnect = nil
	cfg.Tracer = nil // the loop is no handler
	c := newClient(cfg)
	c.watchesIdle = true
	c.logsRetries = r.service.client.logsRetries
	c.loginMu = r.service.client.loginMu
	c.running.Go(c.connectAndRun)
	defer c.Close()

	// The handler returns when the loop has processed the event, so the backlog is in the subscription, which bounds it.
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
	f := &following{onGap: func() { offer(nil) }, position: r.position, overflow: new(Event), onLoss: func() { r.noteGap(true) }}
	sub := &Subscription{handler: offer, following: f}
	sub.resumeOptions = sub.withPosition
	if _, err := c.subscribe(ctx, sub, r.topic, []Options{r.options}); err != nil {
		r.fail(ctx, err)
		return false
	}
	r.service.readings.Store(sub, nil)
	defer r.service.readings.Delete(sub)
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
			if e == f.overflow {
				return r.position != "" || r.take(ctx, nil)
			}
			if !r.take(ctx, e) {
				return false
			}
			processed <- struct{}{}
		}
	}
}

// take yields what the subscription has delivered, which is nil for a gap. It reports whether the loop goes on.
func (r *reading) take(ctx context.Context, e *Event) bool {
	if ctx.Err() != nil {
		return false
	}
	first := !r.begun
	r.begun = true
	if e == nil {
		r.noteGap(false)
		return r.yield(Entry{Gap: true, Position: r.position}, nil)
	}
	position, hasHistory := e.details.Str(cursor.Key)
	if first && !hasHistory && !r.take(ctx, nil) {
		return false
	}
	previous := r.position
	if hasHistory {
		r.position = strings.Clone(position)
	}
	if _, isNotice := e.details.Str(cursor.NoticeKey); isNotice {
		return r.position == previous || r.yield(Entry{Position: r.position}, nil)
	}
	if hasHistory {
		e.details = cursor.Without(e.details)
	}
	return r.yield(Entry{Event: e, Position: r.position}, nil)
}

func (r *reading) noteGap(lost bool) {
	r.service.client.progress.noteGap(newReadTopic(r.topic, r.options), lost)
}

func (r *reading) fail(ctx context.Context, err error) {
	if ctx.Err() == nil {
		r.yield(Entry{}, fmt.Errorf("reading %s: %w", r.topic, err))
	}
}
