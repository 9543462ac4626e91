// Package view describes what a cluster of routers looks like. It reads the routers' administration ports, folds their
// state streams, merges their reports and judges the result. Conditions, metrics, commands and the page only format
// what it returns. It imports no Kubernetes client.
package view
