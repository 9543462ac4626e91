// Package election decides which callee is active.
package election
