// Package matrix measures each kind of handover under each kind of long-running call. `make day-matrix` runs it.
//
// A cell (cells.go) combines one kind of traffic with one step. It has its own WampService, instances and caller, which are
// processes that use the Python package. The caller also makes short calls, and the active instance runs a job. A trial
// (trial.go) runs a cell once, and measure.go computes measurements from its records.
//
// Trials mostly wait, so all trials of a seed run concurrently. The trials that stop a router share one cluster of three
// routers, and the remaining trials share a second cluster.
//
// judge.go applies two rules. With duringHandover set to Overlap or End, a cell must meet fixed limits. With default
// settings, a cell must do no worse than the previous release in the same run.
package matrix
