// Package core combines the control protocol and the routing of calls into one router without sockets and goroutines.
//
// A [Driver] supplies the clock and runs background work. cluster.Node is the driver in production, and the simulation tests
// have their own, so both run the same logic.
//
// # Steps
//
// [Core.Step] gives the control.Machine its inputs and carries out its output, all under one lock. So messages
// leave in the order of the steps, and the links in use are always those that the machine knows (links.go). Only the
// writes to the links follow after the lock is released. Work
// that is too long for a step, such as collecting a whole list, runs through Driver.Go and ends in another step.
//
// A router gives up a hash slot of procedures only when all calls that it has routed as the slot's owner have arrived. To
// learn that, it sends a marker frame, called a fence, behind those calls on every link, and each router answers it. A
// router whose link breaks is treated as having answered, because nothing more can arrive from it.
//
// # Backpressure
//
// Requests of sessions wait in a queue (requestqueue.go), and each step passes a few of them to the machine. When the queue is
// full, the sessions' connections are not read. Requests about leases have a separate queue (leasequeue.go), which every
// step empties first.
//
// # Batches
//
// Eight or more client requests that the state machine handles together are a batch. Further requests stay queued until the
// batch is answered, until it is older than 10 ms, or until maxRequestsPerStep have gathered. So the busier a router is, the
// more requests share their messages. Only queued requests wait for a batch, and [Core.StepInOrder] runs its session's
// queued requests at once.
//
// # Locks
//
// Core.sessionsLock and leaseQueue.stepMu are locked before Core.mu, and requestQueue.mu and leaseQueue.mu after it.
// Handling a call's frames takes none of these locks.
package core
