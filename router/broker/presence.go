package broker

import (
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/access"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Other replicas publish the testaments of a session when its replica is paused or cut off. If the session outlasts
// that, the retained event that it published last on a testament's topic is its true state, and is published again.

const (
	// earlyRetained is how many retained events of a session name their author although the session has no testament
	// on their topic: many clients publish their state first.
	earlyRetained = 8
	// maxStateSize is the size of the largest event that is kept to be published again.
	maxStateSize = 8 << 10
)

// presence has the topics of a session's testaments.
type presence struct {
	// mu is held while an event is published on one of them, so that an older state cannot follow a newer one.
	mu sync.Mutex
	// topics is changed only by the reading goroutine, which reads it without mu.
	topics []*presenceTopic
}

type presenceTopic struct {
	name      string
	testament uint64         // see testamentHash
	answer    *access.Answer // that allowed the testament
	state     *cluster.Event // shared with the store; nil if the session has retained no event
}

// presence returns nil before the first testament of the session.
func (c *Client) presence() *presence {
	if t := c.testaments.Load(); t != nil {
		return &t.presence
	}
	return nil
}

// presenceOn returns the entry of a topic on which the session has a testament, or nil.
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

// addPresence returns the entry for the topic of a new testament.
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

// announceTestament publishes that a named instance has added a testament after publishing its state. The other replicas
// need that to distinguish the instance from others with the same log-in. No subscriber is eligible for the event.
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

// keepPresence removes the topics that none of the testaments has.
func (c *Client) keepPresence(testaments []testament) {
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

// rememberState keeps the retained event of a topic if the session has published it, and reports whether it did.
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

// publishOwn is Broker.publish for a PUBLISH of the session.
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

// RestorePresence publishes again what the session has retained on the topics of its testaments. It reports whether
// that covers all testaments. It may be called from any goroutine.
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
