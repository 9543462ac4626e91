//go:build !unix

package router

// descriptorLimit reports that only Unix limits the open files of a process.
func descriptorLimit() (files int, limited bool) { return 0, false }
