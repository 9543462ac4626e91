// Package election decides which instance of a service, or which callee of a procedure with failover, is active, and who
// has the lease. Each router runs one [Machine], a step function without I/O or a clock.
//
// # Words
//
//   - An election chooses among the records of one list. Its candidates are the callees of a procedure, or the sessions
//     that have procedures of a service. Only a candidate's own router writes its record; all routers have copies.
//   - A tenure is what a candidate has from its claim until it is a standby again. It has a term, a number, and a scope,
//     the set of procedures that its router declared for the election when it began. The scope never changes.
//   - The holder is the candidate whose tenure is in phase Active, Stopping or Finishing.
//   - A lease is the holder's right to run a background job for a time. It has the term and the scope of the tenure.
//   - Two tenures or leases overlap if they are in one election, or if their scopes have a procedure in common.
//   - A router backs a holder if it has voted for it on their present link, and has confirmed a heartbeat of the holder's
//     router within the last 0.8 s.
//   - A place orders the candidates: it is the stamp of an instance's first registration.
//
// # States
//
//	Standby → Claiming → Active ⇄ Stopping → Finishing → Released → Standby
//
// Finishing can also return to Active, and every phase can return to Standby. A callee that is serving when its procedure
// gets an election goes from Standby to Active without a term, only to hand over. phase.go has the table, and the one
// function that changes a phase. [Machine.Check] verifies it.
//
// # Rules
//
//  1. Choice. succession.Choose says who should be the holder, from the records alone (handover.go, describe.go).
//  2. Claim. A candidate that is chosen claims with a term above all that its router has seen. It waits while its router
//     knows an overlapping holder or lease, its own included (claim.go).
//  3. Vote. A router votes for a tenure unless it lists an overlapping one of another session that holds or that has its
//     vote. It sends the overlapping leases that it knows, and the largest term that has ended, ahead of its vote. A claim
//     whose term is not larger begins anew. A router keeps a record, and so its vote, for 1 s after the link broke.
//  4. Activation. A claim wins when all reachable routers have voted, or after 2 s. With exclusive and Majority it needs
//     a majority that backs it, and each call checks that again. A holder that loses its majority claims a new term.
//  5. Lease. The holder's router sends each renewal to all routers. With exclusive and Majority it answers the callee when
//     a majority has acknowledged it. A router acknowledges on the conditions on which it would vote (lease.go).
//  6. Handover. The holder's router makes every change in the same steps: the job stops, the open calls finish, the tenure
//     ends (handover.go). If its declarations give the holder another scope, the holder is its own successor, and
//     tenures that are merged take each step together (grouping.go).
//  7. Restart. A router that has started knows no votes and no leases. Its vote is binding for a claim after 1 s, and
//     once it has the lists of all others or a leaseDuration has passed (leasetable.go).
//
// # Why P8 holds
//
// Take one procedure, with exclusive and Majority. All tenures and leases that have it in their scope overlap, whatever
// their elections are called and whichever declarations each router has. A callee gets calls only for procedures in the scope
// of its tenure.
//
// One holder: two majorities have a router in common. By rules 3 and 7, that router votes for the second tenure only after
// the first has ended or its link has been broken for 1 s. By then it no longer backs the first, so by rule 4 the first gets
// no calls.
//
// Growing terms: the common router has seen the first term end before it votes, and by rule 3 the claim gets a larger one.
//
// One job: a lease that a callee was told of is known to a majority. The common router acknowledged it before it voted for
// the next claim, since it would have refused afterwards. So by rules 3 and 7 the claim learns of the lease, and by rule 2
// it waits for its end. The callee counts the lease from its request, and routers from a later moment.
//
// Without Majority the same rules hold among the routers that reach each other.
//
// # Checks
//
// search_test.go runs three machines through every order of events within a bound. Package simulation runs them with real
// lists, links and calls, from random seeds.
package election
