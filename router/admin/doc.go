// Package admin serves the administration port of a router. It has /healthz, /readyz and /servingz
// for probes, /metrics for Prometheus, and two streams that the operator reads: /v1/state with all
// changes, and /v1/load with the running and waiting calls of declared procedures. kubectl wamp also
// reads /v1/links and /v1/callees, the links of a replica and the callees of one procedure, and
// /v1/figures, what became of the calls of declared procedures. The page of router/ui reads
// /v1/activity, /v1/realms and /v1/realm: counters and turns, sessions and topics. The router
// adds /v1/problems, /v1/declarations, /v1/calls, /v1/ended, /v1/history and /v1/series as [Config.Reports].
//
// This package is not a public API. Its released names keep working.
package admin
