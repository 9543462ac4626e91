//go:build !unix

package socket

import (
	"math"
	"net"
)

// DescriptorLimit returns a limit that is never reached, since only Unix limits the open files of a process.
func DescriptorLimit() int { return math.MaxInt32 }

// FreeDescriptors returns its argument most, since only Unix limits the open files of a process.
func FreeDescriptors(_ net.Conn, most int) int { return most }
