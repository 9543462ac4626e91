package broker

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// authorOption is the option that holds the author of an event between replicas. Older routers ignore it.
const authorOption = "author"

// author identifies the session behind a testament, or behind a publication that may succeed one. See successors.go.
type author struct {
	session wamp.ID
	joined  uint64 // in microseconds since 1970, by the clock of its replica
	client  uint64 // a hash of the authid; 0 for all anonymous clients
	// testament is a hash of the client, the topic and the payload of the session's first testament on the topic, or 0.
	testament uint64
	// instance is a hash of the name of the instance. It is 0 if there is none, and in the events of older routers.
	instance uint64
	// late reports that the router publishes the event for a session whose client may have given that session up.
	late bool
}

// authorOn returns the author of the session's events on a topic, which is nil if the session has no testament there.
func (c *Client) authorOn(topic *presenceTopic) author {
	a := author{session: c.session.ID, joined: c.joined}
	if who := &c.session.Identity; who.Method != auth.Anonymous {
		a.client = xxhash.Sum64String(who.AuthID) | 1
	}
	if name := c.session.Identity.Instance; name != "" {
		a.instance = xxhash.Sum64String(name) | 1
	}
	if topic != nil {
		a.testament = topic.testament ^ a.client<<1
	}
	return a
}

// isSiblingOf reports whether two sessions are known to be different clients, although they may log in alike: both their
// instances and their testaments differ. Either alone can change when a device restarts.
func (a author) isSiblingOf(other author) bool {
	differ := func(x, y uint64) bool { return x != 0 && y != 0 && x != y }
	return differ(a.instance, other.instance) && differ(a.testament, other.testament)
}

// testamentHash returns the part of author.testament that follows from the event. It is odd.
func testamentHash(e *cluster.Event) uint64 {
	var h xxhash.Digest
	h.Reset()
	_, _ = h.WriteString(e.Topic)
	_, _ = h.Write(e.Payload.Args)
	_, _ = h.Write(e.Payload.Kwargs)
	return h.Sum64() | 1
}

// An encoded author has authorSize bytes, followed by instanceSize bytes if it has an instance.
const (
	authorSize   = 4*8 + 1
	instanceSize = 8
)

// addTo returns options with the author, and without the place that the event has in a journal.
func (a author) addTo(options wamp.Dict) wamp.Dict {
	raw := make([]byte, 0, authorSize+instanceSize)
	for _, n := range [...]uint64{uint64(a.session), a.joined, a.client, a.testament} {
		raw = binary.BigEndian.AppendUint64(raw, n)
	}
	raw = append(raw, 0)
	if a.late {
		raw[authorSize-1] = 1
	}
	if a.instance != 0 {
		raw = binary.BigEndian.AppendUint64(raw, a.instance)
	}
	w := wamp.StartDict(cmp.Or(options.Format, wamp.MessagePack), make([]byte, 0, len(options.Raw)+2*authorSize))
	for key, value := range options.All() {
		if key != authorOption && key != originOption && key != previousOption {
			w.Value(key, value)
		}
	}
	w.Str(authorOption, base64.StdEncoding.EncodeToString(raw))
	return w.Dict()
}

// authorOf returns the author of an event. It reports false if the event names none, or is nil.
func authorOf(e *cluster.Event) (author, bool) {
	if e == nil || len(e.Options.Raw) < authorSize {
		return author{}, false
	}
	text, _ := e.Options.Str(authorOption)
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(raw) < authorSize {
		return author{}, false
	}
	number := func(i int) uint64 { return binary.BigEndian.Uint64(raw[8*i:]) }
	by := author{session: wamp.ID(number(0)), joined: number(1), client: number(2), testament: number(3), late: raw[authorSize-1]&1 != 0}
	if len(raw) >= authorSize+instanceSize {
		by.instance = binary.BigEndian.Uint64(raw[authorSize:])
	}
	return by, true
}
