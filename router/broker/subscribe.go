package broker

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/internal/base/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/access"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// subscription is the subscription of a session to a topic or a pattern.
type subscription struct {
	client *Client
	// id is what the client knows: publicID, unless the session has ids of its own.
	id, publicID wamp.ID

	// mu is held while anything is sent for the subscription, so that no event precedes SUBSCRIBED
	// or follows UNSUBSCRIBED.
	mu sync.Mutex
	// beginning is set while the reading goroutine is in Realm.Subscribe, or has the SUBSCRIBE
	// still to handle. That goroutine alone clears it, and then answers if the subscription was
	// confirmed meanwhile.
	beginning, confirmed bool
	ready                bool        // SUBSCRIBED was sent, since every replica forwards events
	ended                bool        // UNSUBSCRIBED was sent, or the session has ended
	rules                *auth.Realm // the rules by which permitted was last true
	throttle             session.Throttle
	allowance            fanout.Allowance
	follower             *follower // nil unless it gets positions

	// A usual delivery reads only the fields above, which fit into one cache line.
	waiting []request // to be answered when ready
	early   earlyEvents

	uri   string
	match wamp.Match

	answer   atomic.Pointer[access.Answer] // of the authorizer; nil where permissions decided
	revoking atomic.Bool

	topic *topic // where it is listed; guarded by Broker.mu
}

// subscriptionSize is what a subscription takes in the broker, besides its URI.
const subscriptionSize = 300

// request is a SUBSCRIBE without an answer.
type request struct {
	id       wamp.ID
	retained bool             // with retained events,
	events   []*cluster.Event // these
	answer   *access.Answer
	follow   bool // see subscribeOptions
	after    *cursor.Position
	// inHistory reports whether the history covers a retained event. It is nil unless the request resumes.
	inHistory func(*cluster.Event) bool
}

// Subscribe handles SUBSCRIBE.
func (c *Client) Subscribe(m *wamp.Message) {
	s := c.session
	o, err := parseSubscribe(m.Dict)
	if err != nil {
		s.Refuse(wamp.Subscribe, m.Request, wamp.ErrInvalidArgument, err.Error())
		return
	}
	if err := s.CheckURI(m.URI, o.match); err != nil {
		s.Refuse(wamp.Subscribe, m.Request, wamp.ErrInvalidURI, err.Error())
		return
	}
	asked := access.Request{Action: auth.Subscribe, Match: o.match, URI: m.URI}
	decision, answer := s.Decide(asked, m.Dict)
	if !decision.Allows(auth.Subscribe) {
		c.cancelPrepared(o.match, m.URI)
		s.NotAuthorized(wamp.Subscribe, m.Request, auth.Subscribe, m.URI)
		return
	}
	if o.retained || o.follow {
		s.Via().BeforeWait() // there may be many stored events to look through
	}
	if err := c.subscribe(m.URI, o.match, request{id: m.Request, retained: o.retained, answer: answer, follow: o.follow, after: o.after}); err != nil {
		if errors.Is(err, budget.ErrFull) {
			c.broker.counts.full.Add(1)
		} else {
			c.broker.counts.refused.Add(1)
		}
		s.Refuse(wamp.Subscribe, m.Request, wamp.ErrUnavailable, err.Error())
	}
}

// subscribe adds a subscription; a session has one for each topic and pattern. It returns an error
// when the session may not have another one.
func (c *Client) subscribe(uri string, match wamp.Match, r request) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.subscriptions[topicName{match, uri}]
	if s == nil {
		var err error
		if s, err = c.begin(uri, match, &r); err != nil {
			return err
		}
	} else {
		c.broker.addRequest(s, r)
	}
	if !s.beginning {
		if s.answered() {
			c.broker.answer(nil, s)
		}
		return nil
	}
	c.session.BeginChange()
	s.mu.Lock()
	s.beginning = false
	confirmed := s.confirmed
	s.mu.Unlock()
	switch {
	case confirmed && r.retained:
		c.broker.answerWithRetained(s)
	case confirmed:
		c.broker.answer(nil, s)
	}
	return nil
}

// begin adds a subscription, for a SUBSCRIBE or, when r is nil, for one that was read ahead. Called
// with c.mu held.
func (c *Client) begin(uri string, match wamp.Match, r *request) (*subscription, error) {
	limits := &c.broker.limits
	if len(c.subscriptions) >= limits.Subscriptions {
		return nil, fmt.Errorf("this session has %d subscriptions, the maximum (limits.subscriptions): unsubscribe from some, or subscribe to a pattern",
			limits.Subscriptions)
	}
	if c.subscriptions == nil {
		c.subscriptions = map[topicName]*subscription{}
		c.byID = map[wamp.ID]*subscription{}
		most := limits.Subscriptions
		if most == math.MaxInt { // no limit
			most = 0
		}
		c.uris = budget.NewURIs(most, limits.Lasting, "subscriptions", "limits.subscriptions").WithItemSize(subscriptionSize)
	}
	if err := c.uris.Take(uri); err != nil {
		return nil, err
	}
	s := &subscription{client: c, uri: strings.Clone(uri), match: match, beginning: true}
	c.giveID(s)
	c.subscriptions[s.name()] = s
	c.byID[s.id] = s
	if r != nil {
		c.broker.addRequest(s, *r)
	} else {
		s.mu.Lock()
		c.broker.addSubscriber(s)
		s.mu.Unlock()
	}
	announced := cluster.Subscription{Topic: s.uri, Match: match, Session: c.session.ID, PublicID: s.publicID, Via: c.session.Via()}
	c.broker.realm.Subscribe(announced, func(wamp.ID) { c.confirmed(s) })
	return s, nil
}

// addRequest adds a SUBSCRIBE to those that wait for an answer. From then on events are delivered
// to the subscription, or kept until it is answered. Events that are retained by then are part of
// the answer.
func (b *Broker) addRequest(s *subscription, r request) {
	// A repeated SUBSCRIBE has no time for a longer search: live events would overtake its retained ones.
	if !r.retained || s.match == wamp.Exact || !s.beginning {
		b.activate(s, &r, b.limits.RetainedReply)
		return
	}
	b.turns.take()
	defer b.turns.release()
	b.activate(s, &r, b.limits.Retained)
	if len(r.events) > b.limits.RetainedReply {
		selected := b.latest(s, r)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.waiting[0].events = selected // a subscription that is beginning has no other request
	}
}

// activate is the part of addRequest that publishers wait for. maxRetained limits the retained events of a pattern.
func (b *Broker) activate(s *subscription, r *request, maxRetained int) {
	// With this lock, an event is either retained when the subscription begins, or new.
	if !b.retained.mu.TryRLock() {
		s.client.session.Via().BeforeWait() // a retained event may be on its way to thousands of subscribers
		b.retained.mu.RLock()
	}
	defer b.retained.mu.RUnlock()
	if r.retained {
		r.events = b.retained.matching(s.match, s.uri, maxRetained)
	}
	if r.follow {
		b.journal.mu.Lock()
		defer b.journal.mu.Unlock()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer.Store(r.answer)
	if r.follow {
		b.follow(s, r)
	}
	s.waiting = append(s.waiting, *r)
	if s.topic == nil && !s.ended {
		b.addSubscriber(s)
	}
}

// answer sends SUBSCRIBED for all waiting requests, when every replica forwards the events. The
// lock of the subscription keeps events behind the answer.
func (b *Broker) answer(via *backlog.Via, s *subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b.answerLocked(via, s, preparedAnswer{})
}

// answerLocked is answer with s.mu held. It does the work that is not prepared.
func (b *Broker) answerLocked(via *backlog.Via, s *subscription, prepared preparedAnswer) {
	if s.ended {
		return
	}
	for i, r := range s.waiting {
		_ = s.client.session.SendVia(via, &wamp.Message{Type: wamp.Subscribed, Request: r.id, ID: s.id})
		b.resume(s)
		if i < len(prepared.latest) {
			b.replay(s, prepared.latest[i], prepared)
		} else {
			b.replay(s, b.latest(s, r), prepared)
		}
	}
	answered := s.waiting
	s.waiting = nil
	if !s.ready {
		s.ready = true
		b.writeEarly(s, answered, prepared)
		s.sendFirstPosition()
		s.client.session.EndChange()
		if s.revoking.Load() { // Revoke has no effect before SUBSCRIBED
			go s.client.RecheckGrant(s.request())
		}
	}
}

// answered reports whether SUBSCRIBED was sent.
func (s *subscription) answered() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ready
}

// Unsubscribe handles UNSUBSCRIBE.
func (c *Client) Unsubscribe(m *wamp.Message) {
	if !c.unsubscribe(m.ID, false) {
		c.session.Refuse(wamp.Unsubscribe, m.Request, wamp.ErrNoSuchSubscription,
			fmt.Sprintf("this session has no subscription %d", m.ID))
		return
	}
	_ = c.session.Send(&wamp.Message{Type: wamp.Unsubscribed, Request: m.Request})
}

// Revoke removes a subscription from the session, and notifies a client that announced the feature
// (WAMP advanced profile, "Subscription Revocation"). It returns false when the session does not
// have the subscription. It may be called from any goroutine.
func (c *Client) Revoke(subscription wamp.ID, reason string) bool {
	if !c.unsubscribe(subscription, false) {
		return false
	}
	if c.session.Has(session.SubscriberRevocation) {
		details := map[string]any{"subscription": uint64(subscription)}
		if reason != "" {
			details["reason"] = reason
		}
		_ = c.session.Send(&wamp.Message{Type: wamp.Unsubscribed, Dict: wamp.MustDict(c.session.Format(), details)})
	}
	return true
}

// unsubscribe ends a subscription. One without SUBSCRIBED ends only when always is set.
func (c *Client) unsubscribe(id wamp.ID, always bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.byID[id]
	if s == nil || !c.broker.end(s, always) {
		return false
	}
	delete(c.subscriptions, s.name())
	delete(c.byID, id)
	c.uris.Give(s.uri)
	c.broker.realm.Unsubscribe(cluster.Subscription{Topic: s.uri, Match: s.match, Session: c.session.ID})
	return true
}

// end stops the delivery of events: when it returns true, no further event is sent. A subscription
// without SUBSCRIBED ends only when always is set.
func (b *Broker) end(s *subscription, always bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.ready && !always {
		return false
	}
	s.ended = true
	if f := s.follower; f != nil && f.stop != nil {
		f.sending.Lock()
		f.stop()
		f.sending.Unlock()
	}
	b.removeSubscriber(s)
	s.takeEarly()
	return true
}

// PrepareSubscribe begins the subscription of a SUBSCRIBE that was read ahead. Subscribe gets the
// message when earlier messages of the session have been handled, and refuses what cannot begin
// here.
func (c *Client) PrepareSubscribe(m *wamp.Message) {
	o, err := parseSubscribe(m.Dict)
	if err != nil || c.session.CheckURI(m.URI, o.match) != nil {
		return
	}
	if o.retained && o.match != wamp.Exact {
		return // its early events could overflow while addRequest waits for a turn
	}
	d := access.Decide(c.session.Role(), access.Request{Action: auth.Subscribe, Match: o.match, URI: m.URI}, nil)
	if d.Ask != nil || !d.Allows(auth.Subscribe) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.subscriptions[topicName{o.match, m.URI}] == nil {
		_, _ = c.begin(m.URI, o.match, nil)
	}
}

// cancelPrepared ends a subscription that was prepared and is then refused.
func (c *Client) cancelPrepared(match wamp.Match, uri string) {
	s := c.subscriptionTo(match, uri)
	if s != nil && s.beginning {
		c.unsubscribe(s.id, true)
	}
}

// lateAnswers are the subscriptions of a session that are answered with retained events and were
// confirmed after the reading goroutine had continued. A separate goroutine of the session answers
// them one by one, because the goroutine that confirms subscriptions must not block.
type lateAnswers struct {
	mu      sync.Mutex
	waiting []*subscription
	running bool
}

// confirmed is called when every replica forwards the events of a subscription. It does not block.
func (c *Client) confirmed(s *subscription) {
	s.mu.Lock()
	s.confirmed = true
	mine := !s.beginning
	retained := slices.ContainsFunc(s.waiting, func(r request) bool { return r.retained })
	s.mu.Unlock()
	switch {
	case !mine: // the reading goroutine answers
	case retained:
		c.answerLate(s)
	default:
		c.broker.answer(c.broker.answerVia(), s)
	}
}

// answerWriter is a Realm that writes the answers to several requests of a session together.
type answerWriter interface{ AnswerVia() *backlog.Via }

var _ answerWriter = (*cluster.Realm)(nil)

// answerVia returns the Via of the goroutine on which the realm confirms subscriptions, or nil.
func (b *Broker) answerVia() *backlog.Via {
	if w, ok := b.realm.(answerWriter); ok {
		return w.AnswerVia()
	}
	return nil
}

func (c *Client) answerLate(s *subscription) {
	c.late.mu.Lock()
	defer c.late.mu.Unlock()
	c.late.waiting = append(c.late.waiting, s)
	if !c.late.running {
		c.late.running = true
		go c.answerAll()
	}
}

// answerAll answers the waiting subscriptions, and ends when there are none.
func (c *Client) answerAll() {
	for s := c.nextLate(); s != nil; s = c.nextLate() {
		c.broker.answerWithRetained(s)
	}
}

func (c *Client) nextLate() *subscription {
	c.late.mu.Lock()
	defer c.late.mu.Unlock()
	if len(c.late.waiting) == 0 {
		c.late.waiting, c.late.running = nil, false
		return nil
	}
	s := c.late.waiting[0]
	c.late.waiting[0] = nil
	c.late.waiting = c.late.waiting[1:]
	return s
}
