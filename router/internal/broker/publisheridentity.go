package broker

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// publisherIdentityOption is the key of the event option in which routers send each other the identity of the publishing
// session.
const publisherIdentityOption = "author"

// publisherIdentity identifies the session that left a testament, or that published an event which may make an older session's
// testament obsolete. See successors.go.
type publisherIdentity struct {
	session    wamp.ID
	joinedAt   uint64 // when the session joined, in Unix microseconds by its router's clock
	authIDHash uint64 // a hash of the authid; 0 for all anonymous clients
	// hasAsked is true if the session has a testament on the event's topic, and so has asked the routers about its predecessors.
	hasAsked bool
	// publishedByRouter is true if the router publishes the event on a session's behalf, as it does for a testament. The client may
	// already have replaced that session with a new one.
	publishedByRouter bool
	// askedUpTo is set if hasAsked and publishedByRouter are. No session that has joined by then can have replaced this one.
	askedUpTo uint64
}

// authIDHash returns publisherIdentity.authIDHash of the session.
func (c *Client) authIDHash() uint64 {
	if who := &c.session.Identity; who.Method != auth.Anonymous {
		return xxhash.Sum64String(who.AuthID) | 1
	}
	return 0
}

// ownIdentity returns the identity to attach to an event that the session publishes itself. topic is nil if the session has no
// testament on the event's topic.
func (c *Client) ownIdentity(topic *testamentTopic) publisherIdentity {
	return publisherIdentity{session: c.session.ID, joinedAt: c.joinedAt, authIDHash: c.authIDHash(), hasAsked: topic != nil}
}

// identityOnBehalf returns the identity to attach to an event that the router publishes for the session on the topic of a testament.
func (c *Client) identityOnBehalf(topic *testamentTopic) publisherIdentity {
	by := c.ownIdentity(topic)
	by.publishedByRouter = true
	by.askedUpTo = c.broker.testators.askedUpTo(topic)
	return by
}

// An encoded identity has four numbers, followed by a byte of flags. Stored events can have further bytes.
const (
	publisherIdentitySize = 4*8 + 1
	publishedByRouterFlag = 1
	hasAskedFlag          = 2
)

// addTo returns a copy of an event's options that includes this publisher identity. It removes the options that name the
// publishing router and its previous event, so that the history treats the event as new.
func (i publisherIdentity) addTo(options wamp.Dict) wamp.Dict {
	raw := make([]byte, 0, publisherIdentitySize)
	for _, n := range [...]uint64{uint64(i.session), i.joinedAt, i.authIDHash, i.askedUpTo} {
		raw = binary.BigEndian.AppendUint64(raw, n)
	}
	var flags byte
	if i.publishedByRouter {
		flags |= publishedByRouterFlag
	}
	if i.hasAsked {
		flags |= hasAskedFlag
	}
	raw = append(raw, flags)
	w := wamp.StartDict(cmp.Or(options.Format, wamp.MessagePack), make([]byte, 0, len(options.Raw)+2*publisherIdentitySize))
	for key, value := range options.All() {
		if key != publisherIdentityOption && key != originOption && key != previousOption {
			w.Value(key, value)
		}
	}
	w.Str(publisherIdentityOption, base64.StdEncoding.EncodeToString(raw))
	return w.Dict()
}

// publisherIdentityOf decodes the identity of the publishing session from the options of e. It returns false if e is nil or carries
// none.
func publisherIdentityOf(e *events.Event) (publisherIdentity, bool) {
	if e == nil || len(e.Options.Raw) < publisherIdentitySize {
		return publisherIdentity{}, false
	}
	text, _ := e.Options.Str(publisherIdentityOption)
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(raw) < publisherIdentitySize {
		return publisherIdentity{}, false
	}
	number := func(i int) uint64 { return binary.BigEndian.Uint64(raw[8*i:]) }
	flags := raw[publisherIdentitySize-1]
	return publisherIdentity{
		session: wamp.ID(number(0)), joinedAt: number(1), authIDHash: number(2), askedUpTo: number(3),
		publishedByRouter: flags&publishedByRouterFlag != 0, hasAsked: flags&hasAskedFlag != 0,
	}, true
}
