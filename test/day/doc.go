// Package day simulates an ordinary day of operating examples/shop on three router processes, with releases, edits and
// crashes, and checks what the shop's clients observe. `make day` runs it.
//
// The programs in programs/ wrap the shop's own code to imitate other releases of it. They print a record of each call,
// handler, job and event, which the journal collects. The steps (steps.go) act as Kubernetes and an administrator would, and
// declare which failures their action may cause. The checks (checker.go) allow no others: a planned step fails no call,
// loses no event, and leaves the job running.
//
// Steps wait for conditions instead of fixed times. Clients and routers keep their default timeouts, so a run fails if the
// machine stalls a process for seconds. The duration of takeovers and stops is checked only with Options.Timed.
//
// A seed determines the order of the scenarios, when long calls begin, and which instance or router is hit. It does not
// determine which router a client connects to. A scenario makes the same choices when it runs alone.
package day
