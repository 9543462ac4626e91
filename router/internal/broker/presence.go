package broker

import (
	"slices"
	"sync"
	"time"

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
	announcement     Announcement
	addedAt          uint64         // when the session added its first testament on the topic, in Unix microseconds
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
	t := &testamentTopic{
		name: testament.Topic, addedAt: uint64(time.Now().UnixMicro()), authorizerAnswer: answer,
		announcement: c.newAnnouncement(testament.Topic, testament.Payload.Args, testament.Payload.Kwargs),
	}
	c.rememberLastRetained(t)
	c.broker.testators.add(c, &t.announcement)
	p.topics = append(p.topics, t)
	return t
}

// pruneTestamentTopics stops tracking the topics that none of the given testaments uses, and returns them. The caller must remove
// them from Broker.testators.
func (c *Client) pruneTestamentTopics(testaments []testament) (unused []*testamentTopic) {
	p := c.testamentTopics()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.topics = slices.DeleteFunc(p.topics, func(t *testamentTopic) bool {
		used := slices.ContainsFunc(testaments, func(x testament) bool { return x.event.Topic == t.name })
		if !used {
			unused = append(unused, t)
		}
		return !used
	})
	return unused
}

// rememberLastRetained stores the topic's last retained event in t, if this session published it and it is small enough.
// Otherwise it stores nil.
func (c *Client) rememberLastRetained(t *testamentTopic) {
	store := &c.broker.retained
	store.mu.RLock()
	last := store.last(t.name)
	store.mu.RUnlock()
	t.lastRetained = nil
	if by, ok := publisherIdentityOf(last); ok && by.session == c.session.ID && eventSize(last) <= maxRepublishedEventSize {
		t.lastRetained = last
	}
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
	by := c.ownIdentity(topic)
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
	by := c.identityOnBehalf(t)
	var except *Client
	if _, excluded := t.lastRetained.Options.Get(publisherOption); excluded {
		except = c
	}
	c.broker.publishForSession(&events.Event{
		Topic: t.name, Publication: wamp.RandomID(), Payload: t.lastRetained.Payload, Details: t.lastRetained.Details, Options: by.addTo(t.lastRetained.Options),
	}, except)
}
