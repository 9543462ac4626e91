// Package router assembles one router from its parts: the client listener, the dealer and broker of each realm, the cluster
// node, the documents (realms, services and procedures), and the administration port. Start runs a router, and StartDev runs
// several in one process. Routers share no global state except the GC setting.
//
// The goroutine of a connection reads a message (package session) and passes it to the session's
// handler (internal/realms). The handler passes it to dealer or broker, which use router/internal/cluster.
//
// # Starting and stopping
//
// A starting router joins the routers that already serve. It is ready when it has received the registration lists of all of
// them, and owns its share of the slots, the hash buckets that assign procedures to routers. If a client connects earlier,
// its log-in waits for the join, at most until 2 s after the start. Package founding decides what happens when no router
// serves yet.
//
// A router that is told to stop becomes unready at once, and keeps serving for drainDelay. Then it hands the procedures that
// it coordinates over to other routers, lets its open calls end, and closes its sessions in batches (drain.go,
// session/goaway.go). Package departure chooses when to close each session.
//
// # Speed
//
// About half the cost of a call is in the kernel: reads, writes and wake-ups. So the design reduces their number.
//
//   - Outgoing frames are gathered in pooled buffers, and one write sends all gathered frames (package backlog).
//   - The event loop writes to each destination once per pass over the connections (package eventloop).
//   - Outside of the loop, a message that arrived alone is written by the goroutine that read it. If several messages
//     arrived together, the writer goroutines are woken, which batch more. A reader flushes the writes that it has deferred
//     before it reads again or blocks (backlog.Via), and yields after 64 frames of one read (transport/inbound.go).
//   - Payloads are checked in one loop without recursion, JSON with AVX2 where the processor supports it (package scan).
//   - An idle connection has no writer goroutine. In the event loop it has no reader and no buffer either. After a burst of
//     clients or registrations the router collects garbage once and returns memory to the system (memory.go).
//   - Periodic work shares its wake-ups (package timegrid), and the cluster protocol leaves out ticks while nothing waits for
//     one (control.Machine.MayRest).
//   - An event is encoded and compressed once for all its subscribers (transport.Shared).
//   - Registrations and subscriptions that arrive together are batched, both in the messages to the other routers and in the
//     writes of their answers (package core).
//   - With many procedures the GC runs more often, but not while their number changes fast (gc.go). With a small heap,
//     wamp-router serve makes it run less often (container.KeepMinimumHeap).
//   - Large buffers are copied in pieces, and at most half of the processors copy at a time (package budget).
//
// Apart from that, no setting of GOGC, GOMAXPROCS or the buffer sizes is better than the default. The number of reader
// goroutines that work at the same time is not limited, because a limit raises the p99 latency of other clients.
package router
