package broker

import (
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/access"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Other routers publish a session's testaments when the session's router is paused or cut off. If the session survives that,
// its last retained event on each testament's topic is still its true state, so the router publishes that event again.

const (
	// maxTaggedWithoutTestament is how many of a session's retained events carry the session's identity although it has no
	// testament on their topic. Routers need the identity to recognize obsolete testaments, and many clients publish their
	// state before they add the testament.
	earlyRetained = 8
	// maxRepublishedEventSize is the size of the largest retained event that is remembered for a session, to be published
	// again if other routers publish the session's testament by mistake; see RestorePresence.
	maxStateSize = 8 << 10
)

// presence tracks the topics on which a session has testaments, with the session's last retained event on each.
type presence struct {
	// mu is held while an event is published on any of the topics, so that a republished older event cannot follow a newer
	// event.
	mu sync.Mutex
	// topics is changed only by the goroutine that reads the session's connection, so that goroutine may read it without mu.
	topics []*presenceTopic
}

type presenceTopic struct {
	name      string
	testament uint64         // testamentHash of the session's first testament on the topic
	answer    *access.Answer // the authorizer's decision that allowed the testament, or nil
	// state is the session's last retained event on the topic, or nil. It is shared with Broker.retained.
	state *cluster.Event
}

// presence returns the state of the topics on which the session has testaments, or nil if it has never added a testament.
func (c *Client) presence() *presence {
	if t := c.testaments.Load(); t != nil {
		return &t.presence
	}
	return nil
}

// presenceOn returns the session's presenceTopic for topic, or nil if the session has no testament on that topic.
func (c *Client) presenceOn(topic string) *presenceTopic {
	p := c.presence()
	if p == nil {
		return nil
	}
	for _, t := range p.topics {
		if t.name == topic {
			return t
		}
	}
	return nil
}

// addPresence starts tracking the session's last retained event on the topic of a new testament, unless it already does, and
// returns that topic's state.
func (c *Client) addPresence(testament *cluster.Event, answer *access.Answer) *presenceTopic {
	if t := c.presenceOn(testament.Topic); t != nil {
		return t
	}
	p := c.presence()
	p.mu.Lock()
	defer p.mu.Unlock()
	t := &presenceTopic{name: testament.Topic, testament: testamentHash(testament), answer: answer}
	if c.rememberState(t) {
		c.broker.noteAuthor(t.state, c.authorOn(t), false)
		c.announceTestament(t)
	}
	p.topics = append(p.topics, t)
	return t
}

// announceTestament notifies the other routers that a client with an instance name has added a testament after publishing
// its retained event. They need the testament's hash to distinguish the instance from others with the same authid. No
// subscriber is eligible for the event.
func (c *Client) announceTestament(t *presenceTopic) {
	by := c.authorOn(t)
	if by.instance == 0 {
		return
	}
	c.broker.realm.Publish(&cluster.Event{
		Topic: t.name, Publication: wamp.RandomID(), Everywhere: true, Payload: wamp.Payload{Format: wamp.CBOR},
		Options: by.addTo(wamp.MustDict(wamp.CBOR, map[string]any{"eligible": []any{}})),
	})
}

// prunePresence stops tracking the topics that none of the given testaments uses.
func (c *Client) prunePresence(testaments []testament) {
	p := c.presence()
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.topics = slices.DeleteFunc(p.topics, func(t *presenceTopic) bool {
		return !slices.ContainsFunc(testaments, func(x testament) bool { return x.event.Topic == t.name })
	})
}

// rememberLastRetained stores the topic's last retained event in t, if this session published it and it is small enough.
// Otherwise it stores nil. It reports whether it stored an event.
func (c *Client) rememberState(t *presenceTopic) bool {
	store := &c.broker.retained
	store.mu.RLock()
	last := store.last(t.name)
	store.mu.RUnlock()
	t.state = nil
	if by, ok := authorOf(last); ok && by.session == c.session.ID && eventSize(last) <= maxStateSize {
		t.state = last
	}
	return t.state != nil
}

// publishOwn publishes an event from the session's PUBLISH. Where needed, it first tags the event with the publishing
// session, and with the client or tenant that it is accounted to. It returns a slow local subscriber, or nil.
func (c *Client) publishOwn(e *cluster.Event, o *options, except *Client) *subscription {
	if o.retain {
		c.markOwner(e)
	}
	topic := c.presenceOn(e.Topic)
	if topic == nil && (!o.retain || c.retainedEarly >= earlyRetained) {
		return c.broker.publish(e, o, except)
	}
	if topic == nil {
		c.retainedEarly++
	} else {
		p := c.presence()
		p.mu.Lock()
		defer p.mu.Unlock()
	}
	by := c.authorOn(topic)
	e.Options = by.addTo(e.Options)
	c.broker.noteAuthor(e, by, o.retain)
	slow := c.broker.publish(e, o, except)
	if topic != nil && o.retain {
		c.rememberState(topic)
	}
	return slow
}

// RestorePresence republishes the session's last retained event on each topic on which it has a testament. It returns false
// if any such topic has no event to republish. It may be called from any goroutine.
func (c *Client) RestorePresence() (complete bool) {
	p := c.presence()
	if p == nil {
		return true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	complete = true
	for _, t := range p.topics {
		if t.state == nil {
			complete = false
			continue
		}
		if access.Decide(c.session.Role(), access.Request{Action: auth.Publish, URI: t.name}, t.answer).Allows(auth.Publish) {
			c.publishAgain(t)
		}
	}
	return complete
}

func (c *Client) publishAgain(t *presenceTopic) {
	by := c.authorOn(t)
	by.late = true
	var except *Client
	if _, excluded := t.state.Options.Get(publisherOption); excluded {
		except = c
	}
	c.broker.publishForSession(&cluster.Event{
		Topic: t.name, Publication: wamp.RandomID(), Payload: t.state.Payload, Details: t.state.Details, Options: by.addTo(t.state.Options),
	}, except)
}
