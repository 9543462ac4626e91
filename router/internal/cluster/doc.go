// Package cluster makes a set of routers act as one dealer and one broker. A [Node] is one router, and a [Realm] is
// the part of it that one realm uses. Dealer, broker and meta API pass registrations, calls, subscriptions and
// events to it, and it sends them to the routers that need them. It does not handle WAMP sessions: the dealer
// implements [Callee] and [Caller] for them.
//
// In exported names, a replica is a router by its stable name, and a member is one run of its process.
//
// This package contains the sockets, the goroutines and the clock. It finds the other routers with package gossip, and
// keeps what it knows of them in package registry. The protocols are in the packages below it, each of which imports only
// those listed before it:
//
//   - link: connections between routers, which transport opaque frames;
//   - control: the protocol that writes the registry and runs the elections of package election, as steps without I/O;
//   - fanout: events that several receivers share;
//   - waiting: the queues of calls that wait for a callee;
//   - wire: the frames of calls and events, and how they are sent;
//   - ordering: the order of a session's calls across paths;
//   - calls: routing calls;
//   - events: routing events;
//   - core: control and calls joined to one router without I/O, which the simulation runs too.
//
// A Node feeds the state machine in package core with gossip (node.go), messages from other routers (nodelinks.go) and the
// time (driver.go). Each input is processed under one mutex, which is called a step. The resulting callbacks and meta events
// are queued for separate goroutines, so a slow receiver delays no input.
//
// # Locks
//
// The core's mutex guards the state of package control. Routing a call or an event never takes it. Package calls documents
// the order of its own locks.
package cluster
