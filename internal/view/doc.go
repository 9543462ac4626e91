// Package view computes the state of a cluster of routers. It reads the routers' admin ports, accumulates their state
// streams, merges their reports and detects problems. Status conditions, metrics, commands and the web UI only format its
// results. It imports no Kubernetes client.
//
// A problem fails `wamp status --check` and can raise an alert. A notice uses the same type, Problem, but is only displayed.
package view
