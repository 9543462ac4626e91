// Package collections has the data structures that the standard library lacks: a table for ids that mostly increase by one,
// maps that free their memory after a burst, and a lock and a queue that serve groups in turn.
package collections
