// Package core joins the control protocol and the routing of calls to one router without sockets and goroutines.
//
// A [Driver] supplies the clock and runs background work. cluster.Node is the driver in production, and the
// simulation is another one, so both run the same step.
//
// # Steps
//
// [Core.Step] gives the control.Machine its inputs and carries out its output, all under one lock. So messages
// leave in the order of the steps, and the links in use are always those that the machine knows (links.go). Only the
// writes to the links follow after the lock is released. Work
// that is too long for a step, such as collecting a whole list, runs through Driver.Go and ends in another step.
//
// The machine hands a slot over only when all calls that it has dealt have arrived. For that it asks for a fence,
// which the core sends behind those calls on every link. A member whose links break counts as having answered,
// because nothing more can arrive from it.
//
// # Backpressure
//
// Requests of sessions wait in the intake (intake.go), and enter the machine a few in each step. When the intake is
// full, their connections are not read. Requests about leases have a queue of their own (leasequeue.go), which every step
// empties first.
//
// # Batches
//
// Eight or more requests in one step are a batch. Further requests gather in the intake until the batch is answered, until it
// is older than 10 ms, or until they fill a step. So the busier a router is, the more requests share their
// messages. Nothing but the intake waits for a batch, and a step for a session takes that session's requests out of it.
//
// # Locks
//
// Core.sessions and leaseQueue.stepping come before Core.mu, and the locks of the two queues after it. Frames of calls
// take none.
package core
