package broker

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Eviction selects clients to disconnect that are not in the cluster's session list: HTTP event streams, and sessions that
// are moving to another router. Their router is unknown, so an Eviction is sent to all routers. The zero value selects all
// such clients.
type Eviction struct {
	Session          wamp.ID
	AuthID, AuthRole string
	// Killer is the session that has asked for the eviction. Reason and Message are for GOODBYE.
	Killer          wamp.ID
	Reason, Message string
}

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

// Evict ends the HTTP event streams and moving sessions that v selects, on all routers. Unless v names one session, Evict
// waits until no later message can overtake the eviction. Otherwise a delayed eviction could end a client that was allowed
// to connect after the kill.
func (b *Broker) Evict(v Eviction) {
	e := &cluster.Event{
		Topic: evictionTopic, Publication: wamp.RandomID(), Everywhere: true, Payload: wamp.Payload{Format: wamp.CBOR},
		Options: wamp.MustDict(wamp.CBOR, map[string]any{
			"eligible": []any{}, "session": uint64(v.Session), "authid": v.AuthID, "authrole": v.AuthRole,
			"killer": uint64(v.Killer), "reason": v.Reason, "message": v.Message,
		}),
	}
	if v.Session == 0 {
		e.Publisher = new(fanout.Publisher)
	}
	b.handleEviction(e)
	b.realm.Publish(e)
	if e.Publisher.HasQueued() {
		e.Publisher.AwaitDelivery(nil)
	}
}

func (b *Broker) handleEviction(e *cluster.Event) {
	if b.evict == nil {
		return
	}
	id, _ := e.Options.Uint("session")
	v := Eviction{Session: wamp.ID(id)}
	v.AuthID, _ = e.Options.Str("authid")
	v.AuthRole, _ = e.Options.Str("authrole")
	killer, _ := e.Options.Uint("killer")
	v.Killer = wamp.ID(killer)
	reason, _ := e.Options.Str("reason")
	message, _ := e.Options.Str("message")
	v.Reason = strings.Clone(reason) // copy the strings, which outlive the event's buffer
	v.Message = strings.Clone(message)
	b.evict(v)
}
