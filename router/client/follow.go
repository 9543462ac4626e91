package client

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
)

var errFollowed = errors.New("a client that follows a topic can have no other subscription to it")

// following is the state of a subscription of Follow. It is guarded by Subscription.queue.
type following struct {
	onGap    func()
	position string
	sessions int  // in which it was subscribed
	resuming bool // the router has not confirmed the position yet
	// overflow is nil except in a subscription of Service.Events. Its handler also gets notices, and the details keep their
	// positions. When the queue is full, it gets this event as the last one, and overflowed is set.
	overflow   *Event
	overflowed bool
	// onLoss may be nil. It is called as soon as a gap notice with a proven loss arrives.
	onLoss func()
}

// Follow is Subscribe for events that must not be missed unnoticed. After a reconnect, the handler gets the events
// that were published meanwhile, each once, if the topic is in the realm's eventHistory. Where events may be
// missing, onGap is called in their place: the history is too short, there is none, or the handler is too slow.
//
// The client's own events of a topic with a history are included. The client can have no other subscription to
// the same topic or pattern.
func (c *Client) Follow(ctx context.Context, topic string, handler func(*Event), onGap func(), options ...Options) (*Subscription, error) {
	return c.subscribe(ctx, newFollower(handler, onGap, nil), topic, options)
}

func newFollower(handler func(*Event), onGap func(), around hooks) *Subscription {
	sub := &Subscription{handler: handler, hooks: around, following: &following{onGap: onGap}}
	sub.resumeOptions = sub.withPosition
	return sub
}

// conflicts reports whether b would share the router's subscription with a following one. Called with c.mu held.
func (c *Client) conflicts(b *binding) bool {
	if c.follows = c.follows || b.resumeOptions != nil; !c.follows {
		return false
	}
	for other := range c.kept {
		if (b.resumeOptions != nil || other.resumeOptions != nil) && other.what == b.what && other.key() == b.key() {
			if b.hasTypedPattern() == other.hasTypedPattern() {
				return true
			}
			// For compatibility, a pair that writes the option in both ways is admitted.
			slog.Warn("WAMP client has another subscription to a topic that it follows; events may be repeated or missed", "topic", b.uri)
		}
	}
	return false
}

func (sub *Subscription) withPosition() Options {
	sub.queue.Lock()
	defer sub.queue.Unlock()
	options := Options{}
	maps.Copy(options, sub.options)
	options[cursor.Key] = sub.following.position
	return options
}

// subscribedAgain is called for each SUBSCRIBED.
func (sub *Subscription) subscribedAgain() {
	sub.queue.Lock()
	defer sub.queue.Unlock()
	if f := sub.following; f != nil {
		if f.resuming = f.position != ""; f.sessions > 0 && !f.resuming {
			sub.queueGap()
		}
		f.sessions++
		if n := f.sessions; f.resuming {
			time.AfterFunc(confirmWait, func() { sub.giveUpResuming(n) })
		}
	}
}

// confirmWait is how long the first notice may take after SUBSCRIBED. A router without the history sends none.
const confirmWait = 5 * time.Second

func (sub *Subscription) giveUpResuming(session int) {
	if _, _, ended := sub.place(); ended {
		return
	}
	sub.queue.Lock()
	defer sub.queue.Unlock()
	if f := sub.following; f.resuming && f.sessions == session {
		f.resuming, f.position = false, ""
		sub.queueGap()
	}
}

// track records the position of an event, and reports whether the handler gets it. Called with queue held.
func (sub *Subscription) track(e *Event) bool {
	f := sub.following
	if f.overflowed {
		return false
	}
	notice, isNotice := e.details.Str(cursor.NoticeKey)
	if f.resuming && !isNotice { // the router has ignored the position
		f.position, notice = "", cursor.Gap
	}
	f.resuming = false
	if at, ok := e.details.Str(cursor.Key); ok {
		f.position = strings.Clone(at)
		if f.overflow == nil {
			e.details = cursor.Without(e.details)
		}
	}
	if notice == cursor.Gap {
		if lost, _ := e.details.Bool(cursor.LostKey); lost && f.onLoss != nil {
			f.onLoss()
		}
		sub.queueGap()
	}
	return !isNotice || f.overflow != nil
}

// overflows handles a full queue in a subscription of Service.Events, and reports false for any other. Called with queue held.
func (sub *Subscription) overflows() bool {
	f := sub.following
	if f == nil || f.overflow == nil {
		return false
	}
	f.overflowed = true
	sub.unhandled.Add(1)
	sub.enqueue(f.overflow)
	return true
}

// queueGap queues a call of onGap, as a nil event. Called with queue held.
func (sub *Subscription) queueGap() {
	if n := len(sub.events); sub.following != nil && sub.following.onGap != nil && (n == 0 || sub.events[n-1] != nil) {
		sub.enqueue(nil)
	}
}
