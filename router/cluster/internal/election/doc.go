// Package election decides which instance of a service, or which callee of a procedure with failover, gets the calls and may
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
//   - A candidate is drained if spec.traffic gives it no calls, and barred if its role may not register a required procedure.
//   - A claim is a candidate's attempt to win the votes of the routers. The winner is the holder, and gets the calls. In a pool
//     all instances get calls, so the election only decides who runs the job, among those that ask to.
//   - A tenure begins with a claim and lasts until the candidate is a standby again. It has a term, which is a number, and a
//     scope: the procedures that its router declared for the election when it began. The scope never changes.
//   - A holder resumes when it ends its tenure and claims again at once, to get a new term or scope.
//   - A lease is the right to run the job for leaseDuration. It has the term and the scope of the holder's tenure. It lasts
//     until it runs out or the callee releases it, even if the tenure, the session or the router ends first.
//   - Two tenures or leases overlap if they are in one election, or if their scopes have a procedure in common.
//   - An election is strict if partitionPolicy is Majority, and it has failover.exclusive or belongs to a pool.
//   - A router backs a tenure if it has voted for it on the present link, that vote counts (rule 7), and it has answered a
//     heartbeat or a link check that the tenure's router sent within the last 0.8 s.
//
// # Phases
//
//	Standby → Claiming → Active ⇄ Stopping → Finishing → HandedOver → Standby
//
// In Claiming a candidate collects votes. In the next three phases it is the holder. In Active it may take the lease. In
// Stopping it still gets calls, and its job is asked to stop. In Finishing new calls wait for the open ones, except those that
// the open ones may depend on. In HandedOver it has named a successor, and waits up to 5 s for that one to be the holder.
// Finishing can return to Active, and every phase to Standby. phase.go has the table.
//
// Without an election, invoke chooses the callee. When a procedure gets an election, that callee goes from Standby to Active
// without a claim, only to finish its calls. Its tenure has no term. A router votes for it unless another callee already
// had the procedure in a term. When a procedure loses its election, the holder's tenure lasts until the calls with its term
// have ended, so that the next claim waits for them.
//
// # Rules
//
//  1. Choice. Package succession says who should be the holder: by health, number of required procedures, preference and
//     place. The holder's router acts on that. Without a holder, the router of the chosen candidate does, and a named successor
//     comes first, then a candidate that resumes. A barred candidate never claims, and a drained one only as in rule 6.
//  2. Claim. The chosen candidate claims with a term above all that its router has seen. It waits while its router knows an
//     overlapping holder or lease, even one of its own session (claim.go).
//  3. Vote. A router votes for a tenure unless it knows an overlapping one of another session that is a holder's, or is in
//     Claiming and has its vote. With its answer it sends the overlapping leases that it knows, and the largest term that
//     has ended. A claim whose term is not larger starts again with a new one. A router keeps a record, and so its vote, for
//     1 s after the link broke. When it drops the record, it treats that term as ended.
//  4. Win. A claim wins when all reachable routers have voted for it, or 2 s after it asked. In a strict election a majority
//     of all routers, including its own, must also back it, with votes of the last second. Each call checks the backing
//     again, and a holder that loses its majority resumes.
//  5. Lease. The holder's router sends each new or renewed lease to all routers. In a strict election it answers the callee
//     when a majority has acknowledged that. A router acknowledges only if it would vote for the holder (lease.go).
//  6. Handover. The holder's router always replaces the holder in the same steps: the job stops, the open calls finish, the
//     tenure ends (handover.go). If the declarations give the holder another scope, it takes these steps and resumes. If they
//     merge elections into one service, those holders take each step together (grouping.go). Meanwhile a holder's session,
//     even a drained one, may claim a single procedure of that service that has no holder, as a stand-in (standin.go). It does
//     so if its job or open calls may be waiting for the procedure. It also does so if it has ended its tenure for the
//     procedure ahead of the others, so that no standby takes the procedure.
//  7. Restart. A router that has started knows no votes, leases or terms. Its vote counts towards a majority only after 1 s,
//     and for a claim only once it has the leases of all others or any that it forgot has run out (leasetable.go). It learns
//     the largest ended term on each new link. Terms also follow the clock, in case all routers that knew one are lost.
//
// # Why P8 holds
//
// P8 of docs/guarantees.md promises that one callee at a time gets the calls of a procedure, that terms grow, and that one
// callee at a time has the lease. Take one procedure outside of a pool, with strict elections, from its first term on. All
// tenures and leases that have it in their scope overlap, whichever declarations each router has. A callee gets calls only for
// procedures in the scope of its tenure. For an instance that is the whole service, so its procedures share one callee.
//
// One holder: by rule 4, two callees that get calls at the same moment are both backed by a majority, so some router backs
// both. By rules 3 and 7, it voted for the later tenure only after the earlier one had ended, or the link to the earlier one's
// router had been broken for 1 s. Backing lasts 0.8 s, so it cannot back both.
//
// Growing terms: the majorities of two tenures have a router in common. It saw the earlier term end before it voted again, and
// by rule 3 the claim got a larger one. If it restarted in between, the other routers or the clock ensure that, by rule 7.
//
// One lease: by rule 5, a majority has acknowledged any lease that a callee was told of. One of these routers is also in the
// majority of the next claim. It acknowledged before it voted, since it would have refused afterwards. So by rules 3 and 7 the
// claim learns of the lease, and by rule 2 it waits for its end. The callee times the lease from its request, and routers from
// a later moment, so it runs out at the callee first.
//
// An election that is not strict ignores the tenures of routers that are not reachable, so each side of a partition can have
// a holder.
//
// # Names in the code
//
// A seat is what only a candidate's own router knows about it. A territory has the tenures and the lease with the same election
// and scope. To regroup is to resume. A binding vote counts towards a majority. A recalled job is one that is asked to stop.
//
// # Checks
//
// [Machine.Check] verifies a machine's state. search_test.go runs several machines through the scenarios of searchscenarios_test.go.
// Package simulation runs them with real records, links and calls, from random seeds.
package election
