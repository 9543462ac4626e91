//go:build !unix

package report

import "time"

// processorTime returns 0: the processor time of the process is not known on this system.
func processorTime() time.Duration { return 0 }
