package broker

import (
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Eviction selects clients to disconnect. It is sent to all routers, because the cluster's session list lacks HTTP event streams,
// sessions that are moving to another router, and those of routers that are out of reach. The zero value selects all clients.
type Eviction struct {
	Session          wamp.ID
	AuthID, AuthRole string
	// Killer is the session that has asked for the eviction. Reason and Message are for GOODBYE.
	Killer          wamp.ID
	Reason, Message string
	// At is the time of the kill if this router has learned of it late, and otherwise zero.
	At time.Time
}

// Precedes reports whether the eviction spares a client that was admitted at the given time, because it is older.
func (e Eviction) Precedes(admitted time.Time) bool { return !e.At.IsZero() && e.At.Before(admitted) }

// JoinedAt returns when the client's session has joined. It may be called from any goroutine.
func (c *Client) JoinedAt() time.Time { return time.UnixMicro(int64(c.joinedAt)) }

// Selects reports whether s matches the eviction's Session, AuthID and AuthRole. A zero field matches any session.
func (e Eviction) Selects(s *session.Session) bool {
	return (e.Session == 0 || e.Session == s.ID) && (e.AuthID == "" || e.AuthID == s.Identity.AuthID) &&
		(e.AuthRole == "" || e.AuthRole == s.Identity.Role.Name)
}

// evictionTopic is the internal topic on which routers send each other an Eviction. Clients cannot publish to it. No
// subscriber is eligible for its events, so no client receives them.
const evictionTopic = "wamp.router.evict"

// OnEviction sets the function that disconnects the local clients that an Eviction selects. evict must not block. Call
// OnEviction before the broker is used.
func (b *Broker) OnEviction(evict func(Eviction)) { b.evict = evict }

// Evict ends the clients that v selects, on all routers. It waits until no later message can overtake the eviction, which could
// otherwise end a client that was allowed to connect after the kill. It returns an error if a router might never get the eviction.
func (b *Broker) Evict(v Eviction) *registry.Error {
	e := &events.Event{
		Topic: evictionTopic, Publication: wamp.RandomID(), Everywhere: true, Publisher: new(fanout.Publisher),
		Payload: wamp.Payload{Format: wamp.CBOR}, Options: wamp.MustDict(wamp.CBOR, v.options()),
	}
	b.revoke(&revocation{id: e.Publication, at: time.Now(), eviction: v.clone()}, false)
	b.realm.Publish(e)
	if e.Publisher.HasQueued() {
		e.Publisher.AwaitDelivery(nil)
	}
	return b.confirmRevocation(e.Publication)
}

// options returns the options of the event that carries the eviction.
func (e Eviction) options() map[string]any {
	return map[string]any{
		"eligible": []any{}, "session": uint64(e.Session), "authid": e.AuthID, "authrole": e.AuthRole,
		"killer": uint64(e.Killer), "reason": e.Reason, "message": e.Message,
	}
}

// parseEviction reads the result of Eviction.options.
func parseEviction(options wamp.Dict) Eviction {
	id, _ := options.Uint("session")
	killer, _ := options.Uint("killer")
	v := Eviction{Session: wamp.ID(id), Killer: wamp.ID(killer)}
	v.AuthID, _ = options.Str("authid")
	v.AuthRole, _ = options.Str("authrole")
	v.Reason, _ = options.Str("reason")
	v.Message, _ = options.Str("message")
	return v.clone()
}

// clone returns a copy whose strings share no memory with a message.
func (e Eviction) clone() Eviction {
	e.AuthID = strings.Clone(e.AuthID)
	e.AuthRole = strings.Clone(e.AuthRole)
	e.Reason = strings.Clone(e.Reason)
	e.Message = strings.Clone(e.Message)
	return e
}
