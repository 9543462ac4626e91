// Package router assembles one replica: the port for clients, dealer and broker of each realm, its
// part of the cluster, its documents, and the administration port. Start runs a replica, and StartDev
// runs several in one process. Replicas share no global state.
//
// The goroutine of a connection reads a message (package session) and passes it to the session's
// handler (internal/server/realms). The handler passes it to dealer or broker, which use router/cluster.
//
// # Starting and stopping
//
// A router joins a cluster that serves, and is ready when it has every list and owns its share of the slots. The log-in
// of a client that connects earlier waits for that, until 2 s after the start. Package founding decides what happens
// when no router serves yet.
//
// A router that is told to stop is unready at once and serves on for drainDelay. Then it hands over its slots, lets its
// open calls end, and closes its sessions in waves (drain.go, session/goaway.go). Package departure finds the moment
// for each session.
//
// # Speed
//
// About half the cost of a call is in the kernel: reads, writes and wake-ups. So the design reduces their number.
//
//   - Frames are gathered in pooled memory, and one write sends all that is there (package backlog).
//   - The event loop writes to each destination once a turn (package eventloop).
//   - Outside of the loop, a message that arrived alone is written by the goroutine that read it. After several
//     messages the writer goroutines are woken, which combine more. A reader flushes what it has promised before it
//     reads again or blocks (backlog.Via), and yields after 64 frames of one read (transport/inbound.go).
//   - Payloads are checked in one loop without recursion, JSON with AVX2 where the processor has it (package scan).
//   - An idle connection has no writer goroutine. In the event loop it has no reader and no buffer either. After a
//     burst of clients or registrations the router collects garbage once and returns memory to the system (memory.go).
//   - Registrations and subscriptions that arrive together share their messages to the other routers, and the writes of
//     their answers (package cluster/internal/core).
//   - With many procedures the garbage collector runs more often, but not while their number changes fast (collector.go).
//   - Large buffers are copied in pieces, and at most half of the processors copy at a time (package semaphore).
//
// Otherwise GOGC, GOMAXPROCS and the sizes of buffers have no better setting than their defaults. The number of busy readers
// is not limited, because a limit raises the p99 of other clients.
package router
