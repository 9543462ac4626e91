// Package servicetest generates random operations on a WampService, runs its clients, and checks their observations. The
// simulation and the oracle run it, each as a [Driver].
//
// A [Scenario] comes from a seed. It has an invocation policy, a partition policy, two complete instances, often an
// incomplete one, a stray callee or one of another release, and a sequence of steps: edits of the declarations, which reach the routers at
// different times, switchovers, and restarts of instances. Its [Kind] says what else may happen.
//
// A [World] plays a scenario. Its instances answer calls, call their own service, and run background jobs as
// docs/wamp.md describes. Some also serve streams and long calls, with each value of duringHandover. They know nothing
// but WAMP messages. The rules are:
//
//   - The guarantee P8 of docs/guarantees.md holds for each procedure (judge.Fence). In a split it needs partitionPolicy: Majority.
//   - Unless something fails, no call fails, and no job loses its lease before it was asked to finish and did so.
//   - Instances with state work only between load and save, and keep no outdated state. Unless something fails, they lose
//     none of it (state.go).
//   - Edits alone move no procedure to another instance, unless they change the invocation policy.
//   - In the end, one complete instance that is not drained serves each service and runs its job, in one term.
//
// A [Recovery] has the same clients in two declarations, and tests the choice of the active instance. One instance stays healthy.
// The others hang, crash, fail in their job, or are replaced by releases with other procedures. Edits, switchovers, long calls and
// faults of routers come in between. It is judged only by what clients see and what the manual says:
//
//   - The service makes progress, short calls do not wait for long, and the active instance gets the largest term
//     (recoveryverdict.go).
//   - The active instance and the job move only for a reason that the manual names, and to the right successor (recoverymoves.go).
package servicetest
