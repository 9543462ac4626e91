// Package cluster makes a set of routers act as one dealer and one broker. A [Node] is one router, and a [Realm] is
// the part of it that one realm uses. Dealer, broker and meta API pass registrations, calls, subscriptions and
// events to it, and it sends them to the routers that need them. It does not handle WAMP sessions: the dealer
// implements [Callee] and [Caller] for them.
//
// This package is not a public API.
//
// In exported names, a replica is a router by its stable name, and a member is one run of its process.
//
// This package contains the sockets, the goroutines and the exported names. The protocols are in the packages below it, each
// of which imports only those listed before it:
//
//   - member: the names and protocol versions of routers;
//   - founding: when routers that start may begin to serve;
//   - membership: finding the routers with memberlist;
//   - link: connections between routers, which transport opaque frames;
//   - internal/standing: the part of a registration that says whether its callee is active;
//   - registry: the table of procedures, callees, topics and sessions that calls and events read;
//   - control: the protocol that writes that table, as steps without I/O;
//   - internal/wire: the frames of calls and events;
//   - internal/peer: sending a frame to a member;
//   - internal/ordering: the order of a session's calls across paths;
//   - internal/calls: routing calls;
//   - internal/events: routing events;
//   - internal/barrier: the order of a session's calls and events with its on_join and on_leave;
//   - internal/core: control and calls joined to one router without I/O, which the simulation runs too.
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
