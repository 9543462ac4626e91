package broker

import (
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Other routers publish a session's testaments when the session's router is paused or cut off. If the session survives that,
// its last retained event on each testament's topic is still its true state, so the router publishes that event again.

const (
	// maxTaggedWithoutTestament is how many of a session's retained events carry the session's identity although it has no
	// testament on their topic. Routers need the identity to recognize obsolete testaments, and many clients publish their
	// state before they add the testament.
	maxTaggedWithoutTestament = 8
	// maxRepublishedEventSize is the size of the largest retained event that is remembered for a session, to be published
	// again if other routers publish the session's testament by mistake; see RestorePresence.
	maxRepublishedEventSize = 8 << 10
)

// testamentTopics tracks the topics on which a session has testaments, with the session's last retained event on each.
type testamentTopics struct {
	// mu is held while an event is published on any of the topics, so that a republished older event cannot follow a newer
	// event.
	mu sync.Mutex
	// topics is changed only by the goroutine that reads the session's connection, so that goroutine may read it without mu.
	topics []*testamentTopic
}

type testamentTopic struct {
	name             string
	testamentHash    uint64         // testamentHash of the session's first testament on the topic
	authorizerAnswer *access.Answer // the authorizer's decision that allowed the testament, or nil
	// lastRetained is the session's last retained event on the topic, or nil. It is shared with Broker.retained.
	lastRetained *events.Event
}

// testamentTopics returns the state of the topics on which the session has testaments, or nil if it has never added a testament.
func (c *Client) testamentTopics() *testamentTopics {
	if t := c.testaments.Load(); t != nil {
		return &t.topics
	}
	return nil
}

// findTestamentTopic returns the session's testamentTopic for topic, or nil if the session has no testament on that topic.
func (c *Client) findTestamentTopic(topic string) *testamentTopic {
	p := c.testamentTopics()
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

// addTestamentTopic starts tracking the session's last retained event on the topic of a new testament, unless it already does, and
// returns that topic's state.
func (c *Client) addTestamentTopic(testament *events.Event, answer *access.Answer) *testamentTopic {
	if t := c.findTestamentTopic(testament.Topic); t != nil {
		return t
	}
	p := c.testamentTopics()
	p.mu.Lock()
	defer p.mu.Unlock()
	t := &testamentTopic{name: testament.Topic, testamentHash: testamentHash(testament), authorizerAnswer: answer}
	if c.rememberLastRetained(t) {
		c.broker.recordPublisher(t.lastRetained, c.publisherIdentityFor(t), false)
		c.announceTestament(t)
	}
	p.topics = append(p.topics, t)
	return t
}

// announceTestament notifies the other routers that a client with an instance name has added a testament on a topic on which
// it has already published a retained event. They need the testament's hash to distinguish the instance from others with the
// same authid. The notification is an event on that topic for which no subscriber is eligible.
func (c *Client) announceTestament(t *testamentTopic) {
	by := c.publisherIdentityFor(t)
	if by.instanceHash == 0 {
		return
	}
	c.broker.realm.Publish(&events.Event{
		Topic: t.name, Publication: wamp.RandomID(), Everywhere: true, Payload: wamp.Payload{Format: wamp.CBOR},
		Options: by.addTo(wamp.MustDict(wamp.CBOR, map[string]any{"eligible": []any{}})),
	})
}

// pruneTestamentTopics stops tracking the topics that none of the given testaments uses.
func (c *Client) pruneTestamentTopics(testaments []testament) {
	p := c.testamentTopics()
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.topics = slices.DeleteFunc(p.topics, func(t *testamentTopic) bool {
		return !slices.ContainsFunc(testaments, func(x testament) bool { return x.event.Topic == t.name })
	})
}

// rememberLastRetained stores the topic's last retained event in t, if this session published it and it is small enough.
// Otherwise it stores nil. It reports whether it stored an event.
func (c *Client) rememberLastRetained(t *testamentTopic) bool {
	store := &c.broker.retained
	store.mu.RLock()
	last := store.last(t.name)
	store.mu.RUnlock()
	t.lastRetained = nil
	if by, ok := publisherIdentityOf(last); ok && by.session == c.session.ID && eventSize(last) <= maxRepublishedEventSize {
		t.lastRetained = last
	}
	return t.lastRetained != nil
}

// publishOwn publishes an event from the session's PUBLISH. Where needed, it first tags the event with the publishing
// session, and with the client or tenant that it is accounted to. It returns a slow local subscriber, or nil.
func (c *Client) publishOwn(e *events.Event, o *options, except *Client) *subscription {
	if o.retain {
		c.markOwner(e)
	}
	topic := c.findTestamentTopic(e.Topic)
	if topic == nil && (!o.retain || c.retainedWithoutTestament >= maxTaggedWithoutTestament) {
		return c.broker.publish(e, o, except)
	}
	if topic == nil {
		c.retainedWithoutTestament++
	} else {
		p := c.testamentTopics()
		p.mu.Lock()
		defer p.mu.Unlock()
	}
	by := c.publisherIdentityFor(topic)
	e.Options = by.addTo(e.Options)
	c.broker.recordPublisher(e, by, o.retain)
	slow := c.broker.publish(e, o, except)
	if topic != nil && o.retain {
		c.rememberLastRetained(topic)
	}
	return slow
}

// RestorePresence republishes the session's last retained event on each topic on which it has a testament. It returns false
// if any such topic has no event to republish. It may be called from any goroutine.
func (c *Client) RestorePresence() (complete bool) {
	p := c.testamentTopics()
	if p == nil {
		return true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	complete = true
	for _, t := range p.topics {
		if t.lastRetained == nil {
			complete = false
			continue
		}
		if access.Decide(c.session.Role(), access.Request{Action: auth.Publish, URI: t.name}, t.authorizerAnswer).Allows(auth.Publish) {
			c.publishAgain(t)
		}
	}
	return complete
}

func (c *Client) publishAgain(t *testamentTopic) {
	by := c.publisherIdentityFor(t)
	by.publishedByRouter = true
	var except *Client
	if _, excluded := t.lastRetained.Options.Get(publisherOption); excluded {
		except = c
	}
	c.broker.publishForSession(&events.Event{
		Topic: t.name, Publication: wamp.RandomID(), Payload: t.lastRetained.Payload, Details: t.lastRetained.Details, Options: by.addTo(t.lastRetained.Options),
	}, except)
}
