package eventloop

import (
	"os"
	"runtime"
)

// AssignedProcessors returns the number of processors that a CPU limit or GOMAXPROCS assigns to the process. Without either
// it returns 0, because the node's CPU count says nothing about the router's expected load.
func AssignedProcessors() int {
	return assigned(runtime.GOMAXPROCS(0), runtime.NumCPU(), os.Getenv("GOMAXPROCS"))
}

// assigned returns usable if it results from a CPU limit or from the GOMAXPROCS setting, and otherwise 0. It relies on the
// Go runtime, which lowers GOMAXPROCS to the container's CPU limit.
func assigned(usable, nodeCPUs int, setting string) int {
	if usable < nodeCPUs || setting != "" {
		return usable
	}
	return 0
}
