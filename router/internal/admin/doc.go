// Package admin serves the administration port of a router:
//   - /healthz, /readyz and /servingz are for probes, and /metrics is for Prometheus.
//   - The operator reads two streams: /v1/state with all changes, and /v1/load with the running and waiting calls of
//     declared procedures.
//   - kubectl wamp also reads /v1/links (the links to other routers), /v1/callees (the callees of one procedure) and
//     /v1/figures (the call statistics of declared procedures).
//   - The web page in internal/view/ui reads /v1/activity (counters and round-robin rotations), and /v1/realms and /v1/realm
//     (sessions and topics).
//   - Package router adds /v1/problems, /v1/declarations, /v1/calls, /v1/ended, /v1/history and /v1/series as
//     [Config.Reports].
package admin
