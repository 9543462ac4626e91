// Package cluster makes a set of replicas act as one dealer. A [Node] is one replica, and a [Realm] is
// the part of it that one realm uses. Dealer, broker and meta API pass registrations, calls,
// subscriptions and events to it, and it sends them to the replicas that need them. It does not handle
// WAMP sessions: the dealer implements [Callee] and [Caller] for them.
//
// Each package below it has one task:
//
//   - member: the names and protocol versions of replicas;
//   - membership: finding the replicas with memberlist;
//   - founding: when replicas that start may begin to serve;
//   - link: connections between replicas, which transport opaque frames;
//   - registry: the table of procedures, callees, topics and sessions that calls read;
//   - control: the protocol that writes that table, as steps without I/O.
//
// The node drives control with membership, links and the clock (node.go, nodelinks.go). Calls and events
// read the registry and never wait for a step of control (calls.go, deal.go, events.go).
//
// # Locks
//
// A call takes locks in this order, and may leave any out:
//
//  1. audits.mu or invocationIndex.building
//  2. waitingRoom.mu, of one realm; link readers only try it
//  3. departures
//  4. Procedure.RotationMu, of one procedure
//  5. arbiters.mu, then arbiter.mu
//  6. Order.mu
//  7. marks.mu
//  8. the locks of the dealer, in the methods of [Callee] and [Caller]
//  9. shards, bars, the inbox of a waitingRoom, budgets and the output of connections
//
// Calls never take Node.mu, and a step of control takes none of the first three.
package cluster
