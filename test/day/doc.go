// Package day runs examples/shop on three router processes through the changes of an ordinary day, and judges what
// its clients see. `make day` starts it.
//
// The programs in programs/ wrap the shop's own code. They turn it into other releases, and print a record of each
// call, handler, job and event, which the journal collects. The steps (steps.go) act as Kubernetes and an
// administrator would, and note each exception that their action causes. The judge (verdict.go) allows nothing else:
// a planned step fails no call, loses no event, and leaves the job running.
//
// Each step waits for what it needs, and not for a time. The clients and routers keep their own default timeouts, so a
// machine that stalls a process for seconds fails a day. Only a timed day judges how long a take-over or a stop takes.
//
// A seed decides the order of the scenarios, when long calls begin, and which instance or router is hit. It does not
// decide to which router a client connects. A scenario makes the same choices when it runs alone.
package day
