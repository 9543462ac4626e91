// Package election decides which instance of a service, or which callee of a procedure with failover, is active, and who
// has the lease. Each router runs one [Machine], a step function without I/O or a clock.
//
// # Words
//
// A router lists each registration of its sessions as a record, with a stamp that orders it, and copies its records to the
// other routers over links; see package control. exclusive is failover.exclusive, and Majority the partitionPolicy.
//
//   - An instance is a session that has procedures of a service. A pool is a service whose policy is roundrobin or random.
//   - An election chooses among candidates: the callees of a procedure, or the instances of a service.
//     Only a candidate's own router writes its record. What that router alone knows about it is its seat.
//   - A place orders the candidates. It is the stamp of an instance's first registration.
//   - A tenure is what a candidate has from its claim until it is a standby again. It has a term, which is a number, and a
//     scope: the procedures that its router declared for the election when it began. The scope never changes.
//   - The holder is the candidate in phase Active, Stopping or Finishing. In a pool all instances get calls, so being the
//     holder only allows the lease, and an instance becomes a candidate by asking for that.
//   - A lease is the right to run a background job for a time. It has the term and the scope of the holder's tenure, and
//     lasts until it is released or runs out, even if tenure, session or router end before.
//   - Two tenures or leases overlap if they are in one election, or if their scopes have a procedure in common. Those with
//     the same election and scope form a territory.
//   - A router backs a holder if its vote on their present link counts (rule 7), and it has answered a heartbeat or a link
//     check that the holder's router sent within the last 0.8 s.
//
// # States
//
//	Standby → Claiming → Active ⇄ Stopping → Finishing → Released → Standby
//
// A candidate in Claiming collects votes, and may begin anew with a larger term. In Stopping it still gets calls, and its job
// is recalled: asked to stop, which the callee reads as "release". In Finishing new calls wait for the open ones. In Released
// it has named a successor and waits for that one to be active; the name does not refer to a lease. Finishing can return to
// Active, and every phase to Standby. phase.go has the table and the one function that changes a phase.
//
// Without failover, the policy chooses the callee. If a procedure gets failover, the callee that is serving goes from Standby to
// Active with a tenure that has no term, only to finish its calls. Every router votes for such a tenure. If the policy takes a
// procedure over from a holder, the tenure lasts until the calls with its term have ended, so the next claim waits for them.
//
// # Rules
//
//  1. Choice. Package succession says who should be the holder, from the records alone: by health, completeness, preference
//     and place. The holder's router acts on that. Without a holder, the router of the chosen candidate does, and a named
//     successor or a holder that resumes comes first. A candidate that is drained, or barred for its role, never claims.
//  2. Claim. A candidate that is chosen claims with a term above all that its router has seen. It waits while its router
//     knows an overlapping holder or lease, its own included (claim.go).
//  3. Vote. A router votes for a tenure unless it lists an overlapping one of another session that holds or that has its
//     vote. With its answer it sends the overlapping leases that it knows, and the largest term that has ended. A claim whose
//     term is not larger begins anew. A router keeps a record, and so its vote, for 1 s after the link broke. When it drops
//     the record, that term has ended.
//  4. Activation. A claim wins when all reachable routers have voted for it, or 2 s after it asked. With exclusive and
//     Majority it also needs a majority that backs it, with votes of the last second, and each call checks the backing
//     again. A holder that loses its majority claims a new term.
//  5. Lease. The holder's router sends each renewal to all routers. With exclusive and Majority it answers the callee when
//     a majority has acknowledged it. A router acknowledges on the conditions on which it would vote (lease.go).
//  6. Handover. The holder's router makes every planned change in the same steps: the job stops, the open calls finish, the
//     tenure ends (handover.go). If its declarations give the holder another scope, the holder is its own successor, and
//     tenures that are merged take each step together (grouping.go). If their work may need a procedure of the merged
//     service that has no holder, the session first claims that procedure alone, as a stand-in (standin.go).
//  7. Restart. A router that has started knows no votes, leases or terms. Its vote counts towards a majority only after 1 s,
//     and for a claim only once it has the leases of all others or a leaseDuration has passed (leasetable.go). It learns
//     the largest ended term on each new link. Terms also follow the clock, for when all routers that knew one are lost.
//
// # Why P8 holds
//
// P8 of docs/guarantees.md promises that one callee at a time gets the calls of a procedure, that terms grow, and that no two
// jobs run at once. Take one procedure outside of a pool, with exclusive and Majority, from its first term on. All tenures
// and leases that have it in their scope overlap, whatever their elections are called and whichever declarations each router
// has. A callee gets calls only for procedures in the scope of its tenure. That scope is the whole service, so its procedures
// share one callee.
//
// One holder: by rule 4, two tenures that get calls at the same moment are both backed by a majority, so some router backs
// both. By rules 3 and 7, it voted for the later one only after the earlier one had ended or their link had been broken for
// 1 s. Backing lasts 0.8 s, so it cannot back both.
//
// Growing terms: the majorities of two tenures have a router in common. It saw the earlier term end before it voted again, and
// by rule 3 the claim got a larger one. If it restarted in between, rule 7 takes the place of its memory.
//
// One job: a lease that a callee was told of is known to a majority. The common router acknowledged it before it voted for
// the next claim, since it would have refused afterwards. So by rules 3 and 7 the claim learns of the lease, and by rule 2
// it waits for its end. The callee counts the lease from its request, and routers from a later moment.
//
// Without Majority the same rules hold among the routers that reach each other.
//
// # Checks
//
// [Machine.Check] verifies the states. search_test.go runs three machines through every order of events within a bound.
// Package simulation runs them with real lists, links and calls, from random seeds.
package election
