package meta

import (
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These are the values of command.Do: the actions that a router can be asked to perform on one of its sessions.
const (
	doKill        = "kill"
	doMove        = "move"
	doRevoke      = "revoke"
	doUnsubscribe = "unsubscribe"
)

// command asks the router that a session is connected to for an action on that session. It is encoded as one CBOR
// dictionary, so that routers of different versions are compatible.
type command struct {
	Do      string
	Reason  string
	Message string
	// Match and URI identify the registration or subscription to revoke.
	Match wamp.Match
	URI   string
}

// encode returns the command as a CBOR dictionary.
func (c *command) encode() []byte {
	return wamp.MustDict(wamp.CBOR, map[string]any{
		"do": c.Do, "reason": c.Reason, "message": c.Message,
		"match": uint64(c.Match), "uri": c.URI,
	}).Raw
}

func decodeCommand(message []byte) (o command) {
	d := wamp.Dict{Format: wamp.CBOR, Raw: message}
	o.Do, _ = d.Str("do")
	o.Reason, _ = d.Str("reason")
	o.Message, _ = d.Str("message")
	match, _ := d.Uint("match")
	o.Match = wamp.Match(match)
	o.URI, _ = d.Str("uri")
	return o
}

// Message executes a command that a router sent to session id with Realm.SendToSession. It does nothing if the session has
// ended.
func (m *Meta) Message(id wamp.ID, message []byte) {
	s, callee, subscriber, ok := m.connected.Session(id)
	if !ok {
		return
	}
	switch o := decodeCommand(message); o.Do {
	case doKill:
		s.Evict(o.Reason, o.Message)
	case doMove:
		m.move(id)
	case doRevoke:
		callee.Revoke(m.realm.ProcedureID(o.Match, o.URI), o.Reason)
	case doUnsubscribe:
		for _, g := range subscriber.Grants() {
			if g.Match == o.Match && g.URI == o.URI {
				subscriber.Revoke(subscriber.GivenID(g.Match, g.URI), o.Reason)
			}
		}
	}
}
