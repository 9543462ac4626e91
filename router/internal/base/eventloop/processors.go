package eventloop

import (
	"os"
	"runtime"
)

// AssignedProcessors returns the number of processors that a CPU limit or GOMAXPROCS gives the process, or 0
// if there is neither. The size of the node does not show how much a router has to do.
func AssignedProcessors() int {
	return assigned(runtime.GOMAXPROCS(0), runtime.NumCPU(), os.Getenv("GOMAXPROCS"))
}

// assigned relies on the Go runtime, which lowers GOMAXPROCS to the CPU limit of the container.
func assigned(usable, ofNode int, setting string) int {
	if usable < ofNode || setting != "" {
		return usable
	}
	return 0
}
