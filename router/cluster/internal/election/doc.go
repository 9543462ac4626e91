// Package election decides which instance of a service, or which callee of a procedure with failover, should get the calls and
// run the background job. Each router runs one [Machine], a step function without I/O or a clock.
//
// # Words
//
// A router keeps a record of each registration of its sessions, and copies its records to the other routers over links; see
// package control. Another router is reachable while the link to it is up and not silent. A router's declarations are the
// WampServices and WampProcedures as it knows them, so they can differ between routers after an edit.
//
//   - An instance is a session that has procedures of a service. A pool is a service whose invoke is roundrobin or random.
//   - An election chooses among candidates: the callees of a procedure, or the instances of a service. Each candidate has a
//     record, which only its own router writes. Its place is its position in the order of first registration.
//   - A candidate is drained if spec.traffic gives it no calls, and barred if its role may not register a required procedure
//     (permission.go). Its record has one mark for both, and one for all causes of exclusiveness; marks.go tells them apart.
//   - Package tenure defines claim, tenure, term, scope, holder, lease and overlap. The scope of a tenure has the procedures
//     that its router declared for the election when it began. The holder gets the calls. In a pool all instances get calls,
//     so the election only decides who runs the job, among those that ask to.
//   - A holder resumes when it ends its tenure and claims again at once, to get a new term or scope.
//   - An election is strict if partitionPolicy is Majority, and it has failover.exclusive or belongs to a pool.
//
// # Phases
//
//	Standby → Claiming → Active ⇄ Stopping → Finishing → HandedOver → Standby
//
// In Claiming a candidate collects votes. In the next three phases it is the holder. In Active it may take the lease. In
// Stopping it still gets calls, and its job is asked to stop. In Finishing new calls wait for the open ones, except those that
// the open ones may depend on. In HandedOver it has named a successor, and waits up to 5 s for that one to be the holder.
// After the crash of a preferred instance, that time begins when its lease has run out.
// Finishing can return to Active, and every phase to Standby. phase.go has the table.
//
// Without an election, invoke chooses the callee. When a procedure gets an election, that callee goes from Standby to Active
// without a claim, only to finish its calls. Its tenure has no term. A router votes for it unless another callee already
// had the procedure in a term. When a procedure loses its election, the holder's tenure lasts until the calls with its term
// have ended, so that the next claim waits for them.
//
// # Rules
//
//  1. Choice. Package succession says who should be the holder: by health, procedures (comparison.go), preference and
//     place. The holder's router acts on that. Without a holder, the router of the chosen candidate does, and a named successor
//     comes first, then a candidate that resumes. A barred candidate never claims, and a drained one only as in rule 3.
//  2. Claim. The chosen candidate claims (claim.go). Package tenure decides whether it wins, and whether it gets the lease
//     (lease.go). That package proves P8 of docs/guarantees.md for any choice that this one makes. A claim also waits for
//     the votes of all reachable routers, for at most 2 s. A holder whose voters are only late is suspended, and keeps its
//     term. One that loses its majority resumes.
//  3. Handover. The holder's router always replaces the holder in the same steps: long calls run out (runout.go), the
//     job stops, the open calls finish, the tenure ends (handover.go). A session that is about to end asks for that
//     (leave.go). If the declarations give the holder another scope, it takes these steps and resumes. If they
//     merge elections into one service, those holders take each step together (grouping.go). Meanwhile a holder's session,
//     even a drained one, may claim a single procedure of that service that has no holder, as a stand-in (standin.go). It does
//     so if its job or open calls may be waiting for the procedure. It also does so if it has ended its tenure for the
//     procedure ahead of the others, so that no standby takes the procedure.
//
// # Progress
//
// These two rules are P9 of docs/guarantees.md:
//
//   - If a healthy instance stays connected, then within a bound that follows from the declared times, calls are answered, the job
//     runs, and each switchover and drain has ended.
//   - A drain, an ejection or an edit that is undone leaves nothing behind but the choice of the active instance: no bar, no
//     exclusiveness, and no timer.
//
// An instance is healthy if it is not drained, is not barred in favor of another role that has had an instance, has all procedures
// and a job that works, and is at a router that may serve. These refusals, bars, waits and back-offs apply all the same:
//
//   - A claim waits for the last lease, and for an instance that is away (places.go). In a strict election it needs a majority.
//   - A handover waits for calls and the job. A failback, and a session that is leaving, can wait without end. A switchover fails
//     if its successor is unfit, and without force if its time is over (runout.go, switchover.go).
//   - A failback waits for failbackAfter, and a challenger for settleTime. Both times grow with failures (history.go).
//   - A hung holder stays unless it is ejected, and one whose job fails stays unless it belongs to a pool (pooljob.go). With last,
//     and in the race of single, an instance that keeps crashing can take over after each restart.
//   - A listed procedure bars a role that a router has not seen as the latest holder. A bar from another role's registration
//     outlasts that registration. A session that has lost a registration with its permission gets no lease (permission.go).
//   - An exclusive holder that outlasts its declaration stays exclusive. So does one that claims beside the lease of a deleted
//     declaration (marks.go).
//
// The comment of each flag that outlasts a derivation must say what clears it.
//
// # Names in the code
//
// A seat is what only a candidate's own router knows about it. A territory has the tenures and the lease with the same election
// and scope. To regroup is to resume. A recalled job is one that is asked to stop.
//
// # Checks
//
// [Machine.Check] verifies a machine's state. search_test.go runs several machines through the scenarios of searchscenarios_test.go.
// Package simulation runs them with real records, links and calls, from random seeds. Its recoveries and crash loops, which
// package servicetest generates, judge progress.
package election
