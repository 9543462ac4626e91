// Package waiting decides when a call that could not be delivered is sent, and in which order.
//
// # The problem
//
// A call cannot be delivered while its procedure has no callee, or while all callees are full. A callee is full at its
// limit of concurrency, or while its connection takes no more data. The callers of one callee are connected to several
// routers, and no router sees all of their calls.
//
// Still, the oldest call should go first, each caller's calls must keep their order, and no callee should idle while a
// call waits. One queue for the whole cluster would do that, but all payloads would pass through one router, and would be
// lost with that router.
//
// So a call waits at its caller's router, and only small messages cross the cluster. The caller's router decides which of
// its calls is next. The callee's router decides which router is next.
//
// # Words
//
// At the caller's router:
//
//   - A [Queue] holds the waiting calls of one procedure. The queues of a realm form a [Machine], which does its work in
//     steps ([Machine.Step]).
//   - A sub-queue holds the calls of a queue that wait for the same thing, such as any callee, or the callee that their key
//     selects. If the first call of a sub-queue cannot be sent, none can.
//   - A flow is a group of callers whose calls get one share under queue.fairness, such as a tenant.
//   - A callee is blocked for a queue after it had no room for a call. The queue then sends it calls only with a credit,
//     which is a permission from the callee's router.
//   - A [CreditRequest] asks for room at one blocked callee. It says how many calls wait, and how long the oldest has
//     waited.
//
// At the callee's router:
//
//   - A place is the room for one call at a callee. A callee with a concurrency of 4 has four places.
//   - An [Arbiter] divides the places of one callee among the routers.
//   - The arbiter stores the latest credit request of each router.
//   - A [Credit] answers a credit request. It reserves places for some calls of the requesting router.
//
// Only if queue.share is Time (usage.go):
//
//   - Competitors share the same places. They are the flows of a queue, the routers at an arbiter, or the procedures of a
//     session.
//   - A router's weight is its number of flows. Any other competitor has the weight 1.
//   - A competitor's usage record records how many places it holds, whether it waits for more, its weight, and its level.
//     The level is the time for which the competitor has held places, divided by its weight. A competitor that has been idle
//     is raised to the level of the others, so it cannot save up time.
//   - A usage table holds the usage records of one set of competitors.
//
// # Example: one waiting call
//
// A caller at router C calls a procedure whose only callee is at router A, and is full.
//
//  1. Package calls sends the call without asking for room, and A returns it. C puts it into the procedure's queue
//     ([Machine.Requeue]). A call that finds other calls waiting is queued at once ([Machine.Add]).
//  2. The machine routes the call ([Queue.route]). The callee has no room, so the call enters a sub-queue in the state
//     [ForCapacity], and the queue sends a credit request to A.
//  3. The callee's arbiter stores the request of C beside those of other routers ([Arbiter.SetRequest]).
//  4. The callee answers a call, which frees a place. The arbiter reserves the place for the request with the oldest call,
//     and sends that router a credit ([Arbiter.Grant]).
//  5. When C gets the credit ([Machine.ApplyCredit]), its queue sends the first call of the sub-queues that wait for this callee.
//     The function compare in call.go defines "first", which is normally the oldest call. At A, the call takes the reserved
//     place ([Arbiter.Admit]).
//  6. C sends another request, which releases the credit: it returns unused places, and asks for the calls that still wait.
//
// So a call is sent when its router's request has the oldest call, and the call is first in that router's queue. With
// several callees, the queue sends a credit request for each eligible callee, and uses the first credit that arrives.
//
// A call is sent without a credit only if its callee is not blocked ([Queue.BlockedReason]), and the call has waited neither for
// room nor among more than [CreditBytes] of held calls ([Call.NeedsCredit]). Calls that are released together in several
// queues share a credit. Credit requests and credits can be lost when a link breaks. Therefore
// queues repeat their requests, and the arbiter drops a request that is not repeated.
//
// A call without any callee waits in the state [ForCallee], and is routed again when the callees change. It uses up its hold
// time only while it is in that state and no callee is reachable. CANCEL, the timeout and the end of the caller's session
// end a call in any state. A procedure has a queue only while calls wait, a callee is known to be full, or a flow is being
// charged for a running call.
//
// # Overload
//
// With spec.queue (policy.go), a queue refuses calls that have waited too long at a concurrency limit (timeout.go).
// Further fields change who is next in points 4 and 5:
//
//   - With fairness, the flows of a queue take turns (flows.go), and an arbiter serves routers in proportion to their flows
//     instead of by age (weights.go).
//   - With instanceConcurrency, an [InstanceArbiter] divides the places of a session among the arbiters of its procedures.
//   - With share: Time, a free place goes to the competitor that holds the fewest places for its weight. In a tie, the
//     lowest level wins (usage.go).
//
// A procedure without these fields has none of that state.
//
// # The machine and its driver
//
// The machine does no I/O, reads no clock, takes no lock and starts no goroutine. Its driver, calls/queues.go, passes inputs
// to it, calls [Machine.Step], and sets one timer for [Machine.Deadline]. The outputs are method calls on [Router] and
// [Request], not a returned list of actions, because the result of one delivery decides the next delivery.
//
// The machine does not choose callees itself, but asks the [Request]. So the same code, in calls/choose.go, chooses for
// waiting calls and for all other calls.
//
// # Order: refusals and probes
//
// Calls are sent without asking for room first, which saves a round trip. When a router returns one, later calls may be in
// flight behind it. The router returns those too ([OrderGuard]). The queue sends a probe behind them on every path, and
// sends no call until all probes are answered. Links keep their order, so by then every call is either delivered or back in
// the queue, which sorts them. A queue also sends probes before its calls take another path, for example when another router
// begins to choose their callees.
//
// # Order across procedures
//
// WAMP orders the calls of one caller to one callee across procedures. An ordered list links such calls in different queues
// (callorder.go). Calls that wait for a missing or paused callee join those lists when they are released (release.go). While a
// pattern has no callee, each called URI has a queue of its own. All of them hand their calls to the pattern's queue before
// that sends one ([Queue.collectPatternCalls]).
//
// # Work
//
// A step sorts, routes and sends a bounded number of calls. A backlog that has to be routed again changes its state as a
// whole ([Queue.reroute]), and its calls are visited over the next steps. Two passes over a backlog always finish within one
// step, because other calls must not see a partial result: moving calls to the ordered lists of their new callees
// ([Queue.refreshOrderedCalls]), and comparing keys with a new callee. Neither routes a call.
//
// Adding a call, removing a call and applying a credit each cost O(log n) in the number of waiting calls, whatever the
// number of callees. A change of the callees costs O(callees). Waiting calls are routed again only if they wait for one
// specific callee, and the choice of that callee may have changed. A backlog moves to a new active callee as a whole
// (follow.go). When a callee joins, calls with keys are routed again only if their keys prefer the new callee (keys.go). The
// queues that a new pattern affects are found in an index (patterns.go). Package growth tests these bounds.
//
// The invariants are documented at the fields to which they apply. [Check] verifies them, and the simulation calls
// it after each step.
package waiting
