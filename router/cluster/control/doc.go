// Package control is the protocol by which the replicas agree on lists and owners. It consists of
// steps without I/O. Each method of a [Machine] takes one input: a message, a change of membership,
// a request or the time. It leaves an [Output] that the caller must act on. So a simulation can run
// whole clusters of machines on its own clock.
//
// This package is importable only for compatibility: its released names keep working, and none are added.
//
// Its invariants, and where they are implemented:
//
//   - Only a replica itself changes the list of its own sessions and their registrations. The others
//     have versioned copies. A change never applies across a gap (list.go).
//   - A callee is ordered by its stamp. The owner of the procedure's slot grants it, and it is
//     larger than every stamp in the list of that procedure (ask.go, grant.go).
//   - A slot has at most one owner in each epoch. The owner acts only after every live member has
//     promised to refuse lower epochs (claim.go).
//   - The position of a rotation is the stamp of the last callee. So it survives changes of the list
//     and the loss of the owner (rotations.go).
//   - With failover, a callee gets calls only after the other members have voted for it, in a term that is larger
//     than all earlier ones. A member votes for one callee at a time, so two never have a majority (votes.go).
//   - A lease of an exclusive callee is granted when a majority knows it. Each later claim needs a vote from one
//     of those members, learns of the lease from it, and waits for its end (leases.go).
package control
