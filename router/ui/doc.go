// Package ui serves a page that shows a cluster of routers as it works: services, incidents, routers, procedures
// and sessions. It only reads.
//
// A [Source] names the routers. While a page is open, the hub follows their state streams
// (GET /v1/state), and asks for counters and rotations (GET /v1/activity), for the procedures that are on
// a screen alone. Pages get changes as server-sent events. What happened before a page was opened comes from the
// routers too: GET /v1/ended has the failed calls, GET /v1/history has the incidents, and GET /v1/series the charts.
//
// All names come from clients. The page writes them as text.
//
// This package is not a public API. Its released names keep working.
package ui
