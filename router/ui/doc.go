// Package ui serves a page that shows a cluster of routers as it works: replicas, procedures, callees,
// rotations and take-overs. It only reads.
//
// This package is importable only for compatibility: its released names keep working, and none are added.
//
// A [Source] names the routers. While a page is open, the hub follows their state streams
// (GET /v1/state), and asks for counters and rotations (GET /v1/activity), for the procedures that are on
// a screen alone. Pages get changes as server-sent events.
//
// All names come from clients. The page writes them as text.
package ui
