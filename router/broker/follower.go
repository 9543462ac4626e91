package broker

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// follower is the state of a subscription that gets the events of the history from the journal, each with the
// position after it. One that resumes reads the history until it has caught up, and is live from then on. It is
// guarded by subscription.mu.
type follower struct {
	// at is the position after the last event or notice. From SUBSCRIBED until the follower is live, it belongs to the
	// goroutine that catches up.
	at cursor.Position
	// sending is held, in place of subscription.mu, while that goroutine sends an event, and to call stop. So no event
	// follows UNSUBSCRIBED. It is locked after subscription.mu.
	sending sync.Mutex

	live bool
	gap  bool               // there was a gap before SUBSCRIBED
	stop context.CancelFunc // of catching up
	// covered reports that the history had all topics of the subscription when the follower last read it.
	covered bool
	// caughtUp is when it last read the history, or 0 if it has not resumed.
	caughtUp uint64
}

// follow makes s a follower if its topic has a history. Called with journal.mu and s.mu held, before SUBSCRIBED.
func (b *Broker) follow(s *subscription, r *request) {
	h := b.history.Load()
	dropped, since := h.bounds(s.match, s.uri)
	if since == 0 || s.ready || s.follower != nil {
		return
	}
	b.journal.followed = true
	if r.after == nil {
		s.follower = &follower{at: b.present(), live: true}
		return
	}
	covered := h.covers(s.match, s.uri)
	s.follower = &follower{at: *r.after, gap: r.after.Issuer != 0 && !covered, covered: covered}
	s.dropEarly(func(e *cluster.Event) bool { return place(e) != 0 })
	missing := dropped.Union(b.journal.lost)
	r.inHistory = func(e *cluster.Event) bool {
		origin, placed := e.Options.Uint(originOption)
		at := e.Stamp
		if placed && origin == 0 { // as in place, but a retained event may have these values only as options
			at, _ = e.Options.Uint(previousOption)
		}
		inGap := r.after.Of(uint32(origin)) < at && at <= missing.Of(uint32(origin))
		return h.wants(e.Topic) && !inGap
	}
}

// resume begins to catch up, directly after SUBSCRIBED. Called with s.mu held.
func (b *Broker) resume(s *subscription) {
	f := s.follower
	if f == nil || f.live || f.stop != nil {
		return
	}
	s.notify(cursor.Start)
	ctx, stop := context.WithCancel(s.client.session.Context())
	f.stop = stop
	go func() {
		defer stop()
		b.catchUp(ctx, s)
	}()
}

// sendFirstPosition is for a follower that does not resume, behind its early events. Called with s.mu held.
func (s *subscription) sendFirstPosition() {
	switch f := s.follower; {
	case f == nil || !f.live:
	case f.gap:
		s.notify(cursor.Gap)
	default:
		s.notify(cursor.Start)
	}
}

// deliverToFollowers sends an event that was just admitted. Called with journal.mu held.
func (b *Broker) deliverToFollowers(e *cluster.Event) {
	if !b.journal.followed {
		return
	}
	o, err := parseForDelivery(e.Options, b.rules())
	if err != nil {
		return
	}
	o.after = new(b.present())
	b.deliver(e, &o, nil)
}

// writeToFollower is write for an admitted event.
func (d *delivery) writeToFollower(s *subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f, e := s.follower, *d.event
	if f == nil || !f.live || s.ended || s.match == wamp.Exact && !s.permitted() || e.Origin != 0 && e.Stamp <= f.at.Of(e.Origin) {
		return
	}
	d.answerIfOverdue(s)
	f.at = d.after.Union(f.at)
	if !s.ready {
		f.gap = !d.keepEarly(s) || f.gap
		return
	}
	if d.large && d.defers(s.client.session) {
		d.writeDeferred(s)
		return
	}
	in := d.encodedFor(s.client.session)
	if in.err == nil {
		e.Payload = in.payload
	}
	if in.positioned.Raw == nil || in.position != f.at {
		in.position = f.at
		in.positioned = s.detailsWithPosition(&e)
	}
	d.broker.sendToFollower(s, &e, in.positioned)
}

// detailsWithPosition returns EVENT.Details for a follower. Called with s.mu or follower.sending held.
func (s *subscription) detailsWithPosition(e *cluster.Event) wamp.Dict {
	return s.details(e, func(w *wamp.DictWriter) { w.Str(cursor.Key, s.follower.at.String()) })
}

// sendToFollower sends an event, or else a gap notice. Called with s.mu or follower.sending held.
func (b *Broker) sendToFollower(s *subscription, e *cluster.Event, details wamp.Dict) {
	if err := s.send(e, details); err != nil {
		b.undelivered(reasonOf(err), e.Topic, s.client.session, err)
		s.notify(cursor.Gap)
		return
	}
	b.counts.delivered.Add(1)
}

// notify sends a notice with the position. Called with s.mu or follower.sending held.
func (s *subscription) notify(kind string) { s.sendNotice(kind, false) }

// sendNotice is notify for a notice that may report a proven loss.
func (s *subscription) sendNotice(kind string, lost bool) {
	_ = s.client.session.Send(s.notice(kind, lost))
}

// notice returns a notice with the present position. Called with s.mu or follower.sending held.
func (s *subscription) notice(kind string, lost bool) *wamp.Message {
	w := wamp.StartDict(s.client.session.Format(), nil)
	w.Str(cursor.NoticeKey, kind)
	if lost {
		w.Bool(cursor.LostKey, true)
	}
	w.Str(cursor.Key, s.follower.at.String())
	return &wamp.Message{Type: wamp.Event, ID: s.id, Publication: wamp.RandomID(), Dict: w.Dict()}
}

// reportGaps notifies live followers before the journal skips events that they may need. Called with journal.mu held.
func (b *Broker) reportGaps() { b.eachLiveFollower(b.reportGap) }

// eachLiveFollower calls visit with s.mu held. Called with journal.mu held.
func (b *Broker) eachLiveFollower(visit func(s *subscription)) {
	if !b.journal.followed {
		return
	}
	b.mu.Lock()
	topics := slices.Collect(maps.Values(b.byPattern))
	b.mu.Unlock()
	for _, t := range b.topics.Range {
		topics = append(topics, t.(*topic))
	}
	for _, t := range topics {
		for _, s := range t.list() {
			s.mu.Lock()
			if s.follower != nil && s.follower.live && !s.ended {
				visit(s)
			}
			s.mu.Unlock()
		}
	}
}

func (b *Broker) reportGap(s *subscription) {
	f := s.follower
	dropped, _ := b.history.Load().bounds(s.match, s.uri)
	missing := dropped.Union(b.journal.lost).Beyond(b.journal.admitted)
	if f.at.Includes(missing) {
		return
	}
	from := f.at
	f.at, f.gap = b.present().Union(f.at).Union(missing), true
	if s.ready {
		b.notifySkip(s, from)
	}
}

// SendPosition sends the present position to a live follower. Without that, the position of a quiet topic falls
// behind a history that it shares with busy ones.
func (c *Client) SendPosition(match wamp.Match, uri string) {
	s := c.subscriptionTo(match, uri)
	if s == nil {
		return
	}
	c.broker.journal.mu.Lock()
	defer c.broker.journal.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if f := s.follower; f != nil && f.live && s.ready && !s.ended {
		f.at = c.broker.present().Union(f.at)
		s.notify(cursor.Start)
	}
}
