// Package control is the protocol by which the replicas agree on their record lists (registrations, subscriptions, sessions
// and testaments) and on the owners of procedures. It consists of steps without I/O. Each method of a [Machine] takes one
// input: a message, a change of membership, a request or the time. It leaves an [Output] that the caller must act on. So a
// simulation can run whole clusters of machines on its own clock.
//
// # Registrations
//
// [Machine.Register] queues a registration request. At the end of the step it is sent to the procedure's owner, the one
// router that decides for that procedure (register.go). The owner applies the rules once for the cluster: the declared
// policy, the policy of the other callees, and single. Its approval, called a grant, contains the stamp by which the callee
// is sorted (grant.go). The callee's replica checks that the owner has not been replaced, adds the callee to its own list
// and sends the change to all members (list.go). The registration is confirmed when every live member has acknowledged that
// version (confirm.go). The wait is one second for a member that does not acknowledge, and five for a member that is busy
// with other changes. Requests that arrive together share one change and one ack from each member (batch.go).
//
// A request for a single procedure first waits until its holder proves to be alive (oldersessions.go, hostprobes.go). Members
// also tell each other which of their callees answer no ping (silent.go).
//
// Subscriptions, sessions and testaments are records of the same lists. After a gap in the versions, the whole list is
// fetched (transfer.go). Gossip usually carries that list, but the Machine receives it in its place among the link's
// messages, and grants no registration until then. Members tell each other which links they have. When none has had a link to
// a member for 50 ms, that member is gone and its list is removed (gone.go). This is much faster than gossip.
//
// # Owners
//
// Procedures are divided into 1,024 hash slots, each of which one router owns. A slot's owner approves the registrations of
// its procedures, and chooses the callee of each round-robin call. One such choice is a turn. The ready member with the
// highest rendezvous score for a slot becomes its owner by a slot claim, which is unrelated to the claim of a term in
// package election. Each ownership has a higher number, its epoch, than the previous one. A slot claim has three steps
// (claim.go):
//
//  1. Release. Former owners that are alive stop deciding, and send a marker, called a fence, behind their calls on every
//     link. When it has been answered, each call that they routed has been delivered or refused.
//  2. Slot claim. Every live member promises to refuse decisions with a lower epoch. It answers with the last round-robin
//     positions that it saw and the version of its list.
//  3. Act. With all answers and all lists, the new owner continues each rotation after the last position that any member
//     saw.
//
// When an owner crashes, no other member knows of the last turns that went to the owner's own callees. The position of a
// rotation is kept for a minute after the last callee has left. An owner that ran no step for half a second, because it was
// paused or starved of CPU, may have been replaced. It decides nothing until other members have confirmed that they kept
// their links to it (ownership.go). Its rotations continue meanwhile, if the members learned before the pause
// that it is short of CPU, and so wait for it (registry.Table.PeersKeepLinks).
//
// # Splits
//
// With the partition policy Majority, the default, a member decides only while more than half of the replicas have confirmed
// its heartbeats within the last 0.8 s. That is its mandate, which HasLease calls a lease. The others replace it when a
// majority has been without links to it for longer than that (majority.go, registry/lease.go), or at once if it has stopped in
// order (gone.go). Its slots also move at once if its process has exited (exited.go). A member also needs a majority to deliver
// calls of single, first and last, and after a split the lists of all members that its peers reach (rejoin.go). Package majority
// decides which replicas count, also while their number changes (quorum.go).
//
// With AllSides, each part of a split cluster continues by itself. When the parts meet again, the owner with the lower epoch
// steps down, lists are exchanged, and of two callees of a single procedure one is revoked (conflicts.go).
//
// # Invariants
//
// These are the invariants, and where they are implemented:
//
//   - Only a replica itself changes the list of its own sessions and their registrations. The others
//     have versioned copies. A change never applies across a gap (list.go).
//   - A callee is ordered by its stamp. The owner of the procedure's slot grants it, and it is
//     larger than every stamp in the list of that procedure (register.go, grant.go).
//   - A slot has at most one owner in each epoch. The owner acts only after every live member has
//     promised to refuse lower epochs (claim.go).
//   - The position of a rotation is the stamp of the last callee. So it survives changes of the list
//     and the loss of the owner (rotations.go).
//
// Package election (router/internal/failover/election) decides which callee of a procedure with failover is active, and which
// callee holds the lease. [Failover] connects it to the machine.
package control
