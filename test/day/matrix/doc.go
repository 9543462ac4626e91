// Package matrix measures each kind of handover beside each kind of long work. `make day-matrix` starts it.
//
// A cell (cells.go) is one kind of traffic and one step. It has a WampService, instances and a caller of its own, all
// processes on the Python package. Beside its long work, the caller makes short calls, and the active instance runs a
// job. A trial (trial.go) runs a cell once, and measure.go turns its records into figures.
//
// Trials mostly wait, so those of a seed run at once. Those whose step stops a router share three routers, and all
// others share three more.
//
// The judge (judge.go) has two rules. Long work that is declared Overlap or End has to meet fixed limits. With default
// settings, a cell may be no worse than with either of two releases, whose figures are stored (results.go).
package matrix
