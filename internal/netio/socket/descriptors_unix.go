//go:build unix

package socket

import (
	"math"
	"net"

	"golang.org/x/sys/unix"
)

// DescriptorLimit returns how many files the process may have open.
func DescriptorLimit() int {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32))
}

// FreeDescriptors returns how many more files the process can open, but no more than the argument most. It counts the free
// descriptor numbers by duplicating the descriptor of conn to each in turn, and closes each duplicate at once. If conn has
// no descriptor, it returns most.
func FreeDescriptors(conn net.Conn, most int) int {
	free := most
	control(conn, func(fd uintptr) {
		from := 0
		for free = 0; free < most; free++ {
			found, err := unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, from)
			if err != nil {
				return
			}
			_ = unix.Close(found)
			from = found + 1
		}
	})
	return free
}
