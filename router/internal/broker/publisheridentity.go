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
	// testamentHash is a hash of the authid, the topic and the payload of the session's first testament on the event's topic. It
	// is 0 if the session has no testament there.
	testamentHash uint64
	// instanceHash is a hash of the client's instance name. It is 0 if the client has no such name.
	instanceHash uint64
	// publishedByRouter is true if the router publishes the event on a session's behalf, as it does for a testament. The client may
	// already have replaced that session with a new one.
	publishedByRouter bool
}

// publisherIdentityFor returns the publisher identity to attach to this session's events on topic, by which routers recognize obsolete
// testaments. topic is nil if the session has no testament on the event's topic.
func (c *Client) publisherIdentityFor(topic *testamentTopic) publisherIdentity {
	a := publisherIdentity{session: c.session.ID, joinedAt: c.joinedAt}
	if who := &c.session.Identity; who.Method != auth.Anonymous {
		a.authIDHash = xxhash.Sum64String(who.AuthID) | 1
	}
	if name := c.session.Identity.Instance; name != "" {
		a.instanceHash = xxhash.Sum64String(name) | 1
	}
	if topic != nil {
		a.testamentHash = topic.testamentHash ^ a.authIDHash<<1
	}
	return a
}

// isDifferentClient reports whether a and other are known to be different clients, even if they share an authid. Both their
// instance names and their testaments must differ, because either alone can change when a device restarts.
func (i publisherIdentity) isDifferentClient(other publisherIdentity) bool {
	differ := func(x, y uint64) bool { return x != 0 && y != 0 && x != y }
	return differ(i.instanceHash, other.instanceHash) && differ(i.testamentHash, other.testamentHash)
}

// testamentHash returns a hash of the topic and payload of e, by which equal testaments of different sessions are
// recognized. The result is always odd.
func testamentHash(e *events.Event) uint64 {
	var h xxhash.Digest
	h.Reset()
	_, _ = h.WriteString(e.Topic)
	_, _ = h.Write(e.Payload.Args)
	_, _ = h.Write(e.Payload.Kwargs)
	return h.Sum64() | 1
}

// The encoded identity of an event's publisher is publisherIdentitySize bytes long, plus instanceHashSize bytes if the client has an
// instance name.
const (
	publisherIdentitySize = 4*8 + 1
	instanceHashSize      = 8
)

// addTo returns a copy of an event's options that includes this publisher identity. It removes the options that name the
// publishing router and its previous event, so that the history treats the event as new.
func (i publisherIdentity) addTo(options wamp.Dict) wamp.Dict {
	raw := make([]byte, 0, publisherIdentitySize+instanceHashSize)
	for _, n := range [...]uint64{uint64(i.session), i.joinedAt, i.authIDHash, i.testamentHash} {
		raw = binary.BigEndian.AppendUint64(raw, n)
	}
	raw = append(raw, 0)
	if i.publishedByRouter {
		raw[publisherIdentitySize-1] = 1
	}
	if i.instanceHash != 0 {
		raw = binary.BigEndian.AppendUint64(raw, i.instanceHash)
	}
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
	by := publisherIdentity{session: wamp.ID(number(0)), joinedAt: number(1), authIDHash: number(2), testamentHash: number(3), publishedByRouter: raw[publisherIdentitySize-1]&1 != 0}
	if len(raw) >= publisherIdentitySize+instanceHashSize {
		by.instanceHash = binary.BigEndian.Uint64(raw[publisherIdentitySize:])
	}
	return by, true
}
