// Package session handles the WAMP session of one connection: its handshake, the order of its messages,
// and its end. It passes valid requests to a [Handler], which the router provides. A message that
// violates the protocol ends the session with ABORT, and affects no other session.
//
// [Protocol] is the state machine of the session and does no I/O. [Session] runs it on a connection. One
// goroutine reads the connection and calls the Handler, so that the requests of a session are handled in
// order.
//
// A request that must wait is copied to the session's *inbox*, a queue of 1 MiB, so that the router can keep reading the
// connection (inbox.go). A PUBLISH or CALL waits there for an authorizer (decide.go), for call memory, or until the
// session's earlier registrations and subscriptions are in effect (changes.go).
package session
