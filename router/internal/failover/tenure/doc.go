// Package tenure keeps the votes, terms and leases that decide which session is allowed to be the active callee of a
// procedure. Package election chooses the session that should be active. Whichever session it chooses, this package ensures
// that no two sessions get overlapping leases.
//
// # Words
//
// Each router publishes a record for each of its sessions in an election: the session's phase, term and procedures. Every
// router's [Ledger] observes these records. A link, the connection between two routers, delivers messages in order, or
// breaks. A candidate is one session in one election. A router's size is the number of routers that it expects the cluster
// to have.
//
//   - A tenure is a record in any phase but Standby. It has a number, its term, and a set of procedures, its scope. It begins
//     as a claim. In the phases Active and Finishing, its session is the holder. The proof omits holders without a term,
//     which served before their election was declared.
//   - A lease is the right to run the job. It has its tenure's term and scope, and lasts until it runs out or is released.
//   - Tenures and leases overlap if they share an election or a procedure.
//   - A router backs a tenure if it gave a binding vote on the present link, and has answered a heartbeat or link check sent
//     within 0.8 s. The vote stands until the tenure's router notices that this link has broken.
//   - A strict election needs a majority of all routers.
//
// # Rules
//
//  1. Claim. A claim gets a term above the clock and all terms that its router has seen. It waits while its router knows an
//     overlapping holder or lease.
//  2. Vote. A router votes for a tenure unless an overlapping one of another session holds or has its vote. It sends along
//     the overlapping leases, and the largest ended term. A claim whose term is not larger starts again. A router keeps a
//     record, and so its vote, for 1 s after the link broke.
//  3. Win. A strict claim wins when a majority backs it, with votes of the last second. Each call checks the backing again.
//     A record that departs from its claim loses all votes.
//  4. Lease. Only a winner that holds gets the lease. Its callee is told when a majority has acknowledged the lease. A router
//     acknowledges only if it would vote for the holder. The callee's process may release the lease from a later session.
//  5. Restart. A restarted router knows nothing. Its vote binds only after 1 s. For a claim, it must also have the leases of
//     all others, or have waited the declared lease duration. The proof assumes that no forgotten lease is longer. Each new
//     link tells it the largest ended term.
//  6. Suspension. A holder that a majority no longer backs is suspended, and gets no call and no renewal. Its term goes on when
//     its voters back it again, as after a shortage of CPU. A new vote counts only if the former voters backed the holder
//     when that vote arrived, which their later answers can show. The term ends when the votes that stand are no majority,
//     or when votes that could back a new term have not counted for 6 s.
//  7. Electorate. A holder also needs a majority of its electorate, a number of routers that grows with the cluster at once.
//     It shrinks with the cluster only while a majority of it backs the holder, as in ordinary scaling. During a suspension
//     it also grows with the sizes of the voters.
//
// # Why guarantee P8 of docs/guarantees.md holds
//
// Consider one procedure whose elections need a majority. All tenures and leases whose scope contains the procedure overlap,
// even if the routers have different declarations. Any two majorities intersect, also during scaling; see majority.Supporters.
//
// One holder: by rule 3, two sessions that get calls at once are both backed by a majority, so some router backs both. By
// rules 2 and 5, it voted for the later tenure only after the earlier one had ended, or its link had been broken for 1 s.
// Backing lasts 0.8 s, so it cannot back both.
//
// No return: a suspended holder never serves again once another tenure has won. Suppose that it did, and consider the first
// time that its router finds it backed at some moment T after that win. By rule 6, all votes counted until then arrived
// before the win. One of these voters backed the winner too. But that voter has answered on the link of its vote, no earlier
// than 0.8 s before T. So it has kept the holder's record from its vote until T, and by rule 2 has backed no other tenure,
// which is a contradiction. The voters only need to follow rule 2.
//
// The argument for "no return" compares majorities of different times. By rule 7, the electorate has not shrunk since the
// other tenure won. So the suspended holder's voters would have been a majority at the time of that win, however many
// routers have been removed since.
//
// Growing terms: the majorities of two tenures share a router. It saw the earlier term end before it voted again, so by rule 2
// the claim got a larger one. If it restarted meanwhile, rules 5 and 1 ensure that, given synchronized clocks.
//
// One lease: by rule 4, a majority has acknowledged any lease that a callee was told of. One of these routers is in the
// majority of the next claim. It acknowledged before it voted, since it would have refused afterwards. So by rules 2 and 5 the
// claim learns of the lease, and by rule 1 waits for its end. The callee times the lease from its request, and routers from a
// later moment, so it ends at the callee first. A suspension extends no lease.
//
// When a router is removed or lost, its knowledge of terms and leases is lost too. Guarantee P8 has an exception for that.
//
// The proof does not depend on the timeout after which a router closes a silent link. A voter's backing expires 0.8 s after
// a heartbeat was sent, whether or not the link is open. A voter keeps a record for 1 s after its own side of the link
// broke, and answers nothing on that link meanwhile. So a longer timeout only prolongs votes and suspensions, and the
// timeout may differ between routers.
package tenure
