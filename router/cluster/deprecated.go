package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Unlist is the former name of UnregisterAll.
//
// Deprecated: Use UnregisterAll.
func (n *Node) Unlist(session wamp.ID) { n.UnregisterAll(session) }

// Again is the former name of Retry.
//
// Deprecated: Use Retry.
func (r *Realm) Again(c *Call) { r.Retry(c) }

// AskKept is the former name of RequestKeptEvents.
//
// Deprecated: Use RequestKeptEvents.
func (r *Realm) AskKept() { r.RequestKeptEvents() }

// Held is the former name of HeldCalls.
//
// Deprecated: Use HeldCalls.
func (r *Realm) Held() int { return r.HeldCalls() }

// Tell is the former name of SendToSession.
//
// Deprecated: Use SendToSession.
func (r *Realm) Tell(session wamp.ID, message []byte) bool { return r.SendToSession(session, message) }

// Timed is the former name of HasTimeouts.
//
// Deprecated: Use HasTimeouts.
func (r *Realm) Timed() bool { return r.HasTimeouts() }
