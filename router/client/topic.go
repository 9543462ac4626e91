package client

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// resumeConfirmTimeout is how long the router may take after SUBSCRIBED to confirm that it resumes from the event history. A router
// without that history never confirms.
const resumeConfirmTimeout = 5 * time.Second

var (
	errTopicAlreadyFollowed = errors.New("a client that follows a topic can have no other subscription to it")
	errFollowWithoutResume  = errors.New("the option NoResume is only for Subscribe")
)

// topic holds what the subscriptions of a client to one topic or pattern have in common. The router treats them as one
// subscription, so they share a position in the event history.
type topic struct {
	// mu may be locked while session.mu or Client.mu is held. eventQueue.mu may be locked while mu is held.
	mu sync.Mutex
	// subscriptions holds the members of Client.bindingSet that belong to the topic.
	subscriptions []*Subscription
	// queues holds the queue of each subscription that a router has accepted, in any session. After a reconnect, the first
	// SUBSCRIBED begins the replay for all of them. The slice is replaced, and never modified.
	queues []*eventQueue
	// session is the last session in which the topic was subscribed to. It is nil before the first, and after a revocation.
	session *session
	// wantsPositions is true if the latest SUBSCRIBE has asked for positions.
	wantsPositions bool
	// position is the last position that has arrived. It is empty if the topic has no history.
	position string
	// resuming is true from SUBSCRIBED until the router confirms that it resumes from position.
	resuming bool
	// skipping is true while the arriving events are ignored, because a handler's queue was full. position then does not advance,
	// and the next subscription resumes from there.
	skipping bool
	// slowAt is when a slow handler last made the client pause reading, or resume after skipping.
	slowAt time.Time
}

// joinTopic adds sub to the subscriptions of its topic. c.mu must be held.
func (c *Client) joinTopic(sub *Subscription) error {
	if sub.handlers.follows && sub.skipsMissed {
		return errFollowWithoutResume
	}
	t := c.topics[sub.key()]
	if t == nil {
		t = &topic{}
		if loop := sub.queue.loop; loop != nil {
			t.position = loop.start
		} else if sub.handlers.readsPositions {
			t.position, _ = sub.options[wampext.PositionKey].(string)
		}
		c.topics[sub.key()] = t
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, other := range t.subscriptions {
		isReplaced := other.queue == sub.queue
		if (sub.handlers.follows || other.handlers.follows) && !isReplaced {
			return errTopicAlreadyFollowed
		}
	}
	t.subscriptions = append(t.subscriptions, sub)
	sub.topic = t
	return nil
}

// leaveTopic undoes joinTopic. c.mu must be held.
func (c *Client) leaveTopic(sub *Subscription) {
	t := sub.topic
	t.mu.Lock()
	defer t.mu.Unlock()
	t.subscriptions = slices.DeleteFunc(t.subscriptions, func(other *Subscription) bool { return other == sub })
	if len(t.subscriptions) == 0 {
		collections.DeleteAndShrink(&c.topics, sub.key(), &c.topicsPeak)
	}
	isReplaced := slices.ContainsFunc(t.subscriptions, func(other *Subscription) bool { return other.queue == sub.queue })
	getsLastEvents := sub.finishing.Load() && len(t.subscriptions) == 0 // until UNSUBSCRIBED
	if isReplaced || getsLastEvents || !slices.Contains(t.queues, sub.queue) {
		return
	}
	t.queues = slices.DeleteFunc(slices.Clone(t.queues), func(q *eventQueue) bool { return q == sub.queue })
	if len(t.queues) == 0 { // the remaining subscriptions are new, and have missed nothing
		t.position = ""
		t.resuming = false
		t.skipping = false
	}
}

// optionsIn returns the options of the subscription's SUBSCRIBE in s, including the position at which to resume.
func (sub *Subscription) optionsIn(s *session) Options {
	t := sub.topic
	t.mu.Lock()
	defer t.mu.Unlock()
	// Other projects' routers do not know the extension, so only Follow tries it there.
	resumes := slices.ContainsFunc(t.subscriptions, func(other *Subscription) bool {
		return other.handlers.follows || s.abilities.Resumes && !other.skipsMissed
	})
	if t.session != s {
		t.wantsPositions = resumes
	}
	if !t.wantsPositions {
		t.position = "" // a later replay from there would repeat the events of this session
		return sub.options
	}
	options := merged(Options{wampext.SubscriberKey: sub.c.subscriberID}, merged(sub.options, Options{wampext.PositionKey: t.position}))
	// Subscribe gets the retained events in each session, but not again when it catches up.
	if t.position != "" && sub.wantsRetained() && !sub.handlers.follows && !t.skipping {
		options[wampext.AllRetainedKey] = true
	}
	return options
}

// handleSubscribed records that the router of s has accepted sub. After a reconnect without a known position, it reports a
// gap. With a position, it gives the router resumeConfirmTimeout to confirm the resumption.
func (t *topic) handleSubscribed(s *session, sub *Subscription) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.session != s {
		t.session = s
		if t.skipping {
			t.skipping = false
			t.slowAt = time.Now()
		}
		t.resuming = t.position != ""
		if t.resuming {
			time.AfterFunc(resumeConfirmTimeout, func() { t.giveUpResuming(s) })
		} else if t.queueGaps() && !s.loggedGap.Swap(true) { // one line for all topics, of which there may be thousands
			slog.Warn("WAMP events may be missing after a reconnect, because no history has them", "topic", sub.uri)
		}
	}
	if !slices.Contains(t.queues, sub.queue) && slices.Contains(t.subscriptions, sub) {
		t.queues = append(slices.Clip(t.queues), sub.queue)
	}
}

// noteRevocation records that the router of s has ended the subscription, so that the next SUBSCRIBED begins a new one.
func (t *topic) noteRevocation(s *session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.session == s {
		t.session = nil
	}
}

func (t *topic) giveUpResuming(s *session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.resuming && t.session == s && s.ctx.Err() == nil {
		t.resuming = false
		t.position = ""
		t.reportGap()
	}
}

// trackPosition records e's position in the event history, and reports a gap if events may be missing. It returns the queues of
// the topic, and whether their handlers get e. id is the topic's subscription in s.
func (t *topic) trackPosition(s *session, id wamp.ID, e *Event) (queues []*eventQueue, isForHandlers bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.skipsEvent(s, id) {
		return nil, false
	}
	// The router's subscription may stem from an earlier SUBSCRIBE, which has asked for positions.
	mayHavePositions := t.wantsPositions || s.abilities.Resumes
	if !mayHavePositions || e.details.Raw == nil && !t.resuming {
		return t.queues, true
	}
	var loop *readingLoop
	showsPositions := false
	if len(t.queues) > 0 {
		loop = t.queues[0].loop
		showsPositions = loop != nil || t.queues[0].owner.Load().handlers.readsPositions
	}
	notice, isNotice := e.details.Str(wampext.NoticeKey)
	if t.resuming && !isNotice { // the router ignored the request to resume
		t.position = ""
		notice = wampext.GapNotice
	}
	t.resuming = false
	if at, ok := e.details.Str(wampext.PositionKey); ok {
		t.position = strings.Clone(at)
		if !showsPositions {
			e.details = wampext.WithoutPosition(e.details)
		}
	}
	if notice == wampext.GapNotice {
		if lost, _ := e.details.Bool(wampext.LostKey); lost && loop != nil {
			loop.onLoss()
		}
		t.reportGap()
	}
	return t.queues, !isNotice || showsPositions
}

// reportGap passes a gap to the subscriptions that have onGap, and logs it for the others. t.mu must be held.
func (t *topic) reportGap() {
	if t.queueGaps() {
		slog.Warn("WAMP events may be missing", "topic", t.queues[0].uri)
	}
}

// queueGaps queues a call of each onGap. It returns true if a subscription that resumes has no such function. t.mu must be held.
func (t *topic) queueGaps() (unreported bool) {
	wasSlow := time.Since(t.slowAt) < slownessWindow
	for _, q := range t.queues {
		sub := q.owner.Load()
		if wasSlow && !sub.skipsMissed {
			q.addLoss()
			continue
		}
		unreported = unreported || sub.handlers.onGap == nil && !sub.skipsMissed
		q.addGap()
	}
	return unreported
}
