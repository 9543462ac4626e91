// Package ownership keeps two operators out of one namespace.
//
// This package is not a public API. Its released names keep working.
//
// What must hold: at any time at most one operator writes to a namespace. Each namespace has a Lease that
// names its operator, which renews it. An operator that finds the Lease of another one writes nothing there
// until that Lease has run out. The replicas of one operator share a name; leader election decides which of
// them works.
package ownership
