// Package waiting decides when a call that could not be delivered is sent, and in which order.
//
// A call waits at its caller's router, in the [Queue] of its procedure, so it survives the loss of any
// other router. The queues of a realm form a [Machine]. The machine does no I/O, reads no clock, takes no
// lock and starts no goroutine. Its driver, calls/queues.go, passes inputs to it, calls
// [Machine.Step], and sets one timer for [Machine.Deadline]. Outputs go through [Router] and [Request].
// They are calls and not a list, because the result of one delivery decides the next one.
//
// The machine has no rule of selection. It asks the [Request], and calls/choose.go answers for calls
// that wait and for those that do not.
//
// call.go has the states of a call. Only time in [ForCallee] without a reachable callee counts for the hold. CANCEL,
// the timeout and the end of the caller's session end a call in any state. A procedure has a queue only while calls
// wait, a callee is known to be full, or a flow is charged for a running call.
//
// # Order in a queue
//
// A queue divides its calls into lanes by what they wait for, and sends the first call of all lanes that can
// proceed. The function compare in call.go defines "first", and lists the rules that depend on it.
//
// # Room: tickets and credits
//
// A queue whose call finds a callee full takes a ticket for that callee, and sends it to the [Arbiter] at
// the callee's router. When the callee has room, the arbiter reserves it for the router with the oldest
// call and sends a [Credit]. The queue sends calls for the credit, and then a ticket that settles it. So
// payloads do not travel back and forth, and no router starves. Tickets and credits can be lost with a
// link. Therefore tickets are repeated, and the arbiter forgets those that are not.
//
// A call leaves without a credit only if both hold: the queue has no ticket for its callee ([Queue.Blocked]), and the
// call has not waited for room or in a large backlog before ([Call.NeedsCredit]).
//
// # Order: bars and recalls
//
// Calls are sent without asking for room first, which saves a round trip. When a router returns one,
// later calls may be in flight behind it. The router raises a bar ([Bars]) and returns those too. The
// queue sends a recall behind them on every path, and sends no call until all recalls are answered. Links
// keep their order, so by then every call is either delivered or back in the queue, which sorts them.
// A queue also recalls before its calls take another path, for example through a new owner.
//
// # Order across procedures: chains and gathering
//
// WAMP orders the calls of one caller to one callee across procedures. A chain links such calls in
// different queues (chains.go). While a pattern has no callee, each called URI has a queue of its own. All
// of them hand their calls to the pattern's queue before that sends one ([Queue.gather]).
//
// # Overload
//
// With spec.queue (policy.go), a queue refuses calls that have waited too long at a concurrency limit (timeout.go). With
// fairness, its flows take turns (flows.go), and arbiters weigh routers by their flows instead of by age (weights.go).
// With instanceConcurrency, an [InstanceArbiter] divides the room of a session among the arbiters of its procedures.
// With share: Time, all three divide time instead of calls (ledger.go).
// A procedure without these fields has none of that state.
//
// # Work
//
// A step sorts, routes and sends a bounded number of calls. A backlog that has to be routed again changes its state as
// a whole ([Queue.reroute]), and its calls are visited over the next steps. Two passes over a backlog are not divided,
// because other calls must not see half of their result: moving calls to the chains of their new callees
// ([Queue.refreshChains]), and comparing keys with a new callee. Neither routes a call.
//
// Adding or removing a call, and a credit, cost O(log n) in the number of waiting calls, whatever the number of
// callees. A change of the callees costs O(callees).
// Waiting calls are routed again only if they wait for one certain callee, and that may have changed. A backlog
// follows the active callee as a whole (follow.go). Calls with keys are compared with a new callee, and only
// those that it wins are routed again (keys.go). A new pattern finds its queues in an index (patterns.go).
// Package growth tests these bounds.
//
// The invariants stand at the fields that they bind. [Machine.Check] verifies them, and the simulation
// calls it after each step.
package waiting
