package broker

import (
	"fmt"
	"log/slog"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Scope determines when a testament is published (WAMP advanced profile, "Testaments"). The router has no session
// resumption, so testaments of both scopes are published when the session ends, Detached first.
type Scope uint8

const (
	Destroyed Scope = iota
	Detached
)

// ParseScope parses the "scope" argument of the testament procedures. The empty string means Destroyed.
func ParseScope(s string) (Scope, error) {
	switch s {
	case "", "destroyed":
		return Destroyed, nil
	case "detached":
		return Detached, nil
	}
	return 0, fmt.Errorf("unknown scope %.40q: use destroyed or detached", s)
}

// testaments holds the testaments of one session. Only the goroutine that reads the session's connection accesses it, except
// for the field topics.
type testaments struct {
	list       []testament // in the order in which they were added
	bytes      int
	lastNumber uint64

	topics testamentTopics
}

type testament struct {
	number           uint64
	scope            Scope
	bytes            int
	event            *events.Event
	authorizerAnswer *access.Answer
}

// testamentNumberBase maps a scope to the base from which its testaments are numbered. All numbers have the same number of digits,
// and the scope that is published first has the smaller numbers.
var testamentNumberBase = [...]uint64{Detached: 1 << 50, Destroyed: 1 << 51}

// AddTestament stores an event that is published when the session ends or its replica fails. The
// options are those of PUBLISH. Options and payload are copied.
func (c *Client) AddTestament(topic string, payload wamp.Payload, given wamp.Dict, scope Scope) *registry.Error {
	o, err := parseClientOptions(given)
	if err != nil {
		return &registry.Error{URI: wamp.ErrInvalidArgument, Message: "publish_options: " + err.Error()}
	}
	if o.passthru && !c.session.Has(session.PublisherPPT) {
		return &registry.Error{URI: wamp.ErrInvalidArgument, Message: "publish_options: ppt_scheme is for publishers that announced payload_passthru_mode"}
	}
	if refusal := c.checkPublish(topic, &o, given); refusal != nil {
		return refusal
	}
	if err := c.verifyAudience(topic, &o, given); err != nil {
		return &registry.Error{URI: wamp.ErrInvalidArgument, Message: "publish_options: " + err.Error()}
	}
	e := events.Event{Topic: topic, Publication: wamp.RandomID(), Payload: payload}
	c.setDetailsAndOptions(&e, &o, given)
	if o.unapplied != nil {
		return &registry.Error{URI: o.unapplied.URI, Message: "publish_options: " + o.unapplied.Message}
	}
	if o.retain {
		c.markOwner(&e)
	}
	own := cloneEvent(&e)
	own.Everywhere = false
	if c.testaments.Load() == nil {
		c.testaments.Store(&testaments{})
		c.broker.hadPublisher.Store(true)
	}
	t := c.testaments.Load()
	limits := &c.broker.limits
	size := eventSize(own)
	if len(t.list) >= limits.Testaments || t.bytes+size > limits.TestamentBytes {
		return &registry.Error{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
			"a session may have at most %d testaments, of %d bytes in total: flush some first", limits.Testaments, limits.TestamentBytes)}
	}
	if err := limits.Lasting.Take(size); err != nil {
		c.broker.counts.refusedForMemory.Add(1)
		return &registry.Error{URI: wamp.ErrUnavailable, Message: err.Error()}
	}
	own.Options = c.identityOnBehalf(c.addTestamentTopic(own, o.authorizerAnswer)).addTo(own.Options)
	if o.retain {
		markTestament(own)
	}
	t.lastNumber++
	c.hasTestaments.Store(true)
	t.bytes += size
	number := testamentNumberBase[scope] + t.lastNumber
	t.list = append(t.list, testament{number: number, scope: scope, bytes: size, event: own, authorizerAnswer: o.authorizerAnswer})
	content := encodeTestament(own, &c.session.Identity, c.broker.clock.next())
	c.broker.realm.SetTestament(cluster.Testament{
		Session: c.session.ID, Number: number, Content: withAuthorizer(content, o.authorizerAnswer),
	})
	return nil
}

// LastTestament returns the publication id of the newest testament, or 0.
func (c *Client) LastTestament() wamp.ID {
	if c.testaments.Load() == nil {
		return 0
	}
	if list := c.testaments.Load().list; len(list) > 0 {
		return list[len(list)-1].event.Publication
	}
	return 0
}

// FlushTestaments removes the testaments of a scope, and returns how many there were.
func (c *Client) FlushTestaments(scope Scope) int {
	t := c.testaments.Load()
	if t == nil {
		return 0
	}
	before := len(t.list)
	t.list = slices.DeleteFunc(t.list, func(x testament) bool {
		if x.scope != scope {
			return false
		}
		t.bytes -= x.bytes
		c.broker.limits.Lasting.Give(x.bytes)
		c.broker.realm.RemoveTestament(c.session.ID, x.number)
		return true
	})
	c.hasTestaments.Store(len(t.list) > 0)
	c.broker.testators.remove(c, c.pruneTestamentTopics(t.list))
	return before - len(t.list)
}

// HasTestaments reports whether the session has testaments. It may be called from any goroutine.
func (c *Client) HasTestaments() bool { return c.hasTestaments.Load() }

// publishTestaments publishes each of the session's testaments that is still authorized, and then discards them all.
func (c *Client) publishTestaments() {
	if c.testaments.Load() == nil {
		return
	}
	topics := c.pruneTestamentTopics(nil)
	reachable := true // false once the authorizer could not be reached
	for _, scope := range []Scope{Detached, Destroyed} {
		for _, t := range c.testaments.Load().list {
			if t.scope != scope {
				continue
			}
			r := access.Request{Action: auth.Publish, URI: t.event.Topic}
			if reachable && c.session.Outdated(r, t.authorizerAnswer) {
				t.authorizerAnswer, reachable = c.session.Reconsider(r, t.authorizerAnswer)
			}
			if !access.Decide(c.session.Role(), r, t.authorizerAnswer).Allows(auth.Publish) {
				c.broker.logDroppedTestament(slog.LevelWarn, t.event, testamentForbidden)
				continue
			}
			// After a GOODBYE the client expects its testaments now. Publish them like ordinary events of the session,
			// because an event that is marked as a testament can be suppressed when the client has a newer session.
			by := c.ownIdentity(nil)
			if !c.session.SaidGoodbye() {
				at := slices.IndexFunc(topics, func(topic *testamentTopic) bool { return topic.name == t.event.Topic })
				by = c.identityOnBehalf(topics[at])
			}
			t.event.Options = by.addTo(t.event.Options)
			if !c.broker.publishForSession(t.event, nil) {
				c.broker.logDroppedTestament(slog.LevelInfo, t.event, testamentObsolete)
			}
		}
	}
	c.broker.testators.remove(c, topics)
	c.broker.limits.Lasting.Give(c.testaments.Load().bytes)
	c.testaments.Store(nil)
}

// Testament delivers the testament of a session whose replica has failed to the subscribers on this
// replica. The other replicas do the same.
func (b *Broker) Testament(content []byte) {
	e, role, ok := decodeTestament(content)
	if !ok || b.access == nil {
		return
	}
	r := access.Request{Action: auth.Publish, URI: e.Topic}
	authID, _ := wamp.Dict{Format: wamp.MessagePack, Raw: content}.Str("authid")
	if !access.Decide(b.access.Load().Role(role).ForClient(authID, testamentAttributes(content)), r, authorizerOf(content)).Allows(auth.Publish) {
		b.logDroppedTestament(slog.LevelWarn, e, testamentForbidden)
		return
	}
	by, named := publisherIdentityOf(e)
	o, err := parseForDelivery(e.Options, b.rules())
	if err != nil || named && b.isSessionOpen(by.session) { // an open session means that its router has rejoined the cluster
		return
	}
	b.recentPublishers.mu.Lock()
	if named {
		// The sessions that are known here have asked the lost router, or have waited for this testament.
		by.askedUpTo = max(by.askedUpTo, b.newestPublisher(e.Topic, by.authIDHash))
		e.Options = by.addTo(e.Options)
	}
	e.Stamp = b.testamentTimestamp(e)
	_, repeated := b.deliverKeepingNewerRetained(e, &o, nil)
	b.recentPublishers.mu.Unlock()
	b.export(e, o.audience)
	b.exportRedelivered(repeated)
}

// testamentTimestamp returns a timestamp that makes the testament e the last stored event of its topic. Routers that store the
// same events compute the same timestamp, because none uses its own clock.
func (b *Broker) testamentTimestamp(e *events.Event) uint64 {
	stamp := e.Stamp
	b.retained.mu.RLock()
	stamp = max(stamp, b.retained.newest(e.Topic)+1)
	known := b.retained.timestampOf(e)
	b.retained.mu.RUnlock()
	newest, remembered := b.history.Load().newest(e)
	if known = max(known, remembered); known > 0 {
		return known // the testament was already received from another router
	}
	return max(stamp, newest+1)
}

// encodeTestament encodes a testament as one MessagePack dictionary. It contains the parts of e unchanged, the client's
// identity, and stamp, the time at which the testament was added.
func encodeTestament(e *events.Event, who *auth.Identity, stamp uint64) []byte {
	d := wamp.MustDict(wamp.MessagePack, map[string]any{
		"topic": e.Topic, "publication": uint64(e.Publication), "role": who.Role.Name, "authid": who.ProvenAuthID(), "stamp": stamp,
		"format":  uint64(e.Payload.Format),
		"details": e.Details.Raw, "details_format": uint64(e.Details.Format),
		"options": e.Options.Raw, "options_format": uint64(e.Options.Format),
		"args": e.Payload.Args, "kwargs": e.Payload.Kwargs,
	})
	if who.Attributes == nil {
		return d.Raw
	}
	// Include all attributes, because the role may depend on different attributes by the time the testament is published.
	return extendDict(d, wamp.MessagePack, nil, func(w *wamp.DictWriter) { who.Attributes.AddTo(w, "attributes") }).Raw
}

// testamentAttributes reads the attributes of a session from its encoded testament.
type testamentAttributes []byte

// Get returns the value of the session's attribute with this name. It implements permissions.Attributes.
func (content testamentAttributes) Get(name string) string {
	field, ok := wamp.Dict{Format: wamp.MessagePack, Raw: content}.Get("attributes")
	if !ok {
		return ""
	}
	all, _ := field.Dict()
	value, _ := all.Str(name)
	return value
}

func decodeTestament(content []byte) (e *events.Event, role string, ok bool) {
	d := wamp.Dict{Format: wamp.MessagePack, Raw: content}
	fields, err := d.Decode()
	if err != nil {
		return nil, "", false
	}
	raw := func(key string) []byte {
		b, _ := fields[key].([]byte)
		if len(b) == 0 {
			return nil
		}
		return b
	}
	number := func(key string) uint64 {
		n, _ := fields[key].(int64)
		return uint64(n)
	}
	e = &events.Event{
		Publication: wamp.ID(number("publication")),
		Stamp:       number("stamp"),
		Details:     wamp.Dict{Format: wamp.Format(number("details_format")), Raw: raw("details")},
		Options:     wamp.Dict{Format: wamp.Format(number("options_format")), Raw: raw("options")},
		Payload:     wamp.Payload{Format: wamp.Format(number("format")), Args: raw("args"), Kwargs: raw("kwargs")},
	}
	e.Topic, _ = fields["topic"].(string)
	role, _ = fields["role"].(string)
	return e, role, e.Topic != ""
}

// withAuthorizer returns the encoded testament content with the name of the authorizer that allowed it. If answer is nil,
// content is unchanged.
func withAuthorizer(content []byte, answer *access.Answer) []byte {
	if answer == nil {
		return content
	}
	return extendDict(wamp.Dict{Format: wamp.MessagePack, Raw: content}, wamp.MessagePack, nil, func(w *wamp.DictWriter) {
		w.Str("authorizer", answer.By.Procedure)
		w.Str("authorizer_realm", answer.By.Realm)
	}).Raw
}

// authorizerOf returns the authorizer's permission that withAuthorizer stored in an encoded testament, or nil.
func authorizerOf(content []byte) *access.Answer {
	d := wamp.Dict{Format: wamp.MessagePack, Raw: content}
	procedure, ok := d.Str("authorizer")
	if !ok {
		return nil
	}
	realm, _ := d.Str("authorizer_realm")
	return &access.Answer{By: auth.Authorizer{Realm: realm, Procedure: procedure}, May: auth.Publish}
}
