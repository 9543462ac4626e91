// Package scenario injects one kind of fault per scenario into a cluster under load, and reports the results.
package scenario
