// Package election decides which instance of a service, or which callee of a procedure with failover, should get the calls and
// run the background job. Each router runs one [Machine], a step function without I/O or a clock.
//
// # Words
//
// A router keeps a record of each registration of its sessions, and copies its records to the other routers over links; see
// package control. Another router is reachable while the link to it is up and not silent. A router's declarations are the
// WampServices and WampProcedures as it knows them, so they can differ between routers after an edit.
//
//   - An instance is a session that has registered procedures of a service. A pool is a service whose invoke is roundrobin
//     or random.
//   - An election chooses among candidates: the callees of a procedure, or the instances of a service. Each candidate has a
//     record, which only its own router writes. Candidates are ordered by their first registration; the field Place is a
//     position in this order of succession.
//   - A candidate is drained if spec.traffic gives it no calls, and barred if its role may not register a required procedure
//     (permission.go). Its record has one flag for both; flagcauses.go separates the causes.
//   - Package tenure defines claim, tenure, term, scope, holder, lease and overlap. The scope of a tenure is the set of
//     procedures that its router declared for the election when the tenure began. The holder gets the calls. In a pool all
//     instances get calls, so the election only decides which of the instances that request the lease runs the job.
//   - A holder resumes when it ends its tenure and claims again at once, to get a new term or scope.
//   - An election is strict if partitionPolicy is Majority, and it is exclusive (the default) or belongs to a pool.
//
// # Phases
//
//	Standby → Claiming → Active ⇄ Stopping → Finishing → HandedOver → Standby
//
// In Claiming a candidate collects votes. In the next three phases it is the holder. In Active it may take the lease. In
// Stopping it still gets calls, and its job is asked to stop. In Finishing new calls wait until the open calls have ended,
// unless the open calls may depend on them. In HandedOver it has named a successor, and waits up to 5 s for the successor to
// become the holder. After the crash of a preferred instance, these 5 s begin when its lease has expired. Finishing can
// return to Active, and every phase to Standby. phase.go lists the transitions.
//
// Without an election, invoke chooses the callee. When a procedure gets an election, that callee goes from Standby to Active
// without a claim, only to finish its calls. Its tenure has no term. A router votes for it unless another callee already
// had the procedure in a term. When a procedure loses its election, the holder's tenure lasts until the calls with its term
// have ended, so that the next claim waits for them. Such an obsolete tenure never returns to Active.
//
// # Rules
//
//  1. Choice. Package succession decides which candidate should be the holder: by health, procedures (comparison.go),
//     preference and position. The holder's router computes all reasons for a handover that are due, and acts on the most
//     urgent one that has a successor (handoverplan.go). The table in package succession says which calls it waits for.
//     Without a holder, the router of the chosen candidate acts; a named successor comes first, then a candidate that
//     resumes. A barred candidate never claims, and a drained one only as in rule 3, or to save its state.
//  2. Claim. The chosen candidate claims (claim.go). Package tenure decides whether it wins, and whether it gets the lease
//     (lease.go). Package tenure proves P8 of docs/guarantees.md for any choice of candidate. A claim also waits for the
//     votes of all reachable routers, for at most 2 s. A holder whose voters are only late is suspended, and keeps its term.
//     A holder that loses its majority resumes.
//  3. Handover. The holder's router always replaces the holder in the same steps: long calls finish (longcallwait.go), the job
//     stops, the remaining calls finish, its state is saved (keptstate.go), the tenure ends (handover.go). A session that is about to end requests a handover
//     (leave.go). If the declarations give the holder another scope, it takes these steps and resumes. If they merge
//     elections into one service, the holders of these elections take each step together (grouping.go). Meanwhile a holder's
//     session, even a drained one, may claim a single procedure of that service that has no holder, as a stand-in
//     (temporarytakeover.go). It does so if its job or open calls may be waiting for the procedure. It also does so if it
//     has ended its tenure for the procedure ahead of the other holders, so that no standby takes the procedure.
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
// An instance is healthy if it is not drained, is not barred in favor of another role that has had an instance, has
// registered all procedures, has a working load and job, and is connected to a router that may serve. Even a healthy instance is
// subject to these refusals, bars, waits and back-offs:
//
//   - A claim waits for the last lease to end, and for an instance that is reconnecting (positions.go). In a strict election
//     it needs a majority.
//   - A handover waits for calls, the job and the save. A failback, and a session that is leaving, can wait without limit. A
//     switchover fails if its successor is unfit, and without force if it times out (longcallwait.go, switchover.go).
//   - A failback waits for failbackAfter, and a standby with more procedures for probationTime. Both times grow with
//     failures (history.go).
//   - A hung holder stays unless it is ejected. A holder whose load or job fails stays if all standbys are failing too
//     (failing.go, pooljob.go).
//     With the policy last, and when instances race to register with single, an instance that keeps crashing can take over
//     after each restart. So can preferred instances whose ends look like a rolling release (see hasCrashed).
//   - A role that may not register a listed procedure is barred, unless the router has seen it as the latest holder's role.
//     A bar caused by another role's registration outlasts that registration. A session whose registration was revoked for
//     lack of permission gets no lease (permission.go).
//   - An exclusive holder stays exclusive after its declaration is deleted. A candidate that claims while the lease of a
//     deleted declaration lasts is exclusive too (see applyNoFailover).
//   - A lease is never shortened, so one from before an edit of leaseDuration lasts its whole time.
//
// If a flag is not recomputed each time that its candidate is evaluated, its comment must say what clears it.
//
// # Names in the code
//
//   - A candidateState is known only to the candidate's own router. Package registry defines the state that is published.
//   - A candidacy is the record that represents a session in the election of a service.
//   - To evaluate a candidate is to recompute its published state and its phase from the current state.
//   - A re-election is how a holder resumes. Partners are the holders whose elections an edit merges into one service.
//   - The long-call wait is the first step of a planned handover, in which the holder serves on until its long calls have
//     ended.
//   - A record is away if its router has told the instance to reconnect elsewhere.
//   - A recalled job has been asked to stop.
//
// # Checks
//
// [Check] verifies a machine's invariants. search_test.go runs several machines through the scenarios of
// searchscenarios_test.go. Package simulation runs machines with real records, links and calls, from random seeds. It checks
// the progress rules and the reasons for handovers on the recoveries that package servicetest generates.
package election
